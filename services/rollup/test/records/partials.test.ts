import { describe, expect, test } from '@jest/globals';
import type { LogRecord } from '@tandem/log';
import type { FloatHistogram } from '@tandem/prometheus/histogram';
import type { GroupPartial } from '@tandem/promql/aggregate';
import { partsRecord } from '@tandem/records';
import { levelAt } from '@tandem/rules/lanes';

import { decodePartials, encodePartials } from '../../src/records/partials.ts';

const BUCKETS = 160;

function histogram(seed: number): FloatHistogram {
  const indexes = Array.from({ length: BUCKETS }, (_, index) => index);
  return {
    schema: 3,
    zeroThreshold: 0.001,
    customBounds: [],
    zeroCount: seed,
    count: 1,
    sum: seed,
    positive: { indexes, counts: indexes.map((index) => Math.sin(seed * BUCKETS + index)) },
    negative: { indexes: [3], counts: [seed] },
    resetHint: 'gauge',
  };
}

/** Encodes and decodes groups, and returns them with the record sizes. */
function roundTrip(groups: readonly GroupPartial[]): {
  readonly got: readonly GroupPartial[];
  readonly sizes: readonly number[];
} {
  const tenants = new Map([['t', new Map([[0, groups]])]]);
  const records = [...encodePartials('f;g;1', { source: 2, timeMs: 60_000, tenants }, 'partials', 1)];
  const decoded = records.map(({ key, value, headers = {} }, offset): ReturnType<typeof decodePartials> => {
    const record: LogRecord = { offset, timestampMs: 0, key, value, headers };
    return decodePartials(record);
  });
  const got = decoded.flatMap((one) => (one.ok ? [...(one.partials.tenants.get('t')?.get(0) ?? [])] : []));
  expect(decoded.map((one) => one.ok && one.partials.position === undefined)).toEqual(
    records.map((_, index) => index < records.length - 1),
  );
  return { got, sizes: records.map(({ value }) => value?.length ?? 0) };
}

describe('the partials of a source', () => {
  test('fit in records, even with many large histograms', () => {
    const groups = Array.from({ length: 1500 }, (_, index) => ({
      labels: [{ name: 'job', value: String(index) }],
      partial: { numbers: [0, 0, 0], histogram: histogram(index), histograms: 3 },
    }));
    const { got, sizes } = roundTrip(groups);
    expect(got).toEqual(groups);
    expect(sizes.length).toBeGreaterThan(1);
    expect(Math.max(...sizes)).toBeLessThan(1_000_000);
  });

  test('are what the schema says', () => {
    const texts = ['', 'a', 'abcd', 'abcde', 'größe', '\u{feff}x', '🔥'.repeat(40), 'x'.repeat(20_000)];
    const groups = texts.map((text, index) => ({
      labels: texts.slice(0, index).map((value) => ({ name: `n${text}`, value })),
      partial: index % 2 === 0 ? { numbers: [] } : { numbers: [1, -0.5], histogram: histogram(index), histograms: 2 },
    }));
    const tenants = new Map<string, ReadonlyMap<number, readonly GroupPartial[]>>([
      ['ü', new Map([[3, groups]])],
      ['idle', new Map()],
    ]);
    const sent = {
      source: 2,
      timeMs: 1_700_000_000_000,
      tenants,
      isContinuation: true,
      dueAtMs: 1_700_000_002_000,
      position: { atMs: 1_700_000_060_000, behind: new Map([['ü\neu', 1_700_000_000_000]]) },
      since: levelAt(1_699_999_940_000),
      missing: new Map([['ü\nus', 5]]),
    };
    const waits = [{ lane: 'ü\neu', reason: 'backlog', cluster: 'eu' }] as const;
    const lost = [{ of: { tenant: 'ü', cluster: 'us' }, fromMs: 1, lastMs: 2, toMs: 3 }];
    const [ours] = encodePartials('f;g;1', { ...sent, waits, lost }, 'partials', 1);
    const bySchema = partsRecord.decode({ value: ours?.value ?? null, headers: ours?.headers ?? {} });
    if (!bySchema.ok) throw new Error(bySchema.problem);
    const record = { offset: 0, timestampMs: 0, key: null, ...partsRecord.encode(bySchema.value) };
    expect(decodePartials(record)).toEqual({
      ok: true,
      group: 'f;g;1',
      partials: { ...sent, isFirst: true },
      waits,
      lost,
    });
    expect(decodePartials({ ...record, value: record.value.subarray(0, -100) }).ok).toBe(false);
  });

  test('keep labels that differ from their neighbours in any one byte, or in their place', () => {
    const same = { name: 'path', value: 'x'.repeat(11) };
    const changed = Array.from(same.value, (_, at) => ({ ...same, value: `${'x'.repeat(at)}y`.padEnd(11, 'x') }));
    const lists = [...changed, { ...same, name: 'Path' }].flatMap((label) => [[same], [label], [label, same], []]);
    const groups = lists.map((labels) => ({ labels, partial: { numbers: [1] } }));
    expect(roundTrip(groups).got).toEqual(groups);
  });

  test('take one record when empty, because the merge partition waits for it', () => {
    expect(roundTrip([])).toEqual({ got: [], sizes: [expect.any(Number)] });
  });
});
