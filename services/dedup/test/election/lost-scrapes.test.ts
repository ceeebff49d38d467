import { describe, expect, test } from '@jest/globals';

import { ElectionTable, type JudgedRecord } from '../../src/election/election-table.ts';
import { DEFAULT_ELECTION_SETTINGS, type ElectionSettings } from '../../src/election/settings.ts';
import { elections, type ElectionSummary, recordsOf, type Sender, START_MS } from './senders.ts';

const HOUR = 3600;
const HANDOVER = DEFAULT_ELECTION_SETTINGS.handover;

/** Shifts the record's sample timestamps into the future. */
function ahead(record: JudgedRecord, byMs: number): JudgedRecord {
  const { minTimestampMs = 0, maxTimestampMs = 0 } = record;
  return { ...record, minTimestampMs: minTimestampMs + byMs, maxTimestampMs: maxTimestampMs + byMs };
}

interface Options {
  /** Senders in addition to `a` and `b`. */
  readonly further?: readonly Sender[];
  readonly every?: number;
  readonly settings?: Partial<ElectionSettings>;
  /** Transforms the records before the table sees them. */
  readonly change?: (records: readonly JudgedRecord[]) => readonly JudgedRecord[];
}

/** Drops the records of `a` during the outage and returns all elections after the first. */
function run(outage: readonly [from: number, until: number], options: Options = {}): readonly ElectionSummary[] {
  const { every = 15, settings = {}, change, further = [] } = options;
  const senders: readonly Sender[] = [{ replica: 'a', every }, { replica: 'b', every, from: every / 3 }, ...further];
  const records = recordsOf(senders, HOUR).filter((record) => record.replica !== 'a' || !isWithin(record, outage));
  return elections(
    new ElectionTable({ ...DEFAULT_ELECTION_SETTINGS, ...settings }),
    change?.(records) ?? records,
  ).slice(1);
}

function isWithin({ timestampMs }: JudgedRecord, [from, until]: readonly [number, number]): boolean {
  return timestampMs > START_MS + from * 1000 && timestampMs < START_MS + until * 1000;
}

/** Delays the records of `a` to the end of the range without losing any. */
function delayed([from, until]: readonly [number, number]): (
  records: readonly JudgedRecord[],
) => readonly JudgedRecord[] {
  return (records) =>
    records
      .map((record) =>
        record.replica === 'a' && isWithin(record, [from, until])
          ? { ...record, timestampMs: START_MS + until * 1000 }
          : record,
      )
      .toSorted((one, other) => one.timestampMs - other.timestampMs);
}

describe('an elected replica that lost scrapes', () => {
  test('is replaced at its first record after the gap', () => {
    // Replica a loses the single scrape between 600 s and 630 s, which is too short a gap for a failover.
    expect(run([601, 629])).toEqual([[630, 'b', 'lost-scrapes']]);
  });

  test('is replaced once, at any scrape interval', () => {
    const settings = { failoverTimeoutMs: 200_000 };
    for (const every of [1, 15, 60]) {
      const from = 1200 + every / 2;
      const until = 1200 + 2.5 * every;
      expect(run([from, until], { every, settings })).toEqual([[1200 + 3 * every, 'b', 'lost-scrapes']]);
    }
  });

  test('is re-elected when its successor loses scrapes a minute later', () => {
    const loses = (records: readonly JudgedRecord[]) =>
      records.filter((record) => record.replica !== 'b' || !isWithin(record, [691, 709]));
    expect(run([601, 629], { change: loses })).toEqual([
      [630, 'b', 'lost-scrapes'],
      [710, 'a', 'lost-scrapes'],
    ]);
  });

  test('is not replaced if its samples were only late', () => {
    expect(run([0, 0], { change: delayed([601, 629]) })).toEqual([]);
  });

  test.each([
    ['another of its queues', 3],
    ['a stray series', 0.5],
  ])('is not replaced if %s overtakes the scrapes that are on their way', (_name, after) => {
    const lag = (): number => 12;
    const senders: readonly Sender[] = [
      { replica: 'a', every: 5, lag },
      { replica: 'b', every: 5, from: 0.2 },
      { replica: 'a', every: HOUR, from: 600 + after, samples: () => 2 },
    ];
    expect(elections(new ElectionTable(DEFAULT_ELECTION_SETTINGS), recordsOf(senders, 900)).slice(1)).toEqual([]);
  });

  test('is not replaced if no standby has the scrapes or there is too little history', () => {
    const bothLose = (records: readonly JudgedRecord[]) => records.filter((record) => !isWithin(record, [590, 629]));
    expect(run([601, 629], { change: bothLose })).toEqual([]);
    const alone = (records: readonly JudgedRecord[]) => records.filter(({ replica }) => replica === 'a');
    expect(run([601, 629], { change: alone })).toEqual([]);
    expect(run([61, 89])).toEqual([]);
  });

  test('is not replaced if handovers are off or it is pinned', () => {
    expect(run([601, 629], { settings: { handover: { ...HANDOVER, enabled: false } } })).toEqual([]);
    const table = new ElectionTable(DEFAULT_ELECTION_SETTINGS);
    const senders: readonly Sender[] = [
      { replica: 'a', every: 15 },
      { replica: 'b', every: 15, from: 5 },
    ];
    const records = recordsOf(senders, HOUR).filter(
      (record) => record.replica !== 'a' || !isWithin(record, [601, 629]),
    );
    elections(table, records.slice(0, 2));
    table.applyOperatorCommand({ tenant: 'user', clusterId: 'user/c' }, { kind: 'pin', replica: 'a' });
    expect(elections(table, records.slice(2))).toEqual([]);
  });

  test('is replaced by the standby whose timestamps are closest to log time', () => {
    const further: readonly Sender[] = [{ replica: 'c', every: 15, from: 7, lag: () => -20 }];
    expect(run([601, 629], { further })).toEqual([[630, 'b', 'lost-scrapes']]);
  });

  test('is not replaced by a standby that scores worse by the margin', () => {
    const behind = (records: readonly JudgedRecord[]): readonly JudgedRecord[] =>
      records.map((record) => (record.replica === 'b' ? { ...record, upSamples: 10, downSamples: 4 } : record));
    expect(run([601, 629], { change: behind })).toEqual([]);
  });

  test('is not replaced by a standby that covers the gap only because its clock is ahead', () => {
    // Both replicas have an outage. Replica b returns after a, and its clock is 20 s ahead.
    const change = (records: readonly JudgedRecord[]): readonly JudgedRecord[] =>
      records
        .filter((record) => record.replica !== 'b' || !isWithin(record, [592, 640]))
        .map((record) => (record.replica === 'b' ? ahead(record, 20_000) : record));
    expect(run([601, 629], { change })).toEqual([]);
  });

  test.each([30, 60, 120])('is replaced at most once when both scrape intervals grow to %i s', (every) => {
    const settings = { ...DEFAULT_ELECTION_SETTINGS, failoverTimeoutMs: 300_000 };
    for (let second = 600; second <= 600 + 2 * every; second += 7) {
      const senders: readonly Sender[] = [
        { replica: 'a', every: 15, until: 600 },
        { replica: 'a', every, from: 600 + every / 2 },
        { replica: 'b', every: 15, from: 5, until: second },
        { replica: 'b', every, from: second + every / 3 },
      ];
      const results = elections(new ElectionTable(settings), recordsOf(senders, HOUR));
      expect(results.length).toBeLessThanOrEqual(2);
    }
  });

  test('is recorded in the election with its last sample time and becomes a standby', () => {
    const table = new ElectionTable(DEFAULT_ELECTION_SETTINGS);
    const senders: readonly Sender[] = [
      { replica: 'a', every: 15 },
      { replica: 'b', every: 15, from: 5 },
    ];
    for (const record of recordsOf(senders, 640)) {
      if (record.replica === 'a' && isWithin(record, [601, 629])) continue;
      table.advance(record.timestampMs);
      const { verdict, effect } = table.judge(record);
      if (effect?.kind !== 'elect' || effect.election.epoch === 1) continue;
      expect(verdict).toBe('drop');
      expect(effect.election.previous).toEqual({
        replica: 'a',
        receivedAtMs: START_MS + 600_000,
        highTimestampMs: START_MS + 599_000,
      });
    }
    const state = table.get('user/c');
    expect(state).toMatchObject({ kind: 'elected', replica: 'b', epoch: 2 });
    expect(state?.replicas.slotted.map(({ replica }) => replica)).toEqual(['a', 'b']);
  });
});
