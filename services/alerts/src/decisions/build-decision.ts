import {
  type FlushedAlert,
  formatMatchers,
  type Group,
  type LabelSet,
  type SendOutcome,
  type Suppression,
} from '@tandem/alertmanager';
import type { NotificationDecision } from '@tandem/records';

import type { BegunFlush, FlushDetails, TargetFlush, TargetOutcome } from '../dispatch/observer.ts';

/** A decision before repeat detection and sequence numbering. */
export interface DraftDecision extends Omit<
  NotificationDecision,
  'writer' | 'sequence' | 'repeats' | 'lastRepeatMs' | 'alerts'
> {
  readonly alerts: readonly DraftAlert[];
}

/** Most decisions are repeats that are never written, so a draft does not copy the labels of its alerts. */
interface DraftAlert extends Omit<DecidedAlert, 'labels'> {
  readonly labels: LabelSet;
}

/** Returns the alerts of a decision as its record holds them. */
export function recordedAlerts({ alerts }: DraftDecision): readonly DecidedAlert[] {
  return alerts.map((alert) => ({ ...alert, labels: labelsToRecord(alert.labels) }));
}

export interface Decider {
  /** Name of the alerts cluster. */
  readonly cluster: string;
  /** Name of the instance. */
  readonly instance: string;
}

/** The reason for skipping a receiver without integrations, Alertmanager's idiom for discarding alerts. */
export const NO_INTEGRATIONS = 'no integrations';

/** Builds the decision for a finished flush to one integration. */
export function decisionOfTarget(
  { cluster, instance }: Decider,
  flush: TargetFlush,
  outcome: TargetOutcome,
  details: FlushDetails,
  answers: readonly Attempt[],
): DraftDecision {
  const { group, target, position, tickMs } = flush;
  return {
    cluster,
    instance,
    tickMs,
    beganAtMs: details.beganAtMs,
    decidedAtMs: details.endedAtMs,
    position,
    waitedMs: outcome.kind === 'stopped' ? Math.min(flush.waitMs, details.endedAtMs - details.beganAtMs) : flush.waitMs,
    ...groupFields(group),
    integration: target.integration,
    index: target.index,
    lastToldAtMs: details.lastNotifiedMs ?? null,
    ...outcomeFields(outcome, instance),
    ...(details.attempts !== undefined && { attempts: details.attempts }),
    answers,
    ...decidedAlerts(details.suppression),
  };
}

/** Builds the decision for a flush that ends before its wait. Returns `undefined` if the flush continues. */
export function decisionBeforeWait(
  { cluster, instance }: Decider,
  group: Group,
  suppression: Suppression,
  flush: BegunFlush,
  nowMs: number,
): DraftDecision | undefined {
  const isSuppressed = suppression.alerts.length === 0;
  if (!isSuppressed && flush.integrations > 0) return undefined;
  return {
    cluster,
    instance,
    tickMs: flush.tickMs,
    beganAtMs: nowMs,
    decidedAtMs: nowMs,
    position: null,
    waitedMs: 0,
    ...groupFields(group),
    integration: null,
    index: null,
    lastToldAtMs: null,
    ...NOTHING_SENT,
    outcome: isSuppressed ? 'suppressed' : 'skipped',
    reason: isSuppressed ? suppressionReason(suppression) : NO_INTEGRATIONS,
    answers: [],
    ...decidedAlerts(suppression),
  };
}

type GroupField = 'groupKey' | 'groupLabels' | 'receiver' | 'groupIntervalMs' | 'repeatIntervalMs';

function groupFields({ group, route }: Group): Pick<NotificationDecision, GroupField> {
  const { receiver, groupIntervalMs, repeatIntervalMs } = route.options;
  return {
    groupKey: group.key,
    groupLabels: labelsToRecord(group.labels),
    receiver,
    groupIntervalMs,
    repeatIntervalMs,
  };
}

type OutcomeFields = Pick<DraftDecision, 'outcome' | 'reason' | 'detail' | 'claimHolder' | 'failOpen' | 'attempts'>;

const NOTHING_SENT = { detail: '', claimHolder: null, failOpen: false, attempts: 0 } as const;

function outcomeFields(outcome: TargetOutcome, instance: string): OutcomeFields {
  const { kind } = outcome;
  switch (kind) {
    case 'sent':
      return { ...sendFields(outcome, instance), reason: outcome.reason, detail: truncate(outcome.answer) };
    case 'failed':
      return { ...sendFields(outcome, instance), reason: outcome.reason, detail: truncate(outcome.message) };
    case 'skipped':
      return { ...NOTHING_SENT, outcome: kind, reason: outcome.reason };
    case 'suppressed':
      return { ...NOTHING_SENT, outcome: kind, reason: suppressionReason(outcome.suppression) };
    case 'held':
      return { ...NOTHING_SENT, outcome: kind, reason: 'claimed by another instance', claimHolder: outcome.owner };
    case 'stopped':
      return { ...NOTHING_SENT, outcome: kind, reason: 'the instance stopped' };
  }
}

/** An instance that sends without failing open holds the claim. */
function sendFields(
  { kind, attempts, failOpen }: Extract<TargetOutcome, { kind: 'sent' | 'failed' }>,
  instance: string,
): Pick<OutcomeFields, 'outcome' | 'attempts' | 'failOpen' | 'claimHolder'> {
  return { outcome: kind, attempts, failOpen, claimHolder: failOpen ? null : instance };
}

/** Names every stage that suppressed alerts, in pipeline order. */
function suppressionReason({ inhibited, muted, mutedBy, silenced }: Suppression): string {
  const stages = [
    inhibited.length > 0 ? 'inhibited' : '',
    muted.length > 0 ? (mutedBy?.reason === 'mute-time' ? 'muted' : 'not active') : '',
    silenced.length > 0 ? 'silenced' : '',
  ];
  return stages.filter((stage) => stage !== '').join(' and ') || 'no alerts left';
}

/** Limits per decision on the number of alerts and on the length of their labels in UTF-16 units. */
const MAX_ALERTS = 64;
const MAX_LABELS = 49_152;

export type DecidedAlert = NotificationDecision['alerts'][number];

type DecidedAlerts = Pick<DraftDecision, 'alerts' | 'alertsCut' | 'firing' | 'resolved' | 'suppressed' | 'mutedBy'>;

const NO_ALERTS: DecidedAlerts = {
  alerts: [],
  alertsCut: 0,
  firing: 0,
  resolved: 0,
  suppressed: 0,
  mutedBy: [],
};

/** Lists as many alerts of a flush as fit in a decision, suppressed ones first. */
function decidedAlerts(suppression: Suppression | undefined): DecidedAlerts {
  if (suppression === undefined) return NO_ALERTS;
  const { inhibited, silenced, muted, alerts: remaining, mutedBy } = suppression;
  const all = [
    ...inhibited.map(({ alert, by }) => {
      const inhibitRule = by.rule.name === '' ? formatMatchers(by.rule.target) : by.rule.name;
      return decidedAlert(alert, { inhibitedBy: by.source, inhibitRule });
    }),
    ...silenced.map(({ alert, ids }) => decidedAlert(alert, { silencedBy: ids })),
    ...muted.map((alert) => decidedAlert(alert)),
    ...remaining.map((alert) => decidedAlert(alert)),
  ];
  const alerts = all.slice(0, countFitting(all));
  const resolved = all.filter((alert) => alert.resolved).length;
  return {
    alerts,
    alertsCut: all.length - alerts.length,
    firing: all.length - resolved,
    resolved,
    suppressed: all.length - remaining.length,
    mutedBy: mutedBy?.names ?? [],
  };
}

function decidedAlert(
  { fingerprint, labels, resolved }: FlushedAlert,
  { silencedBy = [], inhibitedBy = null, inhibitRule = null }: Partial<DraftAlert> = {},
): DraftAlert {
  return { fingerprint, labels, resolved, silencedBy, inhibitedBy, inhibitRule };
}

function labelsToRecord(labels: LabelSet): Readonly<Record<string, string>> {
  return Object.fromEntries(labels);
}

/** Returns how many leading alerts fit within the limits. */
function countFitting(alerts: readonly DraftAlert[]): number {
  let units = 0;
  const end = alerts.slice(0, MAX_ALERTS).findIndex(({ labels }) => {
    for (const [name, value] of labels) units += name.length + value.length;
    return units > MAX_LABELS;
  });
  return end === -1 ? Math.min(alerts.length, MAX_ALERTS) : end;
}

export type Attempt = NotificationDecision['answers'][number];

/** A decision keeps only the first and the last few attempts. */
const FIRST = 3;
const LAST = 7;
const MAX_MESSAGE = 500;

/** A bounded history of the attempts of one flush. */
export class AttemptHistory {
  readonly #answers: Attempt[] = [];

  /** Adds an attempt that ended at `atMs`. Attempts are numbered from 1. */
  add(outcome: SendOutcome, attempt: number, atMs: number, durationMs: number): void {
    const failed = outcome.outcome === 'sent' ? undefined : outcome;
    const message = outcome.outcome === 'sent' ? outcome.answer : outcome.message;
    this.#answers.push({
      attempt,
      atMs,
      durationMs,
      outcome: outcome.outcome,
      reason: failed?.reason ?? '',
      message: truncate(message),
    });
    if (this.#answers.length > FIRST + LAST) this.#answers.splice(FIRST, 1);
  }

  answers(): readonly Attempt[] {
    return [...this.#answers];
  }
}

/** Truncates a message from a receiver. */
function truncate(message: string): string {
  return message.length <= MAX_MESSAGE ? message : `${message.slice(0, MAX_MESSAGE - 1)}…`;
}
