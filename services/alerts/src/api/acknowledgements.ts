// `/api/v2/tandem/acknowledgements`. An acknowledgement is a silence, so this needs nothing else from the service.
import {
  type Acknowledgement,
  acknowledgementOf,
  acknowledgementSilence,
  type Alert,
  failure,
  fingerprint,
  isResolved,
  matchesAll,
  type Outcome,
  patternSizeProblem,
  silenceState,
  success,
} from '@tandem/alertmanager';
import { allOf } from '@tandem/go/outcome';
import { parseDuration } from '@tandem/runtime/config/duration';
import type { HttpResponse } from '@tandem/runtime/server';
import { z } from 'zod';

import { inSlices } from '../time/slices.ts';
import { type ApiBackend, type Operation, type OperationContext, whenReady } from './backend.ts';
import { readFilter } from './matcher-views.ts';
import { jsonResponse, messageResponse } from './responses.ts';
import type { AcknowledgementView } from './views.ts';

/** Each alert gets a silence of its own, because a shared one would cover alerts that nobody has seen. */
const MAX_ALERTS = 1000;
const DEFAULT_DURATION = '4h';
const MAX_DURATION_MS = 30 * 86_400_000;

/** A problem may quote its input. */
const MAX_PROBLEM_LENGTH = 300;

/** The length is checked first, because each wrong item costs an error of its own. */
function shortList(item: z.ZodString): z.ZodType<string[]> {
  const isShort = (given: unknown): boolean => !Array.isArray(given) || given.length <= MAX_ALERTS;
  return z.unknown().refine(isShort, `expected at most ${MAX_ALERTS} items`).pipe(z.array(item)).default([]);
}

const CHOICE = z.strictObject({
  fingerprint: shortList(z.string().regex(/^[\da-f]{16}$/u, 'expected 16 hexadecimal digits')),
  filter: shortList(z.string()),
  group: shortList(z.string()),
});
type Choice = z.infer<typeof CHOICE>;

const TAKING = CHOICE.extend({
  by: z.string().trim().min(1, 'say who takes the alerts').max(300),
  comment: z.string().trim().max(1000).default(''),
  duration: z.string().max(100).default(DEFAULT_DURATION),
});

const NOTHING_CHOSEN = 'name the alerts with fingerprint, filter or group';

/** `POST` takes the chosen alerts that fire, also from whoever has them. */
export const postAcknowledgements: Operation = whenReady(async ({ body, signal }, context) => {
  const { backend } = context;
  const refuse = (problem: string, status = 400): HttpResponse =>
    messageResponse(status, `cannot acknowledge: ${problem}`);
  if (body.kind === 'malformed') return refuse(body.error);
  const taking = read(TAKING, body.kind === 'empty' ? {} : body.value);
  if (!taking.ok) return refuse(taking.error);
  const { by, comment, duration } = taking.value;
  const durationMs = parseDuration(duration) ?? 0;
  if (durationMs <= 0 || durationMs > MAX_DURATION_MS) {
    return refuse(`duration: expected one such as 30m or 4h, of at most 30d, got ${JSON.stringify(duration)}`);
  }
  if (isEmpty(taking.value)) return refuse(NOTHING_CHOSEN);
  const isChosen = testOf(taking.value, context);
  if (!isChosen.ok) return refuse(isChosen.error);

  const nowMs = backend.now();
  const alerts: Alert[] = [];
  const consider = (alert: Alert): void => {
    if (!isResolved(alert, nowMs) && isChosen.value(alert)) alerts.push(alert);
  };
  await inSlices([...backend.alerts()], consider, signal);
  if (alerts.length === 0) return refuse('no such alert fires', 404);
  if (alerts.length > MAX_ALERTS) {
    return refuse(`these are ${alerts.length} alerts, and the limit is ${MAX_ALERTS}; choose fewer, or silence them`);
  }

  const holders = new Map(activeAcknowledgements(backend).map((one) => [one.fingerprint, one.silence.id]));
  const wanted = { by, comment, endsAtMs: nowMs + durationMs };
  const outcomes = await Promise.all(
    alerts.map((alert) =>
      backend.setSilence(holders.get(fingerprint(alert.labels)), acknowledgementSilence(alert, wanted)),
    ),
  );
  const made = outcomes.flatMap((outcome) => (outcome.kind === 'set' ? (backend.silence(outcome.id) ?? []) : []));
  const failed = outcomes.find(({ kind }) => kind !== 'set');
  if (failed === undefined)
    return listOf(
      made.flatMap((silence) => acknowledgementOf(silence) ?? []),
      backend,
    );
  const cause = 'error' in failed ? failed.error : 'it was deleted meanwhile';
  const status = failed.kind === 'log-unavailable' ? 503 : 400;
  return refuse(`${cause}; ${made.length} of ${alerts.length} alerts were taken`, status);
});

/** `GET` lists the chosen acknowledgements, or all of them. */
export const getAcknowledgements: Operation = whenReady(({ query }, context) => {
  const chosen = chosenBy(query, context);
  if (!chosen.ok) return messageResponse(400, `cannot list acknowledgements: ${chosen.error}`);
  return listOf(chosen.value, context.backend);
});

/** `DELETE` takes the chosen ones back, and lists them. */
export const deleteAcknowledgements: Operation = whenReady(async ({ query }, context) => {
  const { backend } = context;
  const chosen = query.size === 0 ? failure(NOTHING_CHOSEN) : chosenBy(query, context);
  if (!chosen.ok) return messageResponse(400, `cannot take back: ${chosen.error}`);
  if (chosen.value.length === 0) return messageResponse(404, 'cannot take back: no such alert is acknowledged');
  await Promise.all(chosen.value.map(({ silence }) => backend.expireSilence(silence.id)));
  const ended = chosen.value.map((one) => ({ ...one, silence: backend.silence(one.silence.id) ?? one.silence }));
  return listOf(ended, backend);
});

function chosenBy(query: URLSearchParams, context: OperationContext): Outcome<readonly Acknowledgement[]> {
  const choice = read(CHOICE, Object.fromEntries([...query.keys()].map((name) => [name, query.getAll(name)])));
  if (!choice.ok) return choice;
  const isChosen = testOf(choice.value, context);
  if (!isChosen.ok) return isChosen;
  return success(activeAcknowledgements(context.backend).filter((one) => isChosen.value({ labels: labelsOf(one) })));
}

function read<Value>(schema: z.ZodType<Value>, given: unknown): Outcome<Value> {
  const parsed = schema.safeParse(given);
  if (parsed.success) return success(parsed.data);
  const problems = parsed.error.issues.map(({ path, message }) => [...path, message].join(': ')).join('; ');
  return failure(problems.length > MAX_PROBLEM_LENGTH ? `${problems.slice(0, MAX_PROBLEM_LENGTH)}…` : problems);
}

function isEmpty(choice: Choice): boolean {
  return choice.fingerprint.length + choice.filter.length + choice.group.length === 0;
}

/** An alert must meet every part of a choice that is given. */
function testOf(
  choice: Choice,
  { backend, matcherMode }: OperationContext,
): Outcome<(alert: Pick<Alert, 'labels'>) => boolean> {
  const tooLarge = patternSizeProblem(choice.filter);
  if (tooLarge !== undefined) return failure(`filter: ${tooLarge}`);
  const filters = allOf(choice.filter, (text) => readFilter(text, matcherMode));
  if (!filters.ok) return failure(`filter: ${filters.error}`);
  // An unset variable in a script must not choose every alert.
  if (filters.value.some(({ length }) => length === 0)) return failure('filter: expected a matcher');
  const matchers = filters.value.flat();
  const named = new Set(choice.fingerprint);
  const keys = new Set(choice.group);
  const groups = keys.size === 0 ? [] : [...backend.groups()].filter(({ group }) => keys.has(group.key));
  return success(
    ({ labels }) =>
      matchesAll(matchers, labels) &&
      (named.size === 0 || named.has(fingerprint(labels))) &&
      (keys.size === 0 || groups.some(({ alerts }) => alerts.has(fingerprint(labels)))),
  );
}

function activeAcknowledgements(backend: ApiBackend): readonly Acknowledgement[] {
  const nowMs = backend.now();
  return [...backend.silences()]
    .filter((silence) => silenceState(silence, nowMs) === 'active')
    .flatMap((silence) => acknowledgementOf(silence) ?? []);
}

function labelsOf({ silence }: Acknowledgement): ReadonlyMap<string, string> {
  return new Map(silence.matcherSets.flat().map(({ name, value }) => [name, value]));
}

function listOf(acknowledgements: readonly Acknowledgement[], backend: ApiBackend): HttpResponse {
  const views = acknowledgements.map((one): AcknowledgementView => {
    const { id, createdBy, startsAtMs, endsAtMs } = one.silence;
    return {
      silenceID: id,
      fingerprint: one.fingerprint,
      labels: Object.fromEntries(labelsOf(one)),
      by: createdBy,
      comment: one.comment,
      startsAt: new Date(startsAtMs).toISOString(),
      endsAt: new Date(endsAtMs).toISOString(),
      warning: backend.silenceWarning(id),
    };
  });
  return jsonResponse(JSON.stringify(views));
}
