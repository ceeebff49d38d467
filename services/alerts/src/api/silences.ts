import {
  failure,
  type Matcher,
  type Outcome,
  type Silence,
  type SilenceState,
  silenceState,
  success,
} from '@tandem/alertmanager';
import { jsonString } from '@tandem/go/json';
import { quote } from '@tandem/go/strconv';
import type { HttpResponse } from '@tandem/runtime/server';

import { inSlices } from '../time/slices.ts';
import { type Operation, whenReady } from './backend.ts';
import { parseEachMatcher, parseFlag } from './parameters.ts';
import { jsonLabels, JsonList, jsonTime } from './render-json.ts';
import { emptyResponse, jsonResponse, listResponse, messageResponse, openApiError, withWarning } from './responses.ts';

/** `GET /silences` */
export const getSilences: Operation = whenReady(async ({ query, signal }, { backend, matcherMode }) => {
  const matchers = parseEachMatcher(query.getAll('filter'), matcherMode);
  if (!matchers.ok) return messageResponse(400, matchers.error);
  const states = (['active', 'pending', 'expired'] as const).filter((state) => parseFlag(query, state));
  const nowMs = backend.now();
  const shown: Record<SilenceState, Silence[]> = { active: [], pending: [], expired: [] };
  await inSlices(
    [...backend.silences()],
    (silence) => {
      if (hasMatchers(silence, matchers.value)) shown[silenceState(silence, nowMs)].push(silence);
    },
    signal,
  );
  const list = new JsonList();
  for (const silence of states.flatMap((state) => sortSilences(state, shown[state]))) {
    const json = renderSilence(silence, nowMs);
    if (!json.ok) return messageResponse(500, json.error);
    list.add(withWarning(json.value, backend.silenceWarning(silence.id)));
  }
  return listResponse(list);
});

/** The filter is compared with the silence's matchers, not with the alerts they match. */
function hasMatchers({ matcherSets }: Silence, filters: readonly Matcher[]): boolean {
  return filters.every((filter) =>
    matcherSets.some((matchers) =>
      matchers.some(({ type, name, value }) => type === filter.type && name === filter.name && value === filter.value),
    ),
  );
}

/** Sorts active silences by end, pending ones by start, and expired ones by most recent end. */
function sortSilences(state: SilenceState, silences: readonly Silence[]): readonly Silence[] {
  const rank: (silence: Silence) => number = {
    active: ({ endsAtMs }: Silence) => endsAtMs,
    pending: ({ startsAtMs }: Silence) => startsAtMs,
    expired: ({ endsAtMs }: Silence) => -endsAtMs,
  }[state];
  return silences.toSorted((a, b) => rank(a) - rank(b) || (a.id < b.id ? -1 : 1));
}

const DASHED = '[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}';
/** go-openapi's `uuid` format: a URN, wrapped in any two characters, with dashes or without. */
const UUID = new RegExp(`^(?:urn:uuid:${DASHED}|.${DASHED}.|${DASHED}|[0-9a-f]{32})$`, 'iu');

/** `GET /silence/{silenceID}` */
export const getSilence: Operation = whenReady(({ id }, { backend }) => {
  const problem = validateId(id);
  if (problem !== undefined) return problem;
  const silence = backend.silence(id);
  if (silence === undefined) return emptyResponse(404);
  const json = renderSilence(silence, backend.now());
  return json.ok ? jsonResponse(withWarning(json.value, backend.silenceWarning(id))) : messageResponse(500, json.error);
});

/** `DELETE /silence/{silenceID}`. The silence expires now and is kept for the retention period. */
export const deleteSilence: Operation = async ({ id }, { backend }) => {
  const problem = validateId(id);
  if (problem !== undefined) return problem;
  const outcome = await backend.expireSilence(id);
  switch (outcome) {
    case 'expired':
    case 'already-expired':
      return emptyResponse(200);
    case 'not-found':
      return emptyResponse(404);
    case 'log-unavailable':
      // The OpenAPI spec has no 503, so generated clients would drop its text.
      return messageResponse(500, 'cannot expire the silence: the log is unavailable');
  }
};

function validateId(id: string): HttpResponse | undefined {
  return UUID.test(id) ? undefined : openApiError(601, `silenceID in path must be of type uuid: ${quote(id)}`);
}

/** An update replaces the silence object, so only the state can change under the same key. */
const lastRendered = new WeakMap<Silence, { readonly state: SilenceState; readonly json: string }>();

/** Renders a `gettableSilence`. API v2 cannot represent a silence with several matcher sets. */
function renderSilence(silence: Silence, nowMs: number): Outcome<string> {
  const state = silenceState(silence, nowMs);
  const last = lastRendered.get(silence);
  if (last?.state === state) return success(last.json);
  const [matchers = [], ...others] = silence.matcherSets;
  if (others.length > 0) {
    return failure(
      `cannot show silence ${silence.id}: it has several sets of matchers, which this API cannot represent`,
    );
  }
  // Joining makes one flat string, whereas `+` would keep all its pieces alive.
  const json = [
    `{"id":${jsonString(silence.id)},"status":{"state":"${state}"},"updatedAt":${jsonTime(silence.updatedAtMs)},`,
    silence.annotations.size === 0 ? '' : `"annotations":${jsonLabels(silence.annotations)},`,
    `"comment":${jsonString(silence.comment)},"createdBy":${jsonString(silence.createdBy)},`,
    `"endsAt":${jsonTime(silence.endsAtMs)},"matchers":[${matchers.map(renderMatcher).join(',')}],`,
    `"startsAt":${jsonTime(silence.startsAtMs)}}`,
  ].join('');
  lastRendered.set(silence, { state, json });
  return success(json);
}

function renderMatcher({ type, name, value }: Matcher): string {
  const isEqual = type === '=' || type === '=~';
  const isRegex = type === '=~' || type === '!~';
  return `{"isEqual":${isEqual},"isRegex":${isRegex},"name":${jsonString(name)},"value":${jsonString(value)}}`;
}
