import type { RollupRules } from '@tandem/rule-sources';
import { type External, Heirs, NOTHING_EXTERNAL } from '@tandem/rules/alerts';
import { nameOf, type PlannedGroup } from '@tandem/rules/groups';
import type { Position } from '@tandem/rules/lanes';
import type { RefusedRule } from '@tandem/rules/planning';

import { isStillNeeded, withLeaving } from './leaving-groups.ts';

/**
 * An instance's active rules. When a reload changes a group, the old version keeps running alongside the new one until
 * every merge partition has recorded the new one (see "Reloading rules" in SPEC.md).
 */
export class ActiveRules {
  #rules: RollupRules;
  #replaced: readonly PlannedGroup[] = [];
  #groups: readonly PlannedGroup[];
  #change = new AbortController();
  #heirs: Heirs | undefined;

  constructor(rules: RollupRules) {
    this.#rules = rules;
    this.#groups = rules.groups;
  }

  /** The groups in the current configuration. */
  get configured(): readonly PlannedGroup[] {
    return this.#rules.groups;
  }

  /** The configured alerting rules. */
  get heirs(): Heirs {
    if (this.#heirs?.groups !== this.configured) this.#heirs = new Heirs(this.configured);
    return this.#heirs;
  }

  get skipped(): readonly RefusedRule[] {
    return this.#rules.skipped ?? [];
  }

  get external(): External {
    return this.#rules.external ?? NOTHING_EXTERNAL;
  }

  /** All evaluated groups, with newer versions first. Every change creates a new array. */
  get groups(): readonly PlannedGroup[] {
    return this.#groups;
  }

  /** Aborted when the rules are replaced. */
  get changed(): AbortSignal {
    return this.#change.signal;
  }

  /** Whether old versions of groups are still running. */
  get isChanging(): boolean {
    return this.#replaced.length > 0;
  }

  /** Sets other rules before any have run, so that no old version is kept. */
  reset(rules: RollupRules): void {
    this.#rules = rules;
    this.#replaced = [];
    this.#groups = rules.groups;
  }

  /** Activates new rules, and returns whether they differ from the current ones. */
  replace(rules: RollupRules): boolean {
    this.#rules = { ...this.#rules, skipped: rules.skipped ?? [] };
    if (rulesKey(rules) === rulesKey(this.#rules)) return false;
    const ids = new Set(rules.groups.map(({ id }) => id));
    const names = new Set(rules.groups.map(nameOf));
    const running = new Set(this.configured.map(({ id }) => id));
    const coming = rules.groups.filter(({ id }) => !running.has(id));
    const leaving = new Set(this.#leaving);
    const goesOn = (old: PlannedGroup): boolean =>
      names.has(nameOf(old)) || leaving.has(old) || coming.some((group) => sharesTenant(group, old));
    this.#replaced = [...this.#rules.groups, ...this.#replaced].filter((old) => !ids.has(old.id) && goesOn(old));
    this.#rules = rules;
    this.#announceChange();
    return true;
  }

  /**
   * Drops the old versions of groups. `recorded` has the ids of the groups that all merge partitions have recorded.
   */
  retire(recorded: ReadonlyMap<string, Position>): void {
    const names = new Set(this.configured.filter(({ id }) => recorded.has(id)).map(nameOf));
    const leaving = this.#leaving;
    const groups = { configured: this.configured, running: this.#groups };
    const staying = new Set(leaving.filter((old) => isStillNeeded(old, groups, recorded)).map(nameOf));
    const gone = leaving.filter((old) => !staying.has(nameOf(old)));
    const remaining = this.#replaced.filter((old) => !names.has(nameOf(old)) && !gone.includes(old));
    if (remaining.length === this.#replaced.length) return;
    this.#replaced = remaining;
    // The merge stage drops an old version by itself, but not a whole group.
    if (gone.length > 0) this.#announceChange();
    else this.#regroup();
  }

  /** The old versions of the groups that are no longer configured. */
  get #leaving(): readonly PlannedGroup[] {
    const names = new Set(this.configured.map(nameOf));
    return this.#replaced.filter((old) => !names.has(nameOf(old)));
  }

  #announceChange(): void {
    this.#regroup();
    this.#change.abort();
    this.#change = new AbortController();
  }

  #regroup(): void {
    // An old version keeps its place, because rules that read each other depend on the order.
    const groups = withLeaving(this.configured, this.#leaving, this.#groups).flatMap((group) => [
      group,
      ...this.#replaced.filter((old) => nameOf(old) === nameOf(group)),
    ]);
    this.#groups = groups.map((group) => alignQueryOffset(group, groups));
  }
}

function sharesTenant({ group: a }: PlannedGroup, { group: b }: PlannedGroup): boolean {
  return a.tenant === undefined || b.tenant === undefined || a.tenant === b.tenant;
}

/** Returns a key that is equal for configurations with the same rules. */
function rulesKey({ groups, external }: RollupRules): string {
  // The id of a leaf shows whether its window is long, which depends on `rollup.max_window`.
  const keys = groups.map(({ id, group, leaves, historyLeaves }) => {
    const leafIds = [...leaves, ...historyLeaves].map((leaf) => leaf.id);
    return [id, group.file, group.name, group.queryOffsetMs, group.passedOver, leafIds];
  });
  return JSON.stringify([keys, external]);
}

/** Gives all versions of a group the same query offset. Otherwise the new one might never catch up with the old. */
function alignQueryOffset(planned: PlannedGroup, groups: readonly PlannedGroup[]): PlannedGroup {
  const versions = groups.filter((other) => nameOf(other) === nameOf(planned));
  const queryOffsetMs = Math.max(...versions.map(({ group }) => group.queryOffsetMs));
  if (queryOffsetMs === planned.group.queryOffsetMs) return planned;
  return { ...planned, group: { ...planned.group, queryOffsetMs } };
}
