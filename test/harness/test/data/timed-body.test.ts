import { describe, expect, it, test } from '@jest/globals';
import { compress, decode, decompress, encode, type Protocol } from '@tandem/remote-write';

import { shiftTimestamps, TimedBody } from '../../data/timed-body.ts';

const NOW = 1_764_000_000_000;
const series = [
  { labels: [{ name: '__name__', value: 'a' }], samples: [{ value: 1, timestampMs: NOW }] },
  { labels: [{ name: '__name__', value: 'b' }], samples: [{ value: NaN, timestampMs: NOW + 700, stale: true }] },
];

describe.each<Protocol>(['v1', 'v2'])('a recorded body of %s', (protocol) => {
  it('changes only its timestamps when it is replayed', () => {
    const body = new TimedBody(protocol, encode(protocol, series));
    expect([body.samples, body.fromMs, body.toMs]).toEqual([2, NOW, NOW + 700]);

    const stamped = body.withTimestamps((ms) => ms + 60_000);

    expect([stamped.minTimestampMs, stamped.maxTimestampMs]).toEqual([NOW + 60_000, NOW + 60_700]);
    const raw = decompress(stamped.value, 1_000_000);
    const again = raw.ok ? decode(protocol, raw.data) : raw;
    const shifted = series.map(({ labels, samples }) => ({
      labels,
      samples: samples.map((sample) => ({ ...sample, timestampMs: sample.timestampMs + 60_000 })),
    }));
    expect(again).toEqual(decode(protocol, encode(protocol, shifted)));
  });

  it('is refused when it has no sample', () => {
    expect(() => new TimedBody(protocol, new Uint8Array(0))).toThrow('no samples');
  });
});

const labels = [
  { name: '__name__', value: 'load_steady_total' },
  { name: 'cluster', value: 'c' },
];

function bodyOf(protocol: Protocol, timestampsMs: readonly number[]): Uint8Array {
  const samples = timestampsMs.map((timestampMs, value) => ({ timestampMs, value, stale: value === 1 }));
  return compress(
    encode(protocol, [
      { labels, samples },
      { labels: labels.slice(0, 1), samples },
    ]),
  );
}

function decoded(protocol: Protocol, body: Uint8Array): unknown {
  const inflated = decompress(body, 1e6);
  return inflated.ok ? decode(protocol, inflated.data) : inflated;
}

describe('shifting the timestamps of a request', () => {
  test.each<[Protocol, number]>([
    ['v1', 20_000],
    ['v1', -20_000],
    ['v2', 20_000],
    ['v2', -20_000],
  ])('of %s by %i ms moves every sample by that and changes nothing else', (protocol, byMs) => {
    const timestamps = [NOW, NOW + 1000, NOW + 2000];
    const shifted = shiftTimestamps(protocol, bodyOf(protocol, timestamps), byMs);
    const expected = bodyOf(
      protocol,
      timestamps.map((timestamp) => timestamp + byMs),
    );
    expect(decoded(protocol, shifted)).toEqual(decoded(protocol, expected));
  });

  test('rejects timestamps of another length and malformed requests', () => {
    expect(() => shiftTimestamps('v1', bodyOf('v1', [5]), 20_000)).toThrow('cannot shift the timestamp 5');
    expect(() => shiftTimestamps('v1', Uint8Array.of(4, 12, 0x0a, 0x7f, 1, 2), 1)).toThrow();
    expect(() => shiftTimestamps('v1', compress(Uint8Array.of(0x0b)), 1)).toThrow('wire type 3');
  });
});
