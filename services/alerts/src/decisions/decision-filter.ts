import {
  failure,
  type LabelSet,
  type Matcher,
  type MatcherMode,
  matchesAll,
  type Outcome,
  parseMatchers,
  success,
} from '@tandem/alertmanager';
import type { NotificationDecision } from '@tandem/records';

import { parseEachMatcher, parseReceiverName } from '../api/parameters.ts';

export const OUTCOMES = ['sent', 'skipped', 'suppressed', 'failed', 'held', 'stopped'] as const;

/** Selects groups by key or by label matchers. */
type GroupFilter = { readonly key: string } | { readonly matchers: readonly Matcher[] };

/** A decision must meet every condition that is set. */
export interface DecisionFilter {
  /** Tests the receiver name. */
  readonly receiver?: ((name: string) => boolean) | undefined;
  readonly group?: GroupFilter | undefined;
  /** At least one alert of the decision must match all of these. */
  readonly alert?: readonly Matcher[] | undefined;
  readonly instances?: ReadonlySet<string> | undefined;
  readonly outcomes?: ReadonlySet<string> | undefined;
  /** Range of decision times in Unix ms. The start is inclusive and the end is exclusive. */
  readonly sinceMs?: number | undefined;
  readonly untilMs?: number | undefined;
}

/** The fields that all decisions about one target share. */
export interface DecisionSubject {
  readonly receiver: string;
  readonly groupKey: string;
  readonly groupLabels: LabelSet;
}

export function matchesDecision(filter: DecisionFilter, decision: NotificationDecision): boolean {
  const { decidedAtMs, instance, outcome, receiver, groupKey } = decision;
  const subject = { receiver, groupKey, groupLabels: toLabelSet(decision.groupLabels) };
  return (
    decidedAtMs >= (filter.sinceMs ?? -Infinity) &&
    decidedAtMs < (filter.untilMs ?? Infinity) &&
    filter.instances?.has(instance) !== false &&
    filter.outcomes?.has(outcome) !== false &&
    matchesSubject(filter, subject) &&
    matchesAlerts(
      filter,
      decision.alerts.map(({ labels }) => toLabelSet(labels)),
    )
  );
}

/** Applies the receiver and group conditions of a filter. */
export function matchesSubject({ receiver, group }: DecisionFilter, subject: DecisionSubject): boolean {
  if (receiver?.(subject.receiver) === false) return false;
  if (group === undefined) return true;
  return 'key' in group ? group.key === subject.groupKey : matchesAll(group.matchers, subject.groupLabels);
}

/** Applies the alert matchers of a filter. */
export function matchesAlerts({ alert }: DecisionFilter, alerts: readonly LabelSet[]): boolean {
  return alert === undefined || alert.length === 0 || alerts.some((labels) => matchesAll(alert, labels));
}

export function toLabelSet(record: Readonly<Record<string, string>>): LabelSet {
  return new Map(Object.entries(record));
}

/** An unparsed filter from query parameters or command-line flags. */
interface RawFilter {
  /** A regular expression that must match the whole name. */
  readonly receiver?: string | undefined;
  /** A group key, or matchers for the group's labels. */
  readonly group?: string | undefined;
  /** Matchers that must all match the same alert. */
  readonly filter?: readonly string[] | undefined;
  readonly outcome?: readonly string[] | undefined;
  readonly instance?: readonly string[] | undefined;
  /** Unix ms. */
  readonly sinceMs?: number | undefined;
  readonly untilMs?: number | undefined;
}

/** Parses a filter. The error names the invalid part. */
export function parseDecisionFilter(raw: RawFilter, mode: MatcherMode): Outcome<DecisionFilter> {
  const receiver = parseReceiverName(raw.receiver ?? '');
  if (!receiver.ok) return receiver;
  const group = parseGroup(raw.group, mode);
  if (!group.ok) return group;
  const alert = parseEachMatcher(raw.filter ?? [], mode);
  if (!alert.ok) return failure(`bad matcher format: ${alert.error}`);
  const { outcome = [], instance = [], sinceMs, untilMs } = raw;
  const unknown = outcome.find((name) => !OUTCOMES.some((known) => known === name));
  if (unknown !== undefined) return failure(`bad outcome "${unknown}": expected one of ${OUTCOMES.join(', ')}`);
  return success({
    receiver: receiver.value,
    group: group.value,
    alert: alert.value.length === 0 ? undefined : alert.value,
    outcomes: outcome.length === 0 ? undefined : new Set(outcome),
    instances: instance.length === 0 ? undefined : new Set(instance),
    sinceMs,
    untilMs,
  });
}

/** A group key contains `}:{` between its route and its labels. Matchers have at most one pair of braces. */
function parseGroup(text: string | undefined, mode: MatcherMode): Outcome<GroupFilter | undefined> {
  if (text === undefined || text === '') return success(undefined);
  if (text.startsWith('{') && text.includes('}:{')) return success({ key: text });
  const parsed = parseMatchers(text, mode);
  return parsed.ok ? success(parsed.value) : failure(`bad group: ${parsed.error}`);
}
