import { type SourceLocation, sourceLocationOf } from '@tandem/prometheus/promql';
import { adviseOnRules, planGroups, type RecordingRule, type Refusal, type RuleGroup } from '@tandem/rollup/engine';
import { type AlertingRule, type ReadAggregation, readRuleFile, type RuleDefaults } from '@tandem/rollup/rule-files';
import { readTextFile } from '@tandem/runtime/config/text-file';
import { describeError } from '@tandem/runtime/errors';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import { durationFlag } from '../common/flags.ts';
import { yamlFilesAt } from '../common/glob.ts';

export interface CheckRulesFlags {
  readonly evaluationInterval: string;
  readonly maxWindow: string;
  readonly lintFatal?: boolean;
  readonly json?: boolean;
}

/** The exit code of `promtool check rules --lint-fatal` when there are only warnings. */
export const LINT_EXIT_CODE = 3;

/**
 * Runs `tandem check rules`. Returns 1 if Prometheus would reject a file. With `--lint-fatal`, it returns 3 if a rule
 * has a warning or cannot be computed on the stream.
 */
export function checkRules(files: readonly string[], flags: CheckRulesFlags): number {
  const intervalMs = durationFlag('--evaluation-interval', flags.evaluationInterval, '1m') ?? 0;
  const maxWindowMs = durationFlag('--max-window', flags.maxWindow, '1h') ?? 0;
  const checked = checkRuleFiles(files, { defaults: { intervalMs, queryOffsetMs: 0 }, maxWindowMs });
  if (flags.json === true) console.log(JSON.stringify(checked, null, 2));
  else printRulesReport(checked);
  if (checked.some(({ problems }) => problems.length > 0)) return EXIT_CODES.failed;
  const failsLint = checked.some(({ rules }) => rules.some(hasLintProblems));
  return flags.lintFatal === true && failsLint ? LINT_EXIT_CODE : EXIT_CODES.clean;
}

function hasLintProblems({ verdict, warnings }: CheckedRule): boolean {
  return verdict === 'refused' || warnings.length > 0;
}

function printRulesReport(checked: readonly CheckedRuleFile[]): void {
  for (const result of checked) console.log(rulesReport(result));
  const rules = checked.flatMap((result) => result.rules);
  const count = (verdict: CheckedRule['verdict']): number => rules.filter((rule) => rule.verdict === verdict).length;
  const [streamed, refused, alerting] = [count('streamed'), count('refused'), count('alerting')];
  console.log(
    `${pluralize(streamed, 'rule')} on the stream, ${refused} not, ${pluralize(alerting, 'alerting rule')} left to Prometheus`,
  );
}

function pluralize(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

export interface CheckedRule {
  readonly line: number;
  readonly group: string;
  readonly name: string;
  /** Whether the rule can be computed on the stream. Alerting rules are left to Prometheus. */
  readonly verdict: 'streamed' | 'refused' | 'alerting';
  readonly refusal?: { readonly reason: string; readonly at: SourceLocation };
  /** Known pitfalls of this kind of rule. */
  readonly warnings: readonly string[];
}

interface CheckedRuleFile {
  readonly file: string;
  /** The reasons why Prometheus would reject the file. If there are any, `rules` is empty. */
  readonly problems: readonly string[];
  /** Warnings about parts of the file that Tandem does not read, each with line and column. */
  readonly warnings: readonly string[];
  /** Sorted by line. */
  readonly rules: readonly CheckedRule[];
}

interface RuleCheck {
  readonly defaults: RuleDefaults;
  readonly maxWindowMs: number;
}

interface ParsedFile {
  readonly file: string;
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
  readonly groups: readonly RuleGroup[];
  readonly alerting: readonly AlertingRule[];
}

/** Reads rule files and plans them together, like the rollup service. Read errors are returned as problems. */
export function checkRuleFiles(
  files: readonly string[],
  { defaults, maxWindowMs }: RuleCheck,
): readonly CheckedRuleFile[] {
  const parsedFiles = files.flatMap(yamlFilesAt).map((file) => readFile(file, defaults));
  const groups = parsedFiles.flatMap((result) => result.groups);
  const refusals = new Map(
    planGroups(groups, { maxWindowMs, defaultStepMs: defaults.intervalMs }).refused.map(({ rule, refusal }) => [
      rule,
      refusal,
    ]),
  );
  const warnings = new Map<RecordingRule, string[]>();
  for (const { rule, text } of adviseOnRules(groups)) warnings.set(rule, [...(warnings.get(rule) ?? []), text]);
  return parsedFiles.map(({ groups: fileGroups, alerting, ...rest }) => ({
    ...rest,
    rules: [
      ...fileGroups.flatMap(({ name, rules }) =>
        rules.map((rule) => checkedRule(rule, name, refusals.get(rule), warnings.get(rule) ?? [])),
      ),
      ...alerting.map(({ group, alert, line }) => ({
        line,
        group,
        name: alert,
        verdict: 'alerting' as const,
        warnings: [],
      })),
    ].toSorted((a, b) => a.line - b.line),
  }));
}

function readFile(file: string, defaults: RuleDefaults): ParsedFile {
  const empty = { file, warnings: [], groups: [], alerting: [] };
  let text: string;
  try {
    text = readTextFile(file);
  } catch (error) {
    return { ...empty, problems: [describeError(error)] };
  }
  const outcome = readRuleFile(text, file, defaults);
  if (outcome.ok)
    return {
      file,
      problems: [],
      warnings: outcome.warnings.map(withPosition),
      groups: outcome.groups,
      alerting: outcome.alerting,
    };
  return { ...empty, problems: outcome.problems.map(withPosition) };
}

function checkedRule(
  { line, record, text }: RecordingRule,
  group: string,
  refusal: Refusal | undefined,
  warnings: readonly string[],
): CheckedRule {
  const base = { line, group, name: record, warnings };
  if (refusal === undefined) return { ...base, verdict: 'streamed' };
  return {
    ...base,
    verdict: 'refused',
    refusal: { reason: refusal.reason, at: sourceLocationOf(text, refusal.span) },
  };
}

export function withPosition({ line, column, message }: ReadAggregation['refusals'][number]): string {
  return `${line}:${column}: ${message}`;
}

/** Formats the result for one file. It starts like `promtool check rules` and ends with an empty line. */
export function rulesReport({ file, problems, warnings, rules }: CheckedRuleFile): string {
  if (problems.length > 0) {
    return [
      `Checking ${file}`,
      '  FAILED:',
      ...problems.map((problem) => (problem.startsWith(file) ? problem : `${file}:${problem}`)),
      '',
    ].join('\n');
  }
  return [
    `Checking ${file}`,
    `  SUCCESS: ${rules.length} rules found`,
    ...warnings.map((warning) => `  WARNING: ${file}:${warning}`),
    ...rules.flatMap((rule) => formatRule(file, rule)),
    '',
  ].join('\n');
}

function formatRule(file: string, { line, group, name, verdict, refusal, warnings }: CheckedRule): readonly string[] {
  const head = `${file}:${line}: group ${JSON.stringify(group)}, ${JSON.stringify(name)}: `;
  const advice = warnings.map((warning) => `${head}warning: ${warning}`);
  if (verdict === 'alerting') return [`${head}left to Prometheus: an alerting rule`];
  if (refusal === undefined) return [`${head}on the stream`, ...advice];
  const { reason, at } = refusal;
  const marks = ' '.repeat(at.column - 1) + '^'.repeat(at.length);
  return [
    `${head}not on the stream: ${at.line}:${at.column}: ${reason}`,
    `    ${at.lineText}`,
    `    ${marks}`,
    ...advice,
  ];
}
