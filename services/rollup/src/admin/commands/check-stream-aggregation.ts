import { durationFlag } from '@tandem/admin/command/flags';
import { formatJson } from '@tandem/admin/terminal/output';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import type { OutputName } from '../../stream-aggregation/outputs.ts';
import {
  checkAggregationFile,
  type CheckedAggregation,
  type CheckedAggregationFile,
} from '../check/stream-aggregation.ts';
import { type CheckRulesFlags, LINT_EXIT_CODE } from './check-rules.ts';

/**
 * Runs `tandem check stream-aggregation`. Returns 1 if vmagent would reject a file. With `--lint-fatal`, it returns 3
 * if an entry cannot be computed on the stream.
 */
export function checkStreamAggregation(
  files: readonly string[],
  flags: Omit<CheckRulesFlags, 'evaluationInterval'>,
): number {
  const maxWindowMs = durationFlag('--max-window', flags.maxWindow, '1h') ?? 0;
  const options = { maxWindowMs, queryOffsetMs: 0, isInputForwarded: false, env: process.env };
  const checked = files.map((file) => checkAggregationFile(file, options));
  if (flags.json === true) console.log(formatJson(checked));
  else for (const result of checked) console.log(aggregationReport(result));
  if (checked.some(({ problems }) => problems.length > 0)) return EXIT_CODES.failed;
  const failsLint = checked.some(({ aggregations }) => aggregations.some(({ verdict }) => verdict === 'refused'));
  return flags.lintFatal === true && failsLint ? LINT_EXIT_CODE : EXIT_CODES.clean;
}

const MEANINGS: Readonly<Record<OutputName, string>> = {
  avg: 'mean of all samples',
  count_samples: 'number of samples',
  count_series: 'number of series',
  histogram_bucket: 'samples in each bucket, cumulative',
  increase: 'increase of counters, new ones from 0',
  increase_prometheus: 'increase of counters, new ones from their first sample',
  last: 'newest sample',
  max: 'largest sample',
  min: 'smallest sample',
  quantiles: 'quantiles of all samples',
  rate_avg: 'increase of counters per second, mean of the series',
  rate_sum: 'increase of counters per second',
  stddev: 'standard deviation of all samples',
  stdvar: 'variance of all samples',
  sum_samples: 'sum of all samples',
  sum_samples_total: 'sum of all samples, cumulative',
  total: 'increase of counters, new ones from 0, cumulative',
  total_prometheus: 'increase of counters, new ones from their first sample, cumulative',
  unique_samples: 'number of distinct values',
};

/** Formats the result for one file, with a trailing empty line. */
export function aggregationReport({ file, problems, aggregations }: CheckedAggregationFile): string {
  if (problems.length > 0) {
    return [`Checking ${file}`, '  FAILED:', ...problems.map((problem) => `${file}:${problem}`), ''].join('\n');
  }
  return [
    `Checking ${file}`,
    `  SUCCESS: ${aggregations.length} aggregations found`,
    ...aggregations.flatMap((aggregation) => formatAggregation(file, aggregation)),
    '',
  ].join('\n');
}

function formatAggregation(
  file: string,
  { line, name, verdict, outputs, refusals, notes }: CheckedAggregation,
): readonly string[] {
  const head = `${file}:${line}: ${name}: `;
  return [
    verdict === 'streamed' ? `${head}on the stream` : `${head}not on the stream`,
    ...refusals.map((refusal) => `    ${refusal}`),
    ...(verdict === 'streamed' ? outputs.map(({ output, metric }) => `    ${metric}: ${MEANINGS[output]}`) : []),
    ...notes.map((note) => `    ${note}`),
  ];
}
