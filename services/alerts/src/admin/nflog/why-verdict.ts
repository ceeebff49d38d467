import { formatSpan, formatTime } from '@tandem/admin/text/times';
import { printable } from '@tandem/admin/text/words';
import { formatLabelSet, type Matcher, matchesAll } from '@tandem/alertmanager';
import type { NotificationDecision } from '@tandem/records';

import { summarizeDecision } from '../../decisions/format-decision.ts';
import type { AlertInLog, TargetWhy, Why, WhyQuery } from './why-evidence.ts';

/** Describes the notification sent in the current tick, or the decision that prevented one. */
export function verdict(target: TargetWhy, timeMs: number): string {
  const { next, ticks } = target;
  const tick = `the group ticks at ${formatTime(ticks.beforeMs)} and ${formatTime(ticks.afterMs)}`;
  const { sent, current } = decisive(target);
  if (sent !== undefined) return `at ${formatTime(sent.decidedAtMs)}, ${sent.instance}: ${summarizeDecision(sent)}`;
  if (current === undefined) {
    const first =
      next === undefined ? '' : `; the first decision is ${formatDelay(next, timeMs)}: ${summarizeDecision(next)}`;
    return `nothing was decided yet: the group did not exist or had not ticked (group_wait)${first}`;
  }
  const verb = current.decidedAtMs >= ticks.beforeMs ? 'decided at' : 'has not changed its decision since';
  const summary = `${current.instance} ${verb} ${formatTime(current.decidedAtMs)}: ${summarizeDecision(current)}`;
  return current.decidedAtMs >= ticks.beforeMs
    ? summary
    : `${summary}; ${tick}, and nothing new was decided until then`;
}

/** Finds the notification sent in the current tick, and the decision that stands. */
export function decisive({ before, ticks }: TargetWhy): Record<'sent' | 'current', NotificationDecision | undefined> {
  return {
    sent: before.find(({ outcome, decidedAtMs }) => outcome === 'sent' && decidedAtMs >= ticks.beforeMs),
    current: before.find(({ outcome }) => outcome !== 'held') ?? before[0],
  };
}

/** Whether the target was told of the matching alerts in the current tick, in an earlier one, or not. */
export function toldOf(target: TargetWhy, matchers: readonly Matcher[]): 'then' | 'earlier' | 'no' {
  const { sent, current } = decisive(target);
  const decision = sent ?? current;
  // A group's notification leaves out its suppressed alerts.
  const isIncluded = decision?.alerts.some(
    ({ labels, silencedBy, inhibitedBy }) =>
      silencedBy.length === 0 && inhibitedBy === null && matchesAll(matchers, new Map(Object.entries(labels))),
  );
  if (decision === undefined || isIncluded !== true) return 'no';
  // A resolved notification counts as sent, without an attempt, if `send_resolved` is off.
  if (decision.outcome === 'sent' && decision.attempts > 0) return decision === sent ? 'then' : 'earlier';
  if (decision.reason === 'acknowledged') return decision.lastToldAtMs === null ? 'no' : 'earlier';
  return decision.outcome === 'skipped' && ['unchanged', 'already resolved'].includes(decision.reason)
    ? 'earlier'
    : 'no';
}

function formatDelay({ decidedAtMs }: NotificationDecision, timeMs: number): string {
  return `${formatSpan(decidedAtMs - timeMs)} later, ${formatTime(decidedAtMs)}`;
}

/** Lists possible reasons why there is no decision. */
export function nothingDecided({ active, alerts }: Why, query: WhyQuery): readonly string[] {
  const { timeMs, windowMs } = query;
  const from = `${formatTime(timeMs - windowMs)} to ${formatTime(timeMs + windowMs)}`;
  const instances = [...active].map(([instance, count]) => `${printable(instance)} (${count})`).join(', ');
  const others =
    active.size === 0
      ? `no instance wrote any decision from ${from}: none ran, or no group had anything new`
      : `instances that wrote decisions of other groups from ${from}: ${instances}`;
  return ['no decisions were found for these alerts', ...describeAlerts(alerts, timeMs), others];
}

function describeAlerts(alerts: readonly AlertInLog[], timeMs: number): readonly string[] {
  if (alerts.length === 0) {
    return ['the log has no such alert: none was received, or it was resolved and has been deleted'];
  }
  return alerts.map((alert) => `${printable(formatLabelSet(alert.labels))}: ${describeAlert(alert, timeMs)}`);
}

function describeAlert({ startsAtMs, endsAtMs, updatedAtMs, receivedBy }: AlertInLog, timeMs: number): string {
  if (startsAtMs > timeMs) return `it began at ${formatTime(startsAtMs)}, after the given time`;
  if (endsAtMs <= timeMs) return `it was resolved at ${formatTime(endsAtMs)}, before the given time`;
  const received = `last received by ${receivedBy} at ${formatTime(updatedAtMs)}`;
  return `it has been firing since ${formatTime(startsAtMs)} (${received}): its group had not ticked (group_wait), or no instance flushed it`;
}
