// Says in a sentence or two at which step an alert's way has ended.
import { formatSeries } from '@tandem/admin/text/series';
import { formatSpan, formatTime } from '@tandem/admin/text/times';
import { counted, firstFew } from '@tandem/admin/text/words';
import type { AlertWhy } from '@tandem/api/why';
import type { RuleReport } from '@tandem/rollup/status';
import { type GroupEvaluation, type PastAlert, roundedValue, type RuleRuns, type Running } from '@tandem/rule-tools';

import type { Delivery } from './delivery.ts';
import type { WhyQuestion } from './question.ts';

/** Results come this late at most, unless something is wrong. */
const USUAL_DELAY_MS = 300_000;
const BUILT_IN = 'TandemClusterSilent';

export type Verdict = Pick<AlertWhy, 'cause' | 'verdict'>;

export interface FoundRule {
  readonly group: Running['groups'][number];
  readonly rule: Extract<RuleReport, { type: 'alerting' }>;
}

export function withoutRule({ name }: WhyQuestion, { groups, problem }: Running): Verdict {
  if (name === BUILT_IN)
    return {
      cause: 'no rule',
      verdict: 'This alert is built in: it fires when no replica of a cluster sends. See the cluster’s pair.',
    };
  if (groups.some(({ rules }) => rules.some((rule) => rule.type === 'recording' && rule.name === name)))
    return { cause: 'no alert', verdict: `${name} is a recording rule.` };
  if (groups.some(({ passedOver = 0 }) => passedOver > 0))
    return { cause: 'alerting is off', verdict: `No alerting rule runs. ${problem ?? ''}` };
  if (groups.length === 0)
    return { cause: 'no rule', verdict: problem ?? 'No rules are running: see rollup.rule_files.' };
  const names = new Set(
    groups.flatMap(({ rules }) => rules.flatMap((rule) => (rule.type === 'alerting' ? [rule.name] : []))),
  );
  const start = name.slice(0, 4).toLowerCase();
  const similar = [...names].filter((other) => other.toLowerCase().startsWith(start));
  const hint =
    similar.length > 0
      ? `Did you mean ${firstFew(similar, 3)}?`
      : 'If its file is new, reload. If a replica sent the alert, ask "tandem nflog why".';
  return { cause: 'no rule', verdict: `No running rule has the name ${name}. ${hint}` };
}

/** Adds what the rule waits for. That is the cause, unless there is an alert to tell of or the rule fails. */
export function withWaits({ cause, verdict }: Verdict, waits: string, hasAlert: boolean): Verdict {
  if (waits === '') return { cause, verdict };
  if (hasAlert || cause === 'rule fails') return { cause, verdict: `${verdict} ${waits}` };
  return { cause: 'waits', verdict: cause === 'not evaluated' ? waits : `${waits} ${verdict}` };
}

/** @param hold a sentence about a cluster that keeps the alert as it was, if one does */
export function ofAlert(
  alert: PastAlert,
  found: FoundRule | undefined,
  delivery: Delivery | undefined,
  hold = '',
): Verdict {
  const { activeAtMs, firedAtMs, evaluations, end } = alert;
  const failure = end ?? evaluations.at(-1);
  const fails =
    failure === undefined || failure.error === ''
      ? ''
      : ` The rule failed at ${formatTime(failure.timeMs)}: ${failure.error}`;
  if (firedAtMs !== undefined && delivery !== undefined) {
    const value = evaluations.find(({ timeMs }) => timeMs === firedAtMs)?.value;
    const pending = activeAtMs < firedAtMs ? `was pending from ${formatTime(activeAtMs)} and ` : '';
    const fired = `It ${pending}fired at ${formatTime(firedAtMs)}${value === undefined ? '' : ` with the value ${roundedValue(value)}`}.`;
    const ended = end === undefined ? '' : ` It ended at ${formatTime(alert.resolvedAtMs ?? end.timeMs)}.`;
    const outcome = hold === '' ? delivery.outcome : `${hold} ${delivery.outcome}`;
    return { cause: delivery.cause, verdict: `${fired}${ended} ${outcome}${fails}` };
  }
  const forMs = (found?.rule.duration ?? 0) * 1000;
  const needs = found === undefined ? '' : `, and "for" asks for ${formatSpan(forMs)}`;
  if (end === undefined) {
    const due =
      found === undefined
        ? ''
        : ` If its condition holds, it fires at the first evaluation from ${formatTime(activeAtMs + forMs)} on.`;
    const held = found && heldNote(found, (evaluations.at(-1)?.timeMs ?? activeAtMs) >= activeAtMs + forMs, due);
    return {
      cause: fails === '' ? 'pending' : 'rule fails',
      verdict: `It is pending since ${formatTime(activeAtMs)}${needs}.${held ?? ''}${fails}`,
    };
  }
  const ended = `It was pending from ${formatTime(activeAtMs)}, but the evaluation at ${formatTime(end.timeMs)} had no result for it.`;
  return {
    cause: fails === '' ? 'interrupted' : 'rule fails',
    verdict: `${ended} That was after ${formatSpan(end.timeMs - activeAtMs)}${needs}.${fails}`,
  };
}

/**
 * Says when a pending alert fires.
 *
 * @param isOverdue whether it has been pending for longer than `for`
 * @param due the answer for a rule that has all of its past
 */
function heldNote({ rule: { pendingUntil } }: FoundRule, isOverdue: boolean, due: string): string {
  if (pendingUntil === undefined) return due;
  const until = `${formatTime(Date.parse(pendingUntil))} at the latest`;
  const held = ` The rule is new, and an alert that depends on samples which its windows lack stays pending until ${until}.`;
  return isOverdue ? held : due + held;
}

/**
 * Explains why a running rule has no alert.
 *
 * @param last its last evaluation up to the time in question
 */
export function withoutAlert(
  question: WhyQuestion,
  { group, rule }: FoundRule,
  last: GroupEvaluation | undefined,
  runs: RuleRuns | undefined,
): Verdict {
  if (rule.skipped === true)
    return {
      cause: 'rule fails',
      verdict: `The rule is skipped, because it cannot be computed on the stream: ${rule.lastError ?? ''}`,
    };
  if (last !== undefined && last.error !== '')
    return { cause: 'rule fails', verdict: `The rule failed at ${formatTime(last.timeMs)}: ${last.error}` };
  const ran = runs?.rules.flatMap(({ run }) => run ?? []) ?? [];
  const unmatched = [...new Set(runs?.rules.flatMap((each) => each.unmatched))];
  const shown = ran.find(({ series }) => series.length > 0);
  if (ran.length > 0 && shown === undefined && unmatched.length > 0)
    return { cause: 'no series', verdict: `No series matches ${firstFew(unmatched, 5)}.` };
  if (
    last === undefined ||
    question.atMs - last.timeMs > (group.interval + group.queryOffset) * 1000 + USUAL_DELAY_MS
  ) {
    const since = last === undefined ? 'in the hour before' : `after ${formatTime(last.timeMs)}`;
    const reasons =
      'The tenant had no series that its group reads, the rule was not loaded yet, or rollup was stopped or behind.';
    return {
      cause: 'not evaluated',
      verdict: `The log has no evaluation of the rule for the tenant ${question.tenant} ${since}. ${reasons}`,
    };
  }
  const at = `at ${formatTime(last.timeMs)}, the last evaluation until then`;
  if (ran.length === 0) return { cause: 'no alert', verdict: `The rule had no such alert ${at}.` };
  const missed = ran.flatMap(({ episodes }) => episodes).filter(({ endedAtMs }) => endedAtMs === null).length;
  if (missed > 0) {
    const reasons =
      'No alert begins for a cluster that is missing: see "tandem ha list". Otherwise the samples came too late, or the rule has changed since.';
    return {
      cause: 'no alert',
      verdict: `The rule had no such alert ${at}, but the samples in the log now give ${counted(missed, 'result')}. ${reasons}`,
    };
  }
  const [series] = shown?.series ?? [];
  if (series !== undefined && shown?.threshold) {
    const [lastMs = 0] = series.points.at(-1) ?? [];
    if (lastMs < last.timeMs - shown.stepMs)
      return { cause: 'no series', verdict: `${series.name} has had no value since ${formatTime(lastMs)}.` };
    const { operator, value } = shown.threshold;
    return {
      cause: 'condition false',
      verdict: `The condition was false ${at}: ${series.name} was ${series.last}, which is not ${operator} ${value}.`,
    };
  }
  const labels = question.labels.filter(({ name }) => name !== 'alertname');
  const scope = labels.length === 0 ? '' : ` for ${formatSeries(labels)}`;
  if (labels.length > 0 && runs?.suppliers.length === 0)
    return { cause: 'no series', verdict: `The rule reads no series${scope}.` };
  return { cause: 'condition false', verdict: `The condition was false ${at}: the expression had no result${scope}.` };
}
