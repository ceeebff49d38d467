import { expect, test } from '@jest/globals';
import type { SampledTarget } from '@tandem/remote-write';

import { SeriesSample } from '../../src/senders/series-sample.ts';

/** Returns the timestamps that are reported after some requests, none of which says that it is a retry. */
function timesAfter(...requests: readonly (readonly number[])[]): readonly number[] | undefined {
  const sample = new SeriesSample(4);
  const upAt = (timestampMs: number): SampledTarget => ({
    hash: 1,
    labels: [{ name: '__name__', value: 'up' }],
    samples: [{ timestampMs, value: 1, stale: false }],
  });
  for (const timesMs of requests) sample.add(timesMs.map(upAt), 0, false);
  return sample.report().series[0]?.timesMs;
}

test('a piece of a backlog that comes twice does not look like two senders', () => {
  expect(timesAfter([10, 20, 30, 40, 50, 60], [10, 20, 30, 40, 50, 60])).toEqual([20, 30, 40, 50, 60]);
});

test('single scrapes that come twice do', () => {
  expect(timesAfter([10], [10], [20], [20])).toEqual([10, 10, 20, 20]);
});
