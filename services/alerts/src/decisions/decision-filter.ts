import { matchesAll, type LabelSet, type Matcher } from '@tandem/alertmanager';
import { type NotificationDecision } from '@tandem/records';

export const OUTCOMES = ['sent', 'skipped', 'suppressed', 'failed', 'held', 'stopped'] as const;

/** Selects groups by key or by label matchers. */
export type GroupFilter = { readonly key: string } | { readonly matchers: readonly Matcher[] };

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

export function isWanted(filter: DecisionFilter, decision: NotificationDecision): boolean {
  const { decidedAtMs, instance, outcome, receiver, groupKey } = decision;
  const subject = { receiver, groupKey, groupLabels: labelsOf(decision.groupLabels) };
  return (
    decidedAtMs >= (filter.sinceMs ?? -Infinity) &&
    decidedAtMs < (filter.untilMs ?? Infinity) &&
    filter.instances?.has(instance) !== false &&
    filter.outcomes?.has(outcome) !== false &&
    isSubjectWanted(filter, subject) &&
    areAlertsWanted(
      filter,
      decision.alerts.map(({ labels }) => labelsOf(labels)),
    )
  );
}

/** Applies the receiver and group conditions of a filter. */
export function isSubjectWanted({ receiver, group }: DecisionFilter, subject: DecisionSubject): boolean {
  if (receiver?.(subject.receiver) === false) return false;
  if (group === undefined) return true;
  return 'key' in group ? group.key === subject.groupKey : matchesAll(group.matchers, subject.groupLabels);
}

/** Applies the alert matchers of a filter. */
export function areAlertsWanted({ alert }: DecisionFilter, alerts: readonly LabelSet[]): boolean {
  return alert === undefined || alert.length === 0 || alerts.some((labels) => matchesAll(alert, labels));
}

export function labelsOf(record: Readonly<Record<string, string>>): LabelSet {
  return new Map(Object.entries(record));
}
