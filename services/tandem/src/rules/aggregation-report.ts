import { type OutputName } from '@tandem/rollup/engine';

import { type CheckedAggregation, type CheckedAggregationFile } from './check-aggregation-files.ts';

/** What each output is, in words. */
const MEANINGS: Readonly<Record<OutputName, string>> = {
  avg: 'mean of all samples',
  count_samples: 'number of samples',
  count_series: 'number of series',
  histogram_bucket: 'samples in each bucket, added up',
  increase: 'growth of counters, new ones from 0',
  increase_prometheus: 'growth of counters, new ones from their first sample',
  last: 'newest sample',
  max: 'largest sample',
  min: 'smallest sample',
  quantiles: 'quantiles of all samples',
  rate_avg: 'growth of counters per second, mean of the series',
  rate_sum: 'growth of counters per second',
  stddev: 'standard deviation of all samples',
  stdvar: 'variance of all samples',
  sum_samples: 'sum of all samples',
  sum_samples_total: 'sum of all samples, added up',
  total: 'growth of counters, new ones from 0, added up',
  total_prometheus: 'growth of counters, new ones from their first sample, added up',
  unique_samples: 'number of different values',
};

/** What `tandem check stream-aggregation` says of a file; ends with an empty line. */
export function aggregationReport({ file, problems, aggregations }: CheckedAggregationFile): string {
  if (problems.length > 0) {
    return [`Checking ${file}`, '  FAILED:', ...problems.map((problem) => `${file}:${problem}`), ''].join('\n');
  }
  return [
    `Checking ${file}`,
    `  SUCCESS: ${aggregations.length} aggregations found`,
    ...aggregations.flatMap((aggregation) => linesOf(file, aggregation)),
    '',
  ].join('\n');
}

function linesOf(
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
