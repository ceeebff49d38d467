// Turns rule sets into planned groups (see "Rule sets" and "Rules for one tenant" in rollup's SPEC.md).
import { failure, type Outcome, success } from '@tandem/prometheus/series';
import { childrenOf, type Expression } from '@tandem/promql/syntax';
import type { RuleSet } from '@tandem/records';
import { prometheusOffsetOf, readRuleFile } from '@tandem/rules/files';
import { type Plan, planGroups, type PlanOptions, type RuleGroup, type RuleNode } from '@tandem/rules/planning';
import { rulesReadBy } from '@tandem/rules/reads';
import { formatDuration } from '@tandem/runtime/config';

import type { RuleConfig } from '../config/rule-config.ts';
import type { TenantLimits } from '../config/set-keys.ts';
import { withStoredName } from '../config/stored-names.ts';
import { perClusterSettings, ruleDefaultsOf } from '../files/rule-files.ts';
import { KUBERNETES, type Offer, setNameOf } from '../sets/rule-set.ts';

export type SetText = Omit<Offer, 'problem'> & Partial<Pick<RuleSet, 'storedNames'>>;

/** Reads the groups of a set. They do not have its tenant yet. */
export function readSet(set: SetText, config: RuleConfig): Outcome<readonly RuleGroup[]> {
  const { rollup, dedup } = config;
  const outcome = readRuleFile(set.text ?? '', set.name, ruleDefaultsOf(config));
  if (!outcome.ok) {
    // Nobody has seen the text into which a resource is turned.
    const hasLines = !set.name.startsWith(setNameOf(set.tenant, `${KUBERNETES}/`));
    const problems = outcome.problems.map(
      ({ line, column, message }) => (hasLines ? `${line}:${column}: ` : '') + message,
    );
    return failure(problems.join('; '));
  }
  return success(
    outcome.groups.map((group) => ({
      ...withStoredName(group, set.storedNames),
      ...(rollup.evaluation_offset === 'prometheus' && { evaluationOffsetMs: prometheusOffsetOf(group) }),
      ...(set.isPerCluster && perClusterSettings(dedup)),
    })),
  );
}

/** The groups of one tenant, and those that run for all. */
interface TenantGroups {
  readonly tenant: string;
  readonly own: readonly RuleGroup[];
  readonly shared: readonly RuleGroup[];
}

/** Plans a tenant's groups within its limits. No shared group is changed by them, or waits for them. */
export function planTenant({ tenant, own, shared }: TenantGroups, { rollup }: RuleConfig, options: PlanOptions): Plan {
  const limits = limitsOf(tenant, rollup);
  const confined = { tenant, maxSeries: limits.max_series };
  const rules = own.flatMap((group) => group.rules);
  const recording = shared.map((group) => ({
    ...group,
    rules: group.rules.filter(({ alerting }) => alerting === undefined),
  }));
  const withQueries = rules.flatMap((rule) => [rule, ...(rule.alerting?.queries ?? [])]);
  const read = rulesReadBy(
    withQueries.map(({ expression }) => expression),
    recording,
  );
  const borrowed = recording
    .map((group) => ({ ...group, ...confined, isBorrowed: true, rules: group.rules.filter((rule) => read.has(rule)) }))
    .filter((group) => group.rules.length > 0);
  const groups = own.map((group) => {
    const limit = Math.min(limits.max_results, group.limit > 0 ? group.limit : Infinity);
    return { ...group, ...confined, limit };
  });
  const sharedMetrics = new Set(recording.flatMap((group) => group.rules.map(({ record }) => record)));
  const surplus = new Set(rules.slice(limits.max_rules));
  const longest = `rollup.max_window (${formatDuration(rollup.max_window)})`;
  const problemOf = ({ group, written }: RuleNode): string | undefined => {
    if (group.isBorrowed === true) return undefined;
    if (surplus.has(written)) return `the tenant has ${rules.length} rules, and its max_rules is ${limits.max_rules}`;
    if (sharedMetrics.has(written.record)) return `a shared rule records "${written.record}": choose another name`;
    const steps = [group.intervalMs, ...stepsOf(written.expression, rollup.evaluation_interval)];
    if (Math.min(...steps) < limits.min_interval)
      return `an interval or step is below the tenant's min_interval of ${formatDuration(limits.min_interval)}`;
    const isSlow = Math.max(group.queryOffsetMs, ...steps) > rollup.max_window;
    return isSlow ? `a tenant's intervals, steps and query offsets are limited to ${longest}` : undefined;
  };
  const longWindowProblem = `a tenant's rules may look back no further than ${longest}`;
  return planGroups([...borrowed, ...groups], { ...options, problemOf, longWindowProblem, hasOtherAlerts: true });
}

function limitsOf(tenant: string, { tenants, tenant_limits: usual }: RuleConfig['rollup']): TenantLimits {
  const entries = tenants.filter((entry) => entry.tenant === tenant);
  const of = (key: keyof TenantLimits): number =>
    entries.find((entry) => entry[key] !== undefined)?.[key] ?? usual[key];
  return {
    max_rules: of('max_rules'),
    max_series: of('max_series'),
    max_results: of('max_results'),
    min_interval: of('min_interval'),
  };
}

function stepsOf(node: Expression, defaultStepMs: number): readonly number[] {
  const inner = childrenOf(node).flatMap((child) => stepsOf(child, defaultStepMs));
  return node.kind === 'subquery' ? [node.stepMs ?? defaultStepMs, ...inner] : inner;
}
