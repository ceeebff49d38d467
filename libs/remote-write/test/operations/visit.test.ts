import { describe, expect, test } from '@jest/globals';
import { fingerprintOf, type Label } from '@tandem/prometheus/series';

import { encode, type Protocol, type SeriesView, visitSamples } from '../../src/index.ts';

const JOB = Buffer.from('job');
const INSTANCE = Buffer.from('instance');
const UP = Buffer.from('up');

function labelsOf(labels: Readonly<Record<string, string>>): Label[] {
  return Object.entries(labels).map(([name, value]) => ({ name, value }));
}

const SERIES = [
  { __name__: 'up', __replica__: 'a', instance: 'one', job: 'api' },
  { __name__: 'uptime', __replica__: 'a', instance: 'one', job: 'api' },
  { __name__: 'up', __replica__: 'a', instance: 'api', job: 'one' },
  { __name__: 'ok', __replica__: 'a' },
].map((labels, index) => ({ labels: labelsOf(labels), samples: [{ timestampMs: 1000 + index, value: index }] }));

describe.each<Protocol>(['v1', 'v2'])('a visit of a %s request', (protocol) => {
  function read<T>(from: (series: SeriesView) => T): T[] {
    const results: T[] = [];
    const series = (view: SeriesView): boolean => results.push(from(view)) < 0;
    visitSamples(protocol, encode(protocol, SERIES), '__replica__', { series, sample: () => undefined });
    return results;
  }

  test('passes on the samples of the wanted series only', () => {
    const samples: number[][] = [];
    const result = visitSamples(protocol, encode(protocol, SERIES), null, {
      series: (view) => view.isNamed(UP),
      sample: (timestampMs, { value }) => void samples.push([timestampMs, value]),
    });
    expect(result.ok).toBe(true);
    expect(samples).toEqual([
      [1000, 0],
      [1002, 2],
    ]);
  });

  test('shows the labels, and the fingerprint without the replica', () => {
    expect(read((view) => view.label(JOB))).toEqual(['api', 'api', 'one', '']);
    expect(read(({ high, low }) => ({ high, low }))).toEqual(
      SERIES.map(({ labels }) => fingerprintOf(labels, '__replica__')),
    );
  });

  test('hashes two labels alike only if both are equal', () => {
    const hashes = read((view) => view.hashOf(JOB, INSTANCE));
    expect(hashes.map((hash) => hashes.indexOf(hash))).toEqual([0, 0, 2, 3]);
  });

  test('fails if the request is cut short', () => {
    const visitor = { series: (): boolean => true, sample: (): void => undefined };
    expect(visitSamples(protocol, encode(protocol, SERIES).subarray(0, -3), null, visitor).ok).toBe(false);
  });
});
