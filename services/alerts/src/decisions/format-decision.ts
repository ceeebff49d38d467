import type { NotificationDecision } from '@tandem/records';
import { formatDuration } from '@tandem/runtime/config/duration';

import { type Attempt, type DecidedAlert, NO_INTEGRATIONS } from './build-decision.ts';

/**
 * Returns the JSON form of a decision for the API and the CLI. Times are RFC 3339 in UTC, and missing values are null.
 */
export function decisionJson(decision: NotificationDecision): Readonly<Record<string, unknown>> {
  const { cluster, instance, position, waitedMs, groupKey, groupLabels, receiver, integration, index } = decision;
  const { outcome, reason, detail, claimHolder, failOpen, attempts, mutedBy, repeats } = decision;
  return {
    time: formatTime(decision.decidedAtMs),
    tick: formatTime(decision.tickMs),
    began: formatTime(decision.beganAtMs),
    cluster,
    instance,
    position,
    waitedMs,
    groupKey,
    groupLabels,
    receiver,
    integration,
    index,
    outcome,
    reason,
    detail,
    summary: summarizeDecision(decision),
    lastTold: timeOrNull(decision.lastToldAtMs),
    groupIntervalMs: decision.groupIntervalMs,
    repeatIntervalMs: decision.repeatIntervalMs,
    claimHolder,
    failOpen,
    attempts,
    answers: decision.answers.map(answerJson),
    firing: decision.firing,
    resolved: decision.resolved,
    suppressed: decision.suppressed,
    alerts: decision.alerts.map(alertJson),
    alertsCut: decision.alertsCut,
    mutedBy,
    repeats,
    lastRepeat: timeOrNull(decision.lastRepeatMs),
  };
}

function answerJson({ atMs, ...answer }: Attempt): unknown {
  return { time: formatTime(atMs), ...answer };
}

function alertJson({ resolved, ...alert }: DecidedAlert): unknown {
  return { state: resolved ? 'resolved' : 'firing', ...alert };
}

function timeOrNull(timeMs: number | null): string | null {
  return timeMs === null ? null : formatTime(timeMs);
}

/** Summarizes the outcome of a decision and its reason in one line, without naming the target. */
export function summarizeDecision(decision: NotificationDecision): string {
  return [
    describeOutcome(decision),
    describeSuppression(decision),
    waited(decision),
    failedOpen(decision),
    repeated(decision),
  ]
    .filter((part) => part !== '')
    .join('; ');
}

function describeOutcome(decision: NotificationDecision): string {
  const { outcome, reason, detail, attempts, claimHolder, tickMs, groupIntervalMs } = decision;
  const next = `the next tick, ${formatTime(tickMs + groupIntervalMs)}, tries again`;
  switch (outcome) {
    case 'sent':
      if (attempts === 0) return `counts as sent: ${reason}, and send_resolved is off`;
      return `sent ${describeAlerts(decision)}: ${reason} (${counted(attempts, 'attempt')}, ${detail})`;
    case 'failed':
      return `failed to send: ${reason} after ${counted(attempts, 'attempt')}: ${detail}; ${next}`;
    case 'skipped':
      return `not sent: ${skipped(decision)}`;
    case 'suppressed':
      return `not sent: ${reason}`;
    case 'held':
      return `not sent by this instance: ${claimHolder ?? 'another instance'} held the claim until the deadline; ${next}`;
    case 'stopped':
      return 'not sent: the instance stopped before it began to send';
    default:
      return `${outcome}: ${reason}`;
  }
}

function skipped({ reason, lastToldAtMs, repeatIntervalMs }: NotificationDecision): string {
  const when = lastToldAtMs === null ? '' : ` at ${formatTime(lastToldAtMs)}`;
  switch (reason) {
    case 'unchanged': {
      const again = lastToldAtMs === null ? '' : `, and repeats after ${formatTime(lastToldAtMs + repeatIntervalMs)}`;
      return `the same notification was sent${when}${again}`;
    }
    case 'acknowledged':
      return `every alert that fires is acknowledged${when === '' ? '' : `; the last notification was sent${when}`}`;
    case 'already resolved':
      return `the resolved notification was already sent${when}`;
    case 'nothing firing':
      return 'nothing is firing, and nothing was sent before';
    case NO_INTEGRATIONS:
      return 'the receiver has no integrations';
    default:
      return reason;
  }
}

/** Lists each distinct cause of suppression once. */
function describeSuppression({ suppressed, alerts, mutedBy, reason, alertsCut }: NotificationDecision): string {
  if (suppressed === 0) return '';
  const bySilence = new Map<string, number>();
  const bySource = new Map<string, number>();
  for (const { silencedBy, inhibitedBy, inhibitRule } of alerts) {
    if (silencedBy.length > 0) increment(bySilence, `silenced by ${silencedBy.join(', ')}`);
    if (inhibitedBy !== null) increment(bySource, `inhibited by alert ${inhibitedBy} (rule ${inhibitRule ?? '?'})`);
  }
  const muted =
    mutedBy.length === 0 ? [] : [`${reason.includes('not active') ? 'outside of' : 'muted by'} ${mutedBy.join(', ')}`];
  const ways = [...[...bySource, ...bySilence].map(([way, alertsOfIt]) => `${alertsOfIt} ${way}`), ...muted];
  const cut = alertsCut > 0 ? ` (${alertsCut} alerts are not listed)` : '';
  return `${counted(suppressed, 'alert')} suppressed: ${ways.join(', ')}${cut}`;
}

function waited({ waitedMs, position }: NotificationDecision): string {
  return position === null || waitedMs === 0 ? '' : `waited ${formatDuration(waitedMs)} at position ${position}`;
}

function failedOpen({ failOpen }: NotificationDecision): string {
  return failOpen ? 'the log was unavailable, so other instances may have sent it too' : '';
}

function repeated({ repeats, lastRepeatMs }: NotificationDecision): string {
  if (repeats === 0 || lastRepeatMs === null) return '';
  return `the previous decision was repeated ${counted(repeats, 'time')}, until ${formatTime(lastRepeatMs)}`;
}

function describeAlerts({ firing, resolved, suppressed }: NotificationDecision): string {
  const firingText = `${firing} firing`;
  const text = resolved > 0 ? `${firingText} and ${resolved} resolved` : firingText;
  return suppressed > 0 ? `the rest of ${text}` : text;
}

function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

function increment(counts: Map<string, number>, key: string): void {
  counts.set(key, (counts.get(key) ?? 0) + 1);
}

/** Formats a time like API v2. */
export function formatTime(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
