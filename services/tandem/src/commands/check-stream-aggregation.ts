import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import { durationFlag } from '../ha/duration-flag.ts';
import { aggregationReport } from '../rules/aggregation-report.ts';
import { checkAggregationFile } from '../rules/check-aggregation-files.ts';
import { type CheckRulesFlags, DOUBTS } from './check-rules.ts';

/**
 * Checks files of vmagent's stream aggregation, and says of each entry what it becomes on the stream.
 *
 * @returns 0; 1 where vmagent would refuse a file; with `--lint-fatal` 3 where an entry is not computed
 */
export function checkStreamAggregation(
  files: readonly string[],
  flags: Omit<CheckRulesFlags, 'evaluationInterval'>,
): number {
  const maxWindowMs = durationFlag('--max-window', flags.maxWindow, '1h') ?? 0;
  const options = { maxWindowMs, queryOffsetMs: 0, isInputForwarded: false, env: process.env };
  const checked = files.map((file) => checkAggregationFile(file, options));
  if (flags.json === true) console.log(JSON.stringify(checked, null, 2));
  else for (const one of checked) console.log(aggregationReport(one));
  if (checked.some(({ problems }) => problems.length > 0)) return EXIT_CODES.failed;
  const isDoubtful = checked.some(({ aggregations }) => aggregations.some(({ verdict }) => verdict === 'refused'));
  return flags.lintFatal === true && isDoubtful ? DOUBTS : EXIT_CODES.clean;
}
