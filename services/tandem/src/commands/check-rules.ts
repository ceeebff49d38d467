import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import { durationFlag } from '../ha/duration-flag.ts';
import { checkRuleFiles, type CheckedRule, type CheckedRuleFile } from '../rules/check-rule-files.ts';
import { rulesReport } from '../rules/rules-report.ts';

/** Flags of `tandem check rules`. */
export interface CheckRulesFlags {
  readonly evaluationInterval: string;
  readonly maxWindow: string;
  readonly lintFatal?: boolean;
  readonly json?: boolean;
}

/** What `promtool check rules --lint-fatal` ends with where it has nothing but doubts. */
export const DOUBTS = 3;

/**
 * Checks rule files of Prometheus, and says of each rule whether it is computed on the stream.
 *
 * @returns 0; 1 where Prometheus would refuse a file; with `--lint-fatal` 3 where a rule is not computed, or there is a warning
 */
export function checkRules(files: readonly string[], flags: CheckRulesFlags): number {
  const intervalMs = durationFlag('--evaluation-interval', flags.evaluationInterval, '1m') ?? 0;
  const maxWindowMs = durationFlag('--max-window', flags.maxWindow, '1h') ?? 0;
  const checked = checkRuleFiles(files, { defaults: { intervalMs, queryOffsetMs: 0 }, maxWindowMs });
  if (flags.json === true) console.log(JSON.stringify(checked, null, 2));
  else printReport(checked);
  if (checked.some(({ problems }) => problems.length > 0)) return EXIT_CODES.failed;
  const isDoubtful = checked.some(({ rules }) => rules.some(hasDoubts));
  return flags.lintFatal === true && isDoubtful ? DOUBTS : EXIT_CODES.clean;
}

function hasDoubts({ verdict, warnings }: CheckedRule): boolean {
  return verdict === 'refused' || warnings.length > 0;
}

function printReport(checked: readonly CheckedRuleFile[]): void {
  for (const one of checked) console.log(rulesReport(one));
  const rules = checked.flatMap((one) => one.rules);
  const count = (verdict: CheckedRule['verdict']): number => rules.filter((rule) => rule.verdict === verdict).length;
  const [streamed, refused, alerting] = [count('streamed'), count('refused'), count('alerting')];
  console.log(
    `${counted(streamed, 'rule')} on the stream, ${refused} not, ${counted(alerting, 'alerting rule')} left to Prometheus`,
  );
}

function counted(count: number, what: string): string {
  return `${count} ${what}${count === 1 ? '' : 's'}`;
}
