import type { Answer } from '@tandem/admin/operation/operation';
import type { Arguments } from '@tandem/admin/operation/parameters';
import type { OutputName } from '@tandem/aggregates/stream';

import {
  checkAggregationFile,
  type CheckedAggregation,
  type CheckedAggregationFile,
} from '../check/stream-aggregation.ts';
import { exitCodeOf } from './check-rules.ts';
import type { CHECK_AGGREGATION } from './parameters.ts';

/**
 * Runs `tandem check stream-aggregation`. Returns 1 if vmagent would reject a file. With `--lint-fatal`, it returns 3
 * if an entry cannot be computed on the stream.
 */
export function checkStreamAggregation({ files, maxWindowMs, lintFatal }: Arguments<typeof CHECK_AGGREGATION>): Answer {
  const options = { maxWindowMs, queryOffsetMs: 0, isInputForwarded: false, env: process.env };
  const checked = files.map((file) => checkAggregationFile(file, options));
  const failsLint = checked.some(({ aggregations }) => aggregations.some(({ verdict }) => verdict === 'refused'));
  const exitCode = exitCodeOf(checked, lintFatal && failsLint);
  return { result: checked, text: checked.map(aggregationReport).join('\n'), exitCode };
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
