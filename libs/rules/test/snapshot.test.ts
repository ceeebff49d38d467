import { describe, expect, it } from '@jest/globals';
import { isBody } from '@tandem/records';

import { type Alert, encodeSnapshot, type Snapshot, SnapshotDecoder } from '../src/snapshots.ts';

const ADDRESS = { group: 'a.yml;g;0', topic: 'rollups', partition: 0 };

function snapshotOf(count: number): Snapshot {
  const alerts = Array.from({ length: count }, (_, index): Alert => ({
    labels: [{ name: 'instance', value: `node-${index}` }],
    annotations: [{ name: 'summary', value: 'It is down. '.repeat(20) }],
    value: index === 0 ? NaN : index,
    activeAtMs: 0,
    firedAtMs: index % 2 === 0 ? 0 : undefined,
    resolvedAtMs: index % 4 === 0 ? 60_000 : undefined,
    keepFiringSinceMs: undefined,
  }));
  const rules = ['A', 'B'].map((name) => ({
    name,
    key: name,
    expression: 'up == 0',
    labels: [{ name: 'a', value: '{{ 1 }}' }],
    error: '',
    alerts,
  }));
  return { tenant: 't', file: 'a.yml', group: 'g', timeMs: 60_000, intervalMs: 60_000, isFinal: false, rules };
}

function decode(records: Parameters<SnapshotDecoder['add']>[0][], problems: string[] = []): readonly Snapshot[] {
  const decoder = new SnapshotDecoder((problem) => problems.push(problem));
  return records.flatMap((record) => decoder.add(record) ?? []);
}

function encode(snapshot: Snapshot): Parameters<SnapshotDecoder['add']>[0][] {
  return encodeSnapshot(snapshot, ADDRESS).map(({ value, headers = {} }) => ({ value, headers }));
}

describe('a snapshot of alerts', () => {
  const large = snapshotOf(600);
  const small = snapshotOf(1);

  it('is read back from its pieces, none of which is forwarded', () => {
    const records = encode(large);
    expect(records.length).toBeGreaterThan(2);
    expect(records.filter(({ headers }) => isBody(headers))).toEqual([]);
    expect(decode([...records, ...encode(small)])).toEqual([large, small]);
  });

  it('is left out by a reader that begins in its middle', () => {
    expect(decode([...encode(large).slice(1), ...encode(small)])).toEqual([small]);
  });

  it('is reported and left out if a piece is damaged', () => {
    const problems: string[] = [];
    const damaged = encode(large).map((record, index) => (index === 1 ? { ...record, value: null } : record));
    expect(decode([...damaged, ...encode(small)], problems)).toEqual([small]);
    expect(problems).toHaveLength(1);
  });
});
