// Writes ten minutes of series, and compares them. Times are in seconds.
import { expect } from '@jest/globals';
import { toMessage } from '@tandem/prometheus/histogram';
import { encodeCompressed, REQUEST_HEADERS, type SeriesInput } from '@tandem/remote-write';
import type { Peer } from '@tandem/testing';

import { type Flags, run as runWithDefaults } from './run.ts';

/** It is on a full minute, so that a deduplicating store keeps the same samples in every run. */
export const START_MS = Math.floor(Date.now() / 60_000) * 60_000 - 1_800_000;

export function run(flags: Flags): ReturnType<typeof runWithDefaults> {
  return runWithDefaults({ fromMs: START_MS + 60_000, toMs: START_MS + 540_000, ...flags });
}

export type Labels = Readonly<Record<string, string>>;

/** Scrapes every 15 seconds. */
export function seconds(from: number, to = 600): number[] {
  return Array.from({ length: Math.floor((to - from) / 15) + 1 }, (_, at) => from + 15 * at);
}

export function series(
  metric: string,
  at: readonly number[],
  more: Labels = {},
  markers: readonly number[] = [],
): SeriesInput {
  const labels = Object.entries({ __name__: metric, instance: 'api:80', job: 'api', ...more }).sort(([a], [b]) =>
    a < b ? -1 : 1,
  );
  return {
    labels: labels.map(([name, value]) => ({ name, value })),
    samples: [...at, ...markers]
      .sort((a, b) => a - b)
      .map((second) => ({
        timestampMs: START_MS + second * 1000,
        value: metric === 'up' ? 1 : second / 7,
        stale: markers.includes(second),
      })),
  };
}

export function histogram(metric: string, counts: readonly number[], more: Labels = {}): SeriesInput {
  const message = toMessage({
    schema: 0,
    zeroThreshold: 0,
    customBounds: [],
    zeroCount: 0,
    count: 3,
    sum: 3,
    resetHint: 'unknown',
    positive: { indexes: [0, 1], counts },
    negative: { indexes: [], counts: [] },
  });
  return {
    ...series(metric, [], more),
    histograms: seconds(0).map((second) => ({ message, timestampMs: START_MS + second * 1000 })),
  };
}

export async function write({ url }: Peer, all: readonly SeriesInput[]): Promise<void> {
  const response = await fetch(`${url}/api/v1/write`, {
    method: 'POST',
    headers: REQUEST_HEADERS.v1,
    body: encodeCompressed(all),
  });
  expect(await response.text()).toBe('');
}
