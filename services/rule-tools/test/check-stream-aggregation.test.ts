import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, expect, test } from '@jest/globals';
import { tempDir } from '@tandem/testing';

import { checkAggregationFile } from '../src/check/stream-aggregation.ts';
import { aggregationReport } from '../src/commands/check-stream-aggregation.ts';

const dir = tempDir('aggregation-report');
afterAll(() => dir.remove());

function report(text: string): string {
  const file = path.join(dir.path, 'aggregation.yml');
  writeFileSync(file, text);
  const options = { maxWindowMs: 3_600_000, queryOffsetMs: 0, isInputForwarded: false, env: {} };
  return aggregationReport({ ...checkAggregationFile(file, options), file: 'aggregation.yml' });
}

test('the report shows each entry’s outputs or why it is unsupported', () => {
  const text = `
- name: requests
  match: http_requests_total
  interval: 1m
  by: [job]
  outputs: [total, rate_sum]
  enable_windows: true
- interval: 2h
  outputs: [max]
`;
  expect(report(text)).toBe(`Checking aggregation.yml
  SUCCESS: 2 aggregations found
aggregation.yml:2: #1 requests: on the stream
    http_requests_total:1m_by_job_total: increase of counters, new ones from 0, cumulative
    http_requests_total:1m_by_job_rate_sum: increase of counters per second
    7:3: enable_windows is not needed: a sample always counts in the window of its own time
aggregation.yml:8: #2: not on the stream
    8:3: interval: including the samples before the window, it needs 2h of samples, but the longest window is 1h: set rollup.max_window to 2h (--max-window=2h for tandem check)
`);
});

test('the report shows the problem and position in an invalid file', () => {
  expect(report('- {interval: 1m, outputs: [maximum]}')).toContain(
    'aggregation.yml:1:18: #1: outputs: unknown output "maximum"; expected avg, ',
  );
});
