import { CommandExit } from '@tandem/admin/command-exit';
import type { Answer, Host } from '@tandem/admin/operation/operation';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { counted } from '@tandem/admin/text/words';
import type { RollupConfig } from '@tandem/rollup/setup';
import { perClusterAsIn } from '@tandem/rule-sources';
import { MAY_COLLIDE } from '@tandem/rules/planning';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import { type CheckedRule, type CheckedRuleFile, checkRuleFiles } from '../check/rules.ts';
import type { CHECK_RULES } from './parameters.ts';

/** The exit code of `promtool check rules --lint-fatal` when there are only warnings. */
const LINT_EXIT_CODE = 3;

/**
 * Runs `tandem check rules`. Returns 1 if Prometheus would reject a file. With `--lint-fatal`, it returns 3 if a rule
 * has a warning or cannot be computed on the stream. Alerting rules may stay on the replicas, so they count only with
 * `--alerting`, or as duplicates.
 */
export function checkRules(args: Arguments<typeof CHECK_RULES>, host: Host<RollupConfig>): Answer {
  const { files, intervalMs, scrapeIntervalMs, maxWindowMs } = args;
  const zero = intervalMs === 0 ? '--evaluation-interval' : scrapeIntervalMs === 0 ? '--scrape-interval' : undefined;
  if (zero !== undefined) throw CommandExit.usage(`${zero}: expected a positive duration such as 1m, got 0`);
  const check = { defaults: { intervalMs, queryOffsetMs: 0 }, maxWindowMs, scrapeIntervalMs };
  const warn = (problems: string): void => console.error(`warning: rollup.per_cluster is not applied: ${problems}`);
  const config = host.configOrDefaults(args.configFile, warn);
  const checked = checkRuleFiles(files, check, perClusterAsIn(config, args.perCluster));
  const linted = checked
    .flatMap(({ rules }) => rules)
    .filter(
      ({ type, warnings }) =>
        type === 'recording' || args.alerting || warnings.some((text) => text.endsWith(MAY_COLLIDE)),
    );
  const exitCode = exitCodeOf(checked, args.lintFatal && linted.some(hasLintProblems));
  return { result: checked, text: formatFiles(checked), exitCode };
}

export function exitCodeOf(files: readonly { readonly problems: readonly string[] }[], failsLint: boolean): number {
  if (files.some(({ problems }) => problems.length > 0)) return EXIT_CODES.failed;
  return failsLint ? LINT_EXIT_CODE : EXIT_CODES.clean;
}

function hasLintProblems({ verdict, warnings }: CheckedRule): boolean {
  return verdict === 'refused' || warnings.length > 0;
}

function formatFiles(checked: readonly CheckedRuleFile[]): string {
  const rules = checked.flatMap((result) => result.rules);
  const count = (verdict: CheckedRule['verdict']): number => rules.filter((rule) => rule.verdict === verdict).length;
  const streamed = count('streamed');
  const refused = count('refused');
  const alerting = count('alerting');
  return [
    ...checked.map(rulesReport),
    `${counted(streamed, 'rule')} on the stream, ${refused} not, ${counted(alerting, 'alerting rule')}`,
  ].join('\n');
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

function formatRule(
  file: string,
  { line, group, name, verdict, perCluster, refusal, cost, warnings }: CheckedRule,
): readonly string[] {
  const head = `${file}:${line}: group ${JSON.stringify(group)}, ${JSON.stringify(name)}: `;
  const advice = warnings.map((warning) => `${head}warning: ${warning}`);
  const kind = verdict === 'alerting' ? 'an alerting rule, ' : '';
  if (refusal === undefined)
    return [`${head}${kind}on the stream${perCluster ? ' for each cluster' : ''}${formatCost(cost)}`, ...advice];
  const { reason, at } = refusal;
  const marks = ' '.repeat(at.column - 1) + '^'.repeat(at.length);
  return [
    `${head}not on the stream: ${at.line}:${at.column}: ${reason}`,
    `    ${at.lineText}`,
    `    ${marks}`,
    ...advice,
  ];
}

function formatCost(cost: CheckedRule['cost']): string {
  if (cost === undefined || cost.memoryBytes === 0) return ', keeps no series';
  const log = cost.logBytes > 0 ? ` and ${roughSize(cost.logBytes)} in the log` : '';
  return `, about ${roughSize(cost.memoryBytes)} of memory${log} per ${cost.series} series`;
}

/** Formats an estimate with two significant digits. */
function roughSize(bytes: number): string {
  const power = Math.min(3, Math.max(1, Math.floor(Math.log2(bytes) / 10)));
  return `${Number((bytes / 1024 ** power).toPrecision(2))} ${['B', 'KiB', 'MiB', 'GiB'][power] ?? ''}`;
}
