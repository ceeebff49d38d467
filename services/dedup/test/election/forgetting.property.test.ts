import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { ElectionTable, type JudgedRecord } from '../../src/election/election-table.ts';
import { DEFAULT_ELECTION_SETTINGS, type ElectionSettings } from '../../src/election/settings.ts';

const SETTINGS: ElectionSettings = { ...DEFAULT_ELECTION_SETTINGS, idleTimeoutMs: 60_000, forgetAfterMs: 180_000 };

/** Generates records of short-lived clusters, with time steps from seconds to more than `forgetAfterMs`. */
const records: fc.Arbitrary<readonly JudgedRecord[]> = fc
  .array(
    fc.record({
      clusterId: fc.constantFrom('t/v', 't/w', 't/x', 't/y', 't/z'),
      replica: fc.constantFrom('a', 'b'),
      stepMs: fc.oneof(fc.nat(5000), fc.constantFrom(31_000, 61_000, 121_000, 200_000)),
      hasSamples: fc.boolean(),
    }),
    { maxLength: 120 },
  )
  .map((steps) => {
    let timestampMs = 1_000_000;
    return steps.map(({ clusterId, replica, stepMs, hasSamples }) => {
      timestampMs += stepMs;
      const span = hasSamples ? { minTimestampMs: timestampMs, maxTimestampMs: timestampMs } : {};
      return { tenant: 't', clusterId, replica, timestampMs, ...span };
    });
  });

type StepResult = ReturnType<typeof applyRecord>;

function applyRecord(table: ElectionTable, record: JudgedRecord) {
  const silent = table.advance(record.timestampMs);
  const { effect, verdict, reason } = table.judge(record);
  return { silent, verdict, reason, election: effect?.kind === 'elect' ? effect.election : undefined };
}

function restored(table: ElectionTable): ElectionTable {
  const { forgottenEpoch } = table;
  const other = new ElectionTable(SETTINGS, { forgottenEpoch });
  for (const entry of table.entries()) other.restore(entry);
  other.recallTime(table.nowMs);
  return other;
}

const isForgotten = ({ silent }: StepResult): boolean => silent.some(({ replica }) => replica === undefined);

describe('forgetting', () => {
  test('no epoch of a cluster is used twice, however often it is forgotten', async () => {
    let forgot = 0;
    await fc.assert(
      fc.property(records, (log) => {
        const table = new ElectionTable(SETTINGS);
        const newest = new Map<string, number>();
        for (const record of log) {
          const result = applyRecord(table, record);
          if (isForgotten(result)) forgot++;
          if (result.election === undefined) continue;
          expect(result.election.epoch).toBeGreaterThan(newest.get(record.clusterId) ?? 0);
          newest.set(record.clusterId, result.election.epoch);
        }
      }),
    );
    expect(forgot).toBeGreaterThan(0);
  });

  test('a takeover at any offset forgets the same clusters', async () => {
    await fc.assert(
      fc.property(records, fc.nat(120), (log, cut) => {
        const whole = new ElectionTable(SETTINGS);
        let parts = new ElectionTable(SETTINGS);
        log.forEach((record, i) => {
          // The new owner recovers the complete state.
          if (i === cut) parts = restored(parts);
          expect(applyRecord(parts, record)).toEqual(applyRecord(whole, record));
        });
        expect([...parts.entries()]).toEqual([...whole.entries()]);
        expect(parts.forgottenEpoch).toBe(whole.forgottenEpoch);
      }),
    );
  });

  test('silent clusters are forgotten in bounded time without changing any verdict', async () => {
    await fc.assert(
      fc.property(records, (log) => {
        const table = new ElectionTable(SETTINGS);
        const neverForgets = new ElectionTable({ ...SETTINGS, forgetAfterMs: 0 });
        const elections = { some: 0, all: 0 };
        for (const record of log) {
          const result = applyRecord(table, record);
          const never = applyRecord(neverForgets, record);
          // Forgetting affects only epoch numbers.
          expect([result.verdict, result.reason]).toEqual([never.verdict, never.reason]);
          expect(result.election?.replica).toBe(never.election?.replica);
          if (result.election !== undefined) elections.some++;
          if (never.election !== undefined) elections.all++;
          for (const { state } of table.entries()) {
            const silentMs = table.nowMs - state.heardAtMs;
            expect(silentMs).toBeLessThan(LONGEST_SILENCE_MS);
          }
        }
        expect(elections.some).toBe(elections.all);
      }),
    );
  });
});

/** A cluster turns vacant at one sweep and is forgotten at a later one. Each may be delayed by the longest step. */
const LONGEST_SILENCE_MS = SETTINGS.forgetAfterMs + 2 * 200_000;
