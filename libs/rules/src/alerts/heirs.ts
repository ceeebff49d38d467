// An alert is known by its labels, so it outlasts its rule if another one may yield it (see "Edits" in rollup's
// SPEC.md).
import { labelValue } from '@tandem/promql';

import type { Alerting } from '../plan/alerting.ts';
import type { PlannedGroup, PlannedRule } from '../plan/planned-group.ts';
import { isFor, storedNameOf } from '../plan/rule.ts';
import { type Alert, type RuleAlerts, type Snapshot, stateOf } from './alert.ts';
import { hashOf } from './follow-rules.ts';

/** A configured rule that goes on with an alert. */
export interface Heir {
  readonly planned: PlannedGroup;
  readonly rule: PlannedRule['rule'];
  readonly alerting: Alerting;
}

/** An alert, and where it was last evaluated. */
export interface PlacedAlert {
  readonly place: Pick<Snapshot, 'tenant' | 'file' | 'group'>;
  readonly rule: Pick<RuleAlerts, 'key' | 'expression'>;
  readonly alert: Alert;
}

/** An alert whose rule is gone waits for its heirs to begin. It has then moved to one, or ends. */
export type Fate = 'waits' | 'moved' | 'ends';

export interface Fates {
  heirsOf(placed: PlacedAlert): readonly Heir[];
  /** @param evaluatedId the version of a group that is known not to go on with the alert */
  fateOf(placed: PlacedAlert, evaluatedId?: string): Fate;
}

/** Finds the rules that an alert may belong to among the configured ones. */
export class Heirs {
  readonly groups: readonly PlannedGroup[];
  readonly #byName: ReadonlyMap<string, readonly Heir[]>;

  constructor(groups: readonly PlannedGroup[]) {
    const all = groups.flatMap((planned) =>
      planned.rules.flatMap(({ rule }) => (rule.alerting ? [{ planned, rule, alerting: rule.alerting }] : [])),
    );
    this.groups = groups;
    this.#byName = Map.groupBy(all, ({ alerting }) => alerting.name);
  }

  /**
   * Returns the rules whose name and fixed labels the alert has, those that are most like its last one first. If that
   * rule is among them as it was, there are no others.
   */
  of(placed: PlacedAlert): readonly Heir[] {
    const { labels } = placed.alert;
    const namesakes = this.#byName.get(labelValue(labels, 'alertname')) ?? [];
    const heirs = namesakes
      .filter(({ planned }) => isFor(planned.group, placed.place.tenant))
      .filter(({ rule }) => rule.labels.every(({ name, value }) => labelValue(labels, name) === value))
      .sort((a, b) => likenessOf(b, placed) - likenessOf(a, placed));
    const unchanged = heirs.find((heir) => hasExpression(heir, placed) && hasLabels(heir, placed));
    return unchanged === undefined ? heirs : [unchanged];
  }
}

export function isIn({ group }: PlannedGroup, place: PlacedAlert['place']): boolean {
  const { file, name } = storedNameOf(group);
  return file === place.file && name === place.group;
}

/** Whether an alert with the same labels in another group makes one needless. */
export function continues(other: Alert | undefined, alert: Alert): boolean {
  if (other === undefined) return false;
  return other.activeAtMs === alert.activeAtMs || stateOf(other) === 'firing' || stateOf(other) === stateOf(alert);
}

/** The expression counts most, then the labels as they were written, and then the group. */
function likenessOf(heir: Heir, placed: PlacedAlert): number {
  const isInPlace = isIn(heir.planned, placed.place);
  return 4 * Number(hasExpression(heir, placed)) + 2 * Number(hasLabels(heir, placed)) + Number(isInPlace);
}

function hasExpression(heir: Heir, { rule }: PlacedAlert): boolean {
  return heir.rule.text === rule.expression;
}

function hasLabels(heir: Heir, { rule }: PlacedAlert): boolean {
  return hashOf(heir.alerting.key) === hashOf(rule.key);
}
