import { Buffer } from 'node:buffer';

import type { PlannedGroup } from '@tandem/rules/groups';
import { type Plan, planGroups, type PlanOptions, type RuleGroup, withDuplicateLeaves } from '@tandem/rules/planning';
import { describeError } from '@tandem/runtime/errors';
import { NO_LOGGER } from '@tandem/runtime/telemetry';

import { destinationProblem } from '../config/alerting.ts';
import type { RuleConfig } from '../config/rule-config.ts';
import type { RuleSetKeys } from '../config/set-keys.ts';
import { refuseShortRetention } from '../files/lookback.ts';
import { formatRefusal, planOptionsOf, type RollupRules, rulesOf } from '../files/read-rules.ts';
import { readAggregations, readRuleGroups } from '../files/rule-files.ts';
import type { Admission } from '../sets/keeper.ts';
import { wantedSets } from '../sets/rule-set.ts';
import { SOURCES } from '../sets/sources.ts';
import { planTenant, readSet, type SetText } from './set-groups.ts';

/** A set has to fit into one record. */
const MAX_TEXT_BYTES = 1_000_000;
/** A problem can quote rules of any length. */
const MAX_PROBLEM_LENGTH = 1000;

/** Checks and plans rule sets beside the rules of a configuration, which `readRules` has accepted. */
export class SetPlanner implements Admission {
  readonly keys: RuleSetKeys;
  readonly #config: RuleConfig;
  readonly #options: PlanOptions;
  readonly #ofFiles: readonly RuleGroup[];
  readonly #aggregations: readonly PlannedGroup[];

  /** @param longWindowProblem if set, rules with long windows are unsupported for this reason */
  constructor(config: RuleConfig, longWindowProblem?: string) {
    const { groups, names } = readAggregations(config, NO_LOGGER);
    this.keys = config.rollup;
    this.#config = config;
    this.#options = planOptionsOf(config, names, longWindowProblem);
    this.#ofFiles = readRuleGroups(config, NO_LOGGER);
    this.#aggregations = groups;
  }

  /** A set is checked beside `rollup.rule_files` alone, so that no other set can make it broken. */
  readonly problemOf = (set: SetText): string | null => {
    try {
      return this.#problemOf(set)?.slice(0, MAX_PROBLEM_LENGTH) ?? null;
    } catch (error) {
      return describeError(error).slice(0, MAX_PROBLEM_LENGTH);
    }
  };

  /** Returns what is wrong with the sets that can be read without the network, each as `name: problem`. */
  problemsOfSets(): readonly string[] {
    const listings = SOURCES.flatMap(({ listForCheck }) => listForCheck(this.keys));
    const sets = wantedSets(new Map(), listings, this.problemOf);
    return [...sets.values()].flatMap(({ name, problem }) => (problem === null ? [] : `${name}: ${problem}`));
  }

  /** Plans all rules. A rule that cannot run beside the others is skipped, because nothing may stop those. */
  plan(sets: readonly SetText[]): RollupRules {
    const config = this.#config;
    const byTenant = Map.groupBy(sets, ({ tenant }) => tenant);
    const shared = [...this.#ofFiles, ...this.groupsOf(byTenant.get(null) ?? [])];
    const ofTenants = [...byTenant].flatMap(([tenant, own]) =>
      tenant === null ? [] : planTenant({ tenant, own: this.groupsOf(own), shared }, config, this.#options),
    );
    const options = { ...this.#options, hasOtherAlerts: ofTenants.length > 0 };
    const plans = [planGroups(shared, options), ...ofTenants];
    const groups = [...plans.flatMap((plan) => plan.groups.map(withDuplicateLeaves)), ...this.#aggregations];
    return rulesOf(
      groups,
      plans.flatMap(({ refused }) => refused),
      config,
    );
  }

  /** Returns the groups of sets, without their tenants. The keeper reports a text that no longer parses. */
  groupsOf(sets: readonly SetText[]): readonly RuleGroup[] {
    return sets.flatMap((set) => {
      const read = readSet(set, this.#config);
      return read.ok ? read.value : [];
    });
  }

  #problemOf(set: SetText): string | undefined {
    const { rollup, stream } = this.#config;
    if (Buffer.byteLength(set.text ?? '') > MAX_TEXT_BYTES) return 'it is larger than 1 MB: divide it';
    const read = readSet(set, this.#config);
    if (!read.ok) return read.error;
    const undelivered = destinationProblem(this.#config, read.value);
    if (undelivered !== undefined) return undelivered.message;
    const { groups, refused } = this.#planAlone(set.tenant, read.value);
    refuseShortRetention(groups, stream.samples_retention_time);
    return rollup.unsupported === 'refuse' && refused.length > 0 ? refused.map(formatRefusal).join('; ') : undefined;
  }

  #planAlone(tenant: string | null, own: readonly RuleGroup[]): Plan {
    return tenant === null
      ? planGroups([...this.#ofFiles, ...own], this.#options)
      : planTenant({ tenant, own, shared: this.#ofFiles }, this.#config, this.#options);
  }
}
