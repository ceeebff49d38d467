import { CommandExit } from '@tandem/admin/command-exit';
import { formatProblem } from '@tandem/promql/syntax';
import type { External } from '@tandem/rules/alerts';
import { LOOKBACK_MS, type PlannedGroup, ruleNameOf } from '@tandem/rules/groups';
import { planGroups, type PlanOptions, type RefusedRule, withDuplicateLeaves } from '@tandem/rules/planning';
import type { Logger } from '@tandem/runtime/telemetry';

import { destinationProblem } from '../config/alerting.ts';
import type { RuleConfig } from '../config/rule-config.ts';
import { continueNames, namedPlanOf, type StoredNames } from '../config/stored-names.ts';
import { refuseShortRetention } from './lookback.ts';
import { aggregatedAs, clusterLabelsOf, readAggregations, readRuleGroups } from './rule-files.ts';

/** The rules of a configuration. */
export interface RollupRules {
  readonly groups: readonly PlannedGroup[];
  /** The rules that are left out, because they cannot be computed on the stream. */
  readonly skipped?: readonly RefusedRule[];
  /** What the templates of alerting rules see as `$externalLabels` and `$externalURL`. */
  readonly external?: External;
}

/**
 * Reads and plans all configured rules.
 *
 * @param longWindowProblem if set, rules with long windows are unsupported for this reason
 * @throws {CommandExit} 2, listing every problem
 */
export function readRules(config: RuleConfig, logger: Pick<Logger, 'warn'>, longWindowProblem?: string): RollupRules {
  const { rollup, stream } = config;
  const aggregations = readAggregations(config, logger);
  const options = planOptionsOf(config, aggregations.names, longWindowProblem);
  const plan = planGroups(readRuleGroups(config, logger), options);
  const groups = [...plan.groups.map(withDuplicateLeaves), ...aggregations.groups];
  refuseShortRetention(groups, stream.samples_retention_time);
  handleUnsupported([...plan.refused.map(formatRefusal), ...aggregations.refused], rollup.unsupported, logger);
  warnOfQueries(plan, logger);
  return rulesOf(groups, plan.refused, config);
}

/** Returns the names under which the groups of some files continue those of an earlier version. */
export function namesAfter(before: Pick<RollupRules, 'groups'>, after: Pick<RollupRules, 'groups'>): StoredNames {
  return continueNames(before.groups.map(namedPlanOf), after.groups.map(namedPlanOf));
}

export function planOptionsOf(
  { rollup }: RuleConfig,
  aggregated: readonly string[],
  longWindowProblem?: string,
): PlanOptions {
  return {
    maxWindowMs: rollup.max_window,
    longWindowProblem,
    defaultStepMs: rollup.evaluation_interval,
    isAggregated: aggregatedAs(aggregated),
  };
}

export function rulesOf(
  groups: readonly PlannedGroup[],
  skipped: readonly RefusedRule[],
  config: RuleConfig,
): RollupRules {
  return { groups, skipped, external: externalOf(config) };
}

/** @throws {CommandExit} 2 with the missing line, if the rules have alerts that would go nowhere */
export function requireDestination(config: RuleConfig, { groups }: RollupRules): void {
  const problem = destinationProblem(
    config,
    groups.map(({ group, rules }) => ({ ...group, rules: rules.map(({ rule }) => rule) })),
  );
  if (problem !== undefined) throw CommandExit.usage(`${problem.file}: ${problem.message}`);
}

/** Says which queries in the templates of alerting rules do not run. */
function warnOfQueries({ queryProblems }: ReturnType<typeof planGroups>, logger: Pick<Logger, 'warn'>): void {
  for (const [rule, problems] of queryProblems) {
    for (const problem of problems) {
      logger.warn({ reason: `alert "${ruleNameOf(rule)}": ${problem}` }, 'a query in a template will yield an error');
    }
  }
}

/** Skips or rejects rules that cannot be computed, according to `rollup.unsupported`. */
function handleUnsupported(
  reasons: readonly string[],
  unsupported: RuleConfig['rollup']['unsupported'],
  logger: Pick<Logger, 'warn'>,
): void {
  if (reasons.length > 0 && unsupported === 'refuse') {
    const hint = 'leave these to Prometheus or vmagent, or set rollup.unsupported to skip';
    throw CommandExit.usage([...reasons, hint].join('\n'));
  }
  for (const reason of reasons) logger.warn({ reason }, 'skipping a rule that cannot be computed on the stream');
}

/** Returns the labels and the URL by which alerts name their origin. Prometheus' URL never ends with a slash. */
export function externalOf({ rollup: { alerting }, web, dedup }: RuleConfig): External {
  const { after, hold } = alerting.silent_cluster;
  return {
    // Without the alert about a silent cluster, only `absent` can tell of one.
    clusters: { labels: clusterLabelsOf(dedup), stopMs: after === 0 ? 0 : LOOKBACK_MS + hold },
    externalLabels: Object.entries(alerting.external_labels).map(([name, value]) => ({ name, value })),
    externalUrl: (alerting.external_url ?? web.external_url)?.href.replace(/\/+$/u, '') ?? '',
  };
}

export function formatRefusal({ group, rule, refusal }: RefusedRule): string {
  const { reason, span } = refusal;
  const where = formatProblem(rule.text, { message: reason, span }).replace(' parse error:', '');
  return `${group.file}: group "${group.name}", rule "${ruleNameOf(rule)}", ${where}`;
}
