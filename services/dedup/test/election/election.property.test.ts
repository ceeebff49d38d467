import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { type Decision, jitterMs } from '../../src/election/decide.ts';
import { ElectionTable, type JudgedRecord } from '../../src/election/election-table.ts';
import { DEFAULT_ELECTION_SETTINGS, type ElectionSettings } from '../../src/election/settings.ts';

const SETTINGS: ElectionSettings = { ...DEFAULT_ELECTION_SETTINGS, maxClusters: 2, idleTimeoutMs: 90_000 };

/**
 * Generates records for two tenants, three clusters and three replicas, with backward time steps and long silences.
 */
const records: fc.Arbitrary<readonly JudgedRecord[]> = fc
  .array(
    fc.record({
      tenant: fc.constantFrom('t', 'u'),
      cluster: fc.constantFrom('x', 'y', 'z'),
      replica: fc.constantFrom('a', 'b', 'c'),
      step: fc.oneof(fc.integer({ min: -500, max: 6000 }), fc.constantFrom(29_999, 30_000, 31_000, 200_000)),
      sampleAge: fc.option(fc.integer({ min: -1000, max: 60_000 }), { nil: undefined }),
    }),
    { maxLength: 80 },
  )
  .map((steps) => {
    let timestampMs = 1_000_000;
    return steps.map(({ tenant, cluster, replica, step, sampleAge }) => {
      timestampMs += step;
      const minTimestampMs = timestampMs - (sampleAge ?? 0);
      return {
        tenant,
        clusterId: `${tenant}/${cluster}`,
        replica,
        timestampMs,
        ...(sampleAge === undefined ? {} : { minTimestampMs, maxTimestampMs: minTimestampMs + 1000 }),
      };
    });
  });

function run(table: ElectionTable, log: readonly JudgedRecord[]): readonly Decision[] {
  return log.map((record) => {
    table.advance(record.timestampMs);
    return table.judge(record);
  });
}

const outline = (decisions: readonly Decision[]): readonly string[] =>
  decisions.map(({ verdict, reason, state }) => `${verdict} ${reason} ${state?.epoch ?? 0}`);

describe('elections', () => {
  test('a record is accepted exactly when its replica is the elected one afterwards', async () => {
    await fc.assert(
      fc.property(records, (log) => {
        run(new ElectionTable(SETTINGS), log).forEach(({ verdict, state }, i) => {
          const elected = state?.kind === 'elected' ? state.replica : undefined;
          expect(verdict === 'accept').toBe(elected === log[i]?.replica);
        });
      }),
    );
  });

  test('no failover happens before the failover timeout', async () => {
    await fc.assert(
      fc.property(records, (log) => {
        for (const { effect } of run(new ElectionTable(SETTINGS), log)) {
          if (effect?.kind !== 'elect' || effect.election.previous === undefined) continue;
          const silentMs = effect.election.electedAtMs - effect.election.previous.receivedAtMs;
          expect(silentMs).toBeGreaterThanOrEqual(SETTINGS.failoverTimeoutMs);
        }
      }),
    );
  });

  test('epochs increase by one and intervals are contiguous', async () => {
    await fc.assert(
      fc.property(records, (log) => {
        const last = new Map<string, { epoch: number; from: number | null }>();
        run(new ElectionTable(SETTINGS), log).forEach(({ effect }, i) => {
          if (effect?.kind !== 'elect') return;
          const { epoch, fromTimestampMs } = effect.election;
          const before = last.get(log[i]?.clusterId ?? '') ?? { epoch: 0, from: null };
          expect(epoch).toBe(before.epoch + 1);
          expect(fromTimestampMs === null).toBe(epoch === 1);
          expect(fromTimestampMs ?? -Infinity).toBeGreaterThanOrEqual(before.from ?? -Infinity);
          last.set(log[i]?.clusterId ?? '', { epoch, from: fromTimestampMs });
        });
      }),
    );
  });

  test('a table restored at any offset makes the same decisions', async () => {
    await fc.assert(
      fc.property(records, fc.nat(80), (log, cut) => {
        const whole = new ElectionTable(SETTINGS);
        const expected = outline(run(whole, log));
        const first = new ElectionTable(SETTINGS);
        const head = outline(run(first, log.slice(0, cut)));
        const second = new ElectionTable(SETTINGS);
        for (const entry of first.entries()) second.restore(entry);
        second.recallTime(first.nowMs);
        expect([...head, ...outline(run(second, log.slice(cut)))]).toEqual(expected);
        expect([...second.entries()]).toEqual(expect.arrayContaining([...whole.entries()]));
      }),
    );
  });

  test('update timeout and jitter do not affect verdicts or elections', async () => {
    await fc.assert(
      fc.property(records, fc.nat(60_000), fc.nat(60_000), (log, updateTimeoutMs, updateTimeoutJitterMs) => {
        const other = new ElectionTable({ ...SETTINGS, updateTimeoutMs, updateTimeoutJitterMs });
        expect(outline(run(other, log))).toEqual(outline(run(new ElectionTable(SETTINGS), log)));
      }),
    );
  });

  test('without a limit, a cluster is judged as if it were alone', async () => {
    const settings = { ...SETTINGS, maxClusters: 0, idleTimeoutMs: 1e12 };
    await fc.assert(
      fc.property(records, (log) => {
        const clamped = clamp(log);
        const together = outline(run(new ElectionTable(settings), clamped));
        const alone = clamped.filter(({ clusterId }) => clusterId === 't/x');
        expect(together.filter((_, i) => clamped[i]?.clusterId === 't/x')).toEqual(
          outline(run(new ElectionTable(settings), alone)),
        );
      }),
    );
  });

  test('a tenant never has more clusters than its limit', async () => {
    await fc.assert(
      fc.property(records, (log) => {
        const table = new ElectionTable(SETTINGS);
        for (const record of log) {
          run(table, [record]);
          const slots = [...table.entries()].filter(
            ({ tenant, state }) => tenant === record.tenant && state.kind === 'elected',
          );
          expect(slots.length).toBeLessThanOrEqual(SETTINGS.maxClusters);
          expect(table.occupied(record.tenant)).toBe(slots.length);
        }
      }),
    );
  });

  test('the announcement lags by less than the update timeout plus jitter', async () => {
    const boundMs = SETTINGS.updateTimeoutMs + SETTINGS.updateTimeoutJitterMs;
    await fc.assert(
      fc.property(records, (log) => {
        const table = new ElectionTable(SETTINGS);
        run(table, log);
        for (const { state } of table.entries()) {
          if (state.kind !== 'elected') continue;
          expect(state.heardAtMs - state.announcedAtMs).toBeLessThan(boundMs);
        }
      }),
    );
  });

  test('jitter is bounded, deterministic and evenly distributed', async () => {
    await fc.assert(
      fc.property(fc.string(), fc.integer({ min: 1, max: 1e6 }), fc.nat(60_000), (clusterId, epoch, maxMs) => {
        const jitter = jitterMs(clusterId, epoch, maxMs);
        expect(Math.abs(jitter)).toBeLessThanOrEqual(maxMs);
        expect(jitterMs(clusterId, epoch, maxMs)).toBe(jitter);
      }),
    );
    const all = Array.from({ length: 1000 }, (_, i) => jitterMs(`anonymous/clusterId-${i}`, 1, 5000));
    const late = all.filter((jitter) => jitter > 0).length;
    expect(late).toBeGreaterThan(400);
    expect(late).toBeLessThan(600);
    expect(new Set(all).size).toBeGreaterThan(900);
  });
});

/** Makes the append times monotonic, as the table's clock does. */
function clamp(log: readonly JudgedRecord[]): readonly JudgedRecord[] {
  let nowMs = -Infinity;
  return log.map((record) => ({ ...record, timestampMs: (nowMs = Math.max(nowMs, record.timestampMs)) }));
}
