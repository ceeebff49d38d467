import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { ElectionTable, type JudgedRecord } from '../../src/election/election-table.ts';
import { DEFAULT_ELECTION_SETTINGS } from '../../src/election/settings.ts';
import { elections, recordsOf, type Sender } from './senders.ts';
import { restored } from './stored.ts';

const LEARNED = { ...DEFAULT_ELECTION_SETTINGS, learned: { leastMs: 10_000, mostMs: 300_000 } };

/** Returns deterministic noise between 0 and 1. */
function noise(seed: number, at: number): number {
  const mixed = Math.imul((Math.floor(at * 1000) ^ seed) + 0x9e3779b9, 0x85ebca6b);
  return ((mixed ^ (mixed >>> 13)) >>> 0) / 4_294_967_296;
}

/** Generates a healthy sender with a few seconds of delay, some retries and an occasional target down. */
const healthy = (replica: string): fc.Arbitrary<Sender & { readonly again: number; readonly seed: number }> =>
  fc
    .record({
      seed: fc.nat(),
      every: fc.constantFrom(1, 5, 15, 15, 15),
      phase: fc.double({ min: 0, max: 1, noNaN: true }),
      late: fc.integer({ min: 0, max: 5 }),
      offset: fc.integer({ min: -10, max: 10 }),
      size: fc.integer({ min: 95, max: 105 }),
      again: fc.constantFrom(0, 0.1),
    })
    .map(({ seed, every, phase, late, offset, size, again }) => ({
      replica,
      every,
      from: phase * every,
      again,
      seed,
      jitter: (at: number) => late * noise(seed, at),
      lag: (at: number) => 1 + offset + Math.min(3, 0.3 * every) * noise(seed + 1, at),
      samples: () => size * every,
      up: (at: number) => [10 * every, noise(seed + 2, at) < 0.05 ? every : 0] as const,
    }));

function sent(senders: readonly (Sender & { readonly again: number; readonly seed: number })[], seconds: number) {
  const again = senders.flatMap((sender) =>
    recordsOf([sender], seconds)
      .filter(({ timestampMs }) => noise(sender.seed + 3, timestampMs) < sender.again)
      .map((record) => ({ ...record, timestampMs: record.timestampMs + 900 })),
  );
  return [...recordsOf(senders, seconds), ...again].sort((one, other) => one.timestampMs - other.timestampMs);
}

describe('a healthy pair', () => {
  test.each([
    ['with a fixed timeout', DEFAULT_ELECTION_SETTINGS],
    ['with a learned timeout', LEARNED],
  ])('never switches replicas %s', async (_name, settings) => {
    await fc.assert(
      fc.property(healthy('a'), healthy('b'), (a, b) => {
        const results = elections(new ElectionTable(settings), sent([a, b], 1800));
        expect(results.slice(1)).toEqual([]);
      }),
      { numRuns: 25 },
    );
  });
});

function lagWhen(fault: string): number {
  if (fault === 'lag') return 200;
  return fault === 'ahead' ? -200 : 1;
}

/** Generates a sender that alternates between healthy and degraded periods. */
const unsteady = (replica: string): fc.Arbitrary<Sender> =>
  fc
    .record({
      seed: fc.nat(),
      every: fc.constantFrom(2, 5, 15, 40),
      period: fc.integer({ min: 60, max: 900 }),
      fault: fc.constantFrom('lag', 'ahead', 'partial', 'down', 'silent' as const),
    })
    .map(({ seed, every, period, fault }) => {
      const isBad = (at: number): boolean => noise(seed, Math.floor(at / period)) < 0.4;
      return {
        replica,
        every,
        from: noise(seed, 1) * every,
        lag: (at: number) => (isBad(at) ? lagWhen(fault) : 1),
        samples: (at: number) => (isBad(at) && fault === 'partial' ? 30 : 100),
        up: (at: number) => [10, isBad(at) && fault === 'down' ? 7 : 0] as const,
        jitter: (at: number) => (isBad(at) && fault === 'silent' ? 45 : 0),
      };
    });

const senders = fc.tuple(unsteady('a'), unsteady('b'), unsteady('c'));

describe('handovers', () => {
  test('are at least the cool-down apart', async () => {
    await fc.assert(
      fc.property(senders, (all) => {
        const results = elections(new ElectionTable(LEARNED), recordsOf(all, 3600));
        const times = results.filter(([, , why]) => why.startsWith('score')).map(([at]) => Math.round(at * 1000));
        for (const [i, at] of times.slice(1).entries()) expect(at - (times[i] ?? 0)).toBeGreaterThanOrEqual(600_000);
      }),
      { numRuns: 20 },
    );
  });

  test('the stored state plus later records restores the exact state', async () => {
    await fc.assert(
      fc.property(senders, fc.double({ min: 0, max: 1, noNaN: true }), fc.nat(20_000), (all, where, sinceMs) => {
        const records = recordsOf(all, 1500);
        const at = Math.floor(where * (records.length - 1));
        const whole = new ElectionTable(LEARNED);
        const stored = new ElectionTable(LEARNED);
        const { recalled, rest } = cutAt(records, at, sinceMs);
        elections(whole, records.slice(0, recalled));
        for (const entry of whole.entries()) stored.restore({ ...entry, state: restored(entry.state) });
        const kept = epochOf(whole);
        elections(whole, records.slice(recalled, rest));
        // An election in between would have stored a new state.
        fc.pre(epochOf(whole) === kept);
        for (const record of records.slice(recalled, rest)) stored.recall(record);
        expect(elections(stored, records.slice(rest))).toEqual(elections(whole, records.slice(rest)));
        expect(withoutAnnouncement(stored)).toEqual(withoutAnnouncement(whole));
      }),
      { numRuns: 30 },
    );
  });
});

/** Returns the indexes at which the state is stored and at which the next owner takes over. */
function cutAt(records: readonly JudgedRecord[], at: number, sinceMs: number) {
  const fromMs = records[at]?.timestampMs ?? 0;
  const rest = records.findIndex(({ timestampMs }) => timestampMs > fromMs + sinceMs);
  return { recalled: at + 1, rest: Math.max(at + 1, rest === -1 ? records.length : rest) };
}

function epochOf(table: ElectionTable): number {
  return table.get('user/c')?.epoch ?? 0;
}

function withoutAnnouncement(table: ElectionTable): unknown {
  return { ...table.get('user/c'), announcedAtMs: 0 };
}
