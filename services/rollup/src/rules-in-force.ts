import { groupNameOf, type PlannedGroup } from './engine/plan/plan-groups.ts';

/** The rules of a configuration. */
export interface RollupRules {
  readonly groups: readonly PlannedGroup[];
  /** Identities of the groups whose series are for `/federate` alone. */
  readonly federatedOnly: ReadonlySet<string>;
}

/**
 * The rules an instance works by. They can be replaced while it runs: a group whose rules are others then goes on as it was, beside
 * the one that takes its place, until that one is recorded everywhere (SPEC "Other rules").
 */
export class RulesInForce {
  #rules: RollupRules;
  #replaced: readonly PlannedGroup[] = [];
  #groups: readonly PlannedGroup[];
  #change = new AbortController();

  constructor(rules: RollupRules) {
    this.#rules = rules;
    this.#groups = rules.groups;
  }

  /** Those of the configuration. */
  get configured(): readonly PlannedGroup[] {
    return this.#rules.groups;
  }

  /** All that are evaluated, each before those whose place it takes. Another list whenever something changes. */
  get groups(): readonly PlannedGroup[] {
    return this.#groups;
  }

  /** Aborted when the rules are replaced. */
  get changed(): AbortSignal {
    return this.#change.signal;
  }

  /** Whether groups go on that are to be replaced. */
  get isChanging(): boolean {
    return this.#replaced.length > 0;
  }

  /** Whether what a group records is for `/federate` alone. */
  isFederatedOnly({ id }: PlannedGroup): boolean {
    return this.#rules.federatedOnly.has(id);
  }

  /** Puts other rules in force. @returns whether they are others */
  replace(rules: RollupRules): boolean {
    if (keyOf(rules) === keyOf(this.#rules)) return false;
    const ids = new Set(rules.groups.map(({ id }) => id));
    const names = new Set(rules.groups.map(({ id }) => groupNameOf(id)));
    this.#replaced = [...this.#rules.groups, ...this.#replaced].filter(
      ({ id }) => !ids.has(id) && names.has(groupNameOf(id)),
    );
    const federatedOnly = this.#replaced.filter((group) => this.isFederatedOnly(group)).map(({ id }) => id);
    this.#rules = { ...rules, federatedOnly: new Set([...rules.federatedOnly, ...federatedOnly]) };
    this.#regroup();
    this.#change.abort();
    this.#change = new AbortController();
    return true;
  }

  /** Lets go of groups whose successors are recorded in all places, by the identities of those that are. */
  retire(recorded: ReadonlyMap<string, unknown>): void {
    const names = new Set(this.configured.filter(({ id }) => recorded.has(id)).map(({ id }) => groupNameOf(id)));
    const left = this.#replaced.filter(({ id }) => !names.has(groupNameOf(id)));
    if (left.length === this.#replaced.length) return;
    this.#replaced = left;
    this.#regroup();
  }

  #regroup(): void {
    const groups = [...this.configured, ...this.#replaced];
    this.#groups = groups.map((group) => inStep(group, groups));
  }
}

/** What two configurations have in common where they have the same rules. */
function keyOf({ groups }: RollupRules): string {
  return JSON.stringify(groups.map(({ id, group }) => [id, group.queryOffsetMs]));
}

/** Groups of one name wait for late samples equally long: else one would be ahead, and the other never overtake it. */
function inStep(planned: PlannedGroup, groups: readonly PlannedGroup[]): PlannedGroup {
  const same = groups.filter(({ id }) => groupNameOf(id) === groupNameOf(planned.id));
  const queryOffsetMs = Math.max(...same.map(({ group }) => group.queryOffsetMs));
  if (queryOffsetMs === planned.group.queryOffsetMs) return planned;
  return { ...planned, group: { ...planned.group, queryOffsetMs } };
}
