import { yamlFilesAt } from '@tandem/admin/glob';
import type { ReadAggregation } from '@tandem/aggregates/stream';
import { type SourceLocation, sourceLocationOf } from '@tandem/promql/syntax';
import { readRuleFile, type RuleDefaults } from '@tandem/rules/files';
import { ruleNameOf } from '@tandem/rules/groups';
import {
  adviseOnRules,
  estimateCosts,
  planGroups,
  type RecordingRule,
  type Refusal,
  type RuleCost,
  type RuleGroup,
} from '@tandem/rules/planning';
import { readTextFile } from '@tandem/runtime/config/text-file';
import { describeError } from '@tandem/runtime/errors';

/** Costs are given for this many series. */
const COST_SERIES = 1000;

export interface CheckedRule {
  readonly line: number;
  readonly group: string;
  readonly name: string;
  /** Whether the rule can be computed on the stream. An alerting rule can only if it is enabled. */
  readonly verdict: 'streamed' | 'refused' | 'alerting';
  readonly type: 'recording' | 'alerting';
  /** It is set if the rule runs separately for each cluster. */
  readonly perCluster?: true;
  readonly refusal?: { readonly reason: string; readonly at: SourceLocation };
  /** The estimated cost of a streamed rule for a number of series that it reads. */
  readonly cost?: RuleCost & { readonly series: number };
  /** Known pitfalls of this kind of rule. */
  readonly warnings: readonly string[];
}

export interface CheckedRuleFile {
  readonly file: string;
  /** The reasons why Prometheus would reject the file. If there are any, `rules` is empty. */
  readonly problems: readonly string[];
  /** Warnings about parts of the file that Tandem does not read, each with line and column. */
  readonly warnings: readonly string[];
  /** Sorted by line. */
  readonly rules: readonly CheckedRule[];
}

export interface RuleCheck {
  readonly defaults: RuleDefaults;
  readonly maxWindowMs: number;
  readonly scrapeIntervalMs: number;
  /** Whether a stream aggregation records a metric. */
  readonly isAggregated?: (metric: string) => boolean;
}

export interface ParsedFile {
  readonly file: string;
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
  readonly groups: readonly RuleGroup[];
}

/** Reads rule files and plans them together, like the rollup service. Read errors are returned as problems. */
export function checkRuleFiles(
  files: readonly string[],
  check: RuleCheck,
  asConfigured = (group: RuleGroup) => group,
): readonly CheckedRuleFile[] {
  const parsed = files.flatMap(yamlFilesAt).map((file) => readFile(file, check.defaults));
  return checkTogether(
    parsed.map((file) => ({ ...file, groups: file.groups.map(asConfigured) })),
    check,
  );
}

/** Plans the groups of all files in their order, and judges each rule. */
export function checkTogether(
  parsedFiles: readonly ParsedFile[],
  { defaults, scrapeIntervalMs, ...planning }: RuleCheck,
): readonly CheckedRuleFile[] {
  const groups = parsedFiles.flatMap((result) => result.groups);
  const plan = planGroups(groups, { ...planning, defaultStepMs: defaults.intervalMs });
  const refusals = new Map(plan.refused.map(({ rule, refusal }) => [rule, refusal]));
  const costs = estimateCosts(plan.groups, scrapeIntervalMs);
  const warnings = new Map<RecordingRule, string[]>();
  for (const { rule, text } of adviseOnRules(groups)) warnings.set(rule, [...(warnings.get(rule) ?? []), text]);
  for (const [rule, problems] of plan.queryProblems) {
    const texts = problems.map((problem) => `a query in a template will yield an error: ${problem}`);
    warnings.set(rule, [...(warnings.get(rule) ?? []), ...texts]);
  }
  return parsedFiles.map(({ groups: fileGroups, ...rest }) => ({
    ...rest,
    rules: fileGroups
      .flatMap((group) =>
        group.rules.map((rule) =>
          checkedRule(rule, group, { refusal: refusals.get(rule), cost: costs.get(rule) }, warnings.get(rule) ?? []),
        ),
      )
      .toSorted((a, b) => a.line - b.line),
  }));
}

function readFile(file: string, defaults: RuleDefaults): ParsedFile {
  let text: string;
  try {
    text = readTextFile(file);
  } catch (error) {
    return rejectedFile(file, [describeError(error)]);
  }
  return parseRuleFile(text, file, defaults);
}

export function parseRuleFile(text: string, file: string, defaults: RuleDefaults): ParsedFile {
  const outcome = readRuleFile(text, file, { ...defaults, withAlerting: true });
  if (outcome.ok)
    return {
      file,
      problems: [],
      warnings: outcome.warnings.map(withPosition),
      groups: outcome.groups,
    };
  return rejectedFile(file, outcome.problems.map(withPosition));
}

function rejectedFile(file: string, problems: readonly string[]): ParsedFile {
  return { file, problems, warnings: [], groups: [] };
}

function checkedRule(
  rule: RecordingRule,
  { name: group, perCluster }: RuleGroup,
  { refusal, cost }: { readonly refusal: Refusal | undefined; readonly cost: RuleCost | undefined },
  warnings: readonly string[],
): CheckedRule {
  const { line, text, alerting } = rule;
  const base = {
    line,
    group,
    name: ruleNameOf(rule),
    type: alerting ? 'alerting' : 'recording',
    ...(perCluster && { perCluster: true as const }),
    warnings,
  } as const;
  const verdict = alerting ? 'alerting' : 'streamed';
  if (refusal === undefined) return { ...base, verdict, ...(cost && { cost: scaled(cost) }) };
  return {
    ...base,
    verdict: 'refused',
    refusal: { reason: refusal.reason, at: sourceLocationOf(text, refusal.span) },
  };
}

function scaled({ memoryBytes, logBytes }: RuleCost): NonNullable<CheckedRule['cost']> {
  return {
    series: COST_SERIES,
    memoryBytes: Math.round(memoryBytes * COST_SERIES),
    logBytes: Math.round(logBytes * COST_SERIES),
  };
}

export function withPosition({ line, column, message }: ReadAggregation['refusals'][number]): string {
  return `${line}:${column}: ${message}`;
}
