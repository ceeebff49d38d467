import { describe, expect, it } from '@jest/globals';
import { testRuns } from '@tandem/testing';
import * as fc from 'fast-check';

import { type Protocol, scan, type ScanResult, toCanonical } from '../../src/index.ts';
import { fixed64, integer, message, request, text, varint } from '../bytes.ts';

// Only a scan with limits has the fast path. The parser alone, and the exact validation, are its oracles.
const LABELS = { clusterLabel: 'cluster', replicaLabel: '__replica__' };
const LIMITS = { maxLabels: 10, maxNameBytes: 130, maxValueBytes: 300 };
const NOW = 1_800_000_000_000;

type Label = readonly [name: string, value: string];

interface Series {
  readonly labels: readonly Label[];
  readonly samples: readonly number[][];
  readonly metadata: readonly number[];
}

const USUAL: readonly Label[] = [
  ['__name__', 'http_requests_total'],
  ['__replica__', 'prometheus-0'],
  ['cluster', 'eu'],
  ['cluster_id', '7'],
  ['cluster_ip', '7'],
  ['id', '/kubepods'.repeat(20)],
  ['le', '0.5'],
  ['pod', 'checkout-'.repeat(9)],
  ['pod_ip', '10.0.0.1'],
];

const VALUE = fixed64(1, '3ff0000000000000');
const ORDINARY: Series = { labels: USUAL, samples: [[...VALUE, ...integer(2, NOW)]], metadata: message(5) };

const NAMES = [...USUAL.map(([name]) => name), '', 'l', 'le\0', 'zone', 'é', 'z'.repeat(128), 'z'.repeat(131)];
const VALUES = ['', 'up', 'eu', 'us', 'prometheus-1', 'é', 'v'.repeat(122), 'v'.repeat(300), 'v'.repeat(301)];

function bodyOf(protocol: Protocol, all: readonly Series[]): Uint8Array {
  const samplesOf = ({ samples }: Series): number[][] => samples.map((sample) => message(2, sample));
  if (protocol === 'v1') {
    const label = ([name, value]: Label): number[] => message(1, text(1, name), text(2, value));
    return request(...all.map((series) => message(1, ...series.labels.map(label), ...samplesOf(series))));
  }
  // The unused symbols make the later references two bytes long.
  const symbols = [...Array<string>(120).fill(''), ...new Set(all.flatMap(({ labels }) => labels.flat()))];
  const references = ({ labels }: Series): number[][] => labels.flat().map((each) => varint(symbols.indexOf(each)));
  return request(
    ...symbols.map((symbol) => text(4, symbol)),
    ...all.map((series) => message(5, message(1, ...references(series)), ...samplesOf(series), series.metadata)),
  );
}

function withoutSuspects(result: ScanResult): string {
  return JSON.stringify(result.ok ? { ...result.summary, suspectSeries: 0 } : result);
}

function expectAgreement(protocol: Protocol, body: Uint8Array): void {
  const fast = scan(protocol, body, LABELS, LIMITS);
  expect(withoutSuspects(fast)).toBe(withoutSuspects(scan(protocol, body, LABELS)));
  if (!fast.ok || fast.summary.suspectSeries > 0) return;
  const exact = toCanonical(protocol, body, LIMITS);
  expect(exact.ok && exact.dropped.length).toBe(0);
}

const edit = fc.record({
  at: fc.nat(USUAL.length),
  removed: fc.nat(1),
  added: fc.array(fc.tuple(fc.option(fc.constantFrom(...NAMES), { freq: 2 }), fc.constantFrom(...VALUES)), {
    maxLength: 2,
  }),
});

const sample = fc
  .tuple(
    fc.constantFrom(VALUE, []),
    fc.constantFrom(NOW - 1, NOW + 1, NOW + 2, 5),
    fc.constantFrom([], [], integer(3, NOW - 9), integer(2, NOW + 9)),
  )
  .map(([value, timeMs, rest]) => [...value, ...integer(2, timeMs), ...rest]);

const edited: fc.Arbitrary<Series> = fc.record({
  labels: edit.map(({ at, removed, added }) => [
    ...USUAL.slice(0, at),
    ...added.map(([name, value]): Label => [name ?? USUAL[at]?.[0] ?? 'z', value]),
    ...USUAL.slice(at + removed),
  ]),
  samples: fc.array(sample, { maxLength: 2 }),
  metadata: fc.constantFrom([], message(5, integer(1, 1)), message(5, integer(3, 121)), message(5, integer(3, 999))),
});

describe.each(['v1', 'v2'] as const)('the fast path of a %s scan', (protocol) => {
  it('judges a series as the parser does', async () => {
    const isSuspect = (...all: Series[]): boolean => {
      const result = scan(protocol, bodyOf(protocol, all), LABELS, LIMITS);
      return !result.ok || result.summary.suspectSeries > 0;
    };
    expect(isSuspect(ORDINARY, ORDINARY)).toBe(false);
    await fc.assert(
      fc.property(edited, fc.boolean(), (series, isFirst) => {
        expectAgreement(protocol, bodyOf(protocol, isFirst ? [series, ORDINARY] : [ORDINARY, series, ORDINARY]));
        // The first series of a request never takes the fast path.
        expect(isSuspect(ORDINARY, series)).toBe(isSuspect(series));
      }),
      { numRuns: testRuns(200) },
    );
  });

  it('judges a series the same whatever labels it shares with those before it', async () => {
    const suspects = (...all: Series[]): number => {
      const result = scan(protocol, bodyOf(protocol, all), LABELS, LIMITS);
      return result.ok ? result.summary.suspectSeries : -1;
    };
    const relabeled = edited.map(({ labels }): Series => ({ ...ORDINARY, labels }));
    await fc.assert(
      fc.property(relabeled, relabeled, (one, other) => {
        const all = [ORDINARY, ORDINARY, one, one, other, ORDINARY];
        expectAgreement(protocol, bodyOf(protocol, all));
        // A 2.0 value that is too long makes all later series suspect, so only 1.0 can be counted.
        const alone = all.reduce((sum, series) => sum + suspects(series), 0);
        const most = protocol === 'v1' ? Infinity : 1;
        expect(Math.min(suspects(...all), most)).toBe(Math.min(alone, most));
      }),
      { numRuns: testRuns(120) },
    );
  });

  it.each([1, 2])('agrees with the parser whichever byte after %d series is damaged or missing', (count) => {
    const before = Array<Series>(count).fill(ORDINARY);
    const body = bodyOf(protocol, [...before, ORDINARY]);
    for (let at = bodyOf(protocol, before).length; at < body.length; at++) {
      const byte = body[at] ?? 0;
      expectAgreement(protocol, body.subarray(0, at));
      for (const other of [0, byte - 1, byte + 1, byte ^ 0x80]) {
        expectAgreement(protocol, body.slice().fill(other, at, at + 1));
      }
    }
  });
});
