import { describe, expect, test } from '@jest/globals';
import { createMetrics } from '@tandem/runtime/telemetry';
import { SYSTEM_CLOCK } from '@tandem/runtime/time';

import type { ElectionSettings } from '../../src/election/settings.ts';
import {
  bodiesOf,
  createInstance,
  emitted,
  recordOf,
  runToEnd,
  SETTINGS,
  T0,
  type TestRequest,
  TOPICS,
  waitFor,
} from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { SimulatedLog, SimulatedStorage } from '../support/simulated-log.ts';

const MINUTE = 60;
const HOUR = 60 * MINUTE;

/** Appends requests, processes them with a new instance and returns its metrics. */
async function process(
  storage: SimulatedStorage,
  sent: readonly TestRequest[],
  elections: ElectionSettings = SETTINGS.elections,
): Promise<string> {
  storage.append(TOPICS.samples, 0, sent.map(recordOf));
  const metrics = createMetrics({ version: 'test', processMetrics: false });
  const log = new SimulatedLog(storage);
  await runToEnd(
    storage,
    createInstance({ log, leases: new ScriptedLeases(), metrics, settings: { ...SETTINGS, elections } }),
    log,
  );
  return metrics.render();
}

const electionsIn = (storage: SimulatedStorage): number => storage.records(TOPICS.elections).length;

const fromA = (at: number, seconds = at, series = 'x'): TestRequest => ({
  at,
  replica: 'a',
  samples: [[series, seconds]],
});
const fromB = (at: number): TestRequest => ({ at, replica: 'b', samples: [['x', at]] });

describe('partition takeover', () => {
  test('gives way between the records of both topics that it reads again', async () => {
    const storage = new SimulatedStorage();
    const requests = Array.from({ length: 30 }, (_, index) => fromA(0, 0, `x${index}`));
    await process(storage, requests);
    // By this clock, every record takes longer than a turn of the event loop may.
    let nowMs = 0;
    const clock = { ...SYSTEM_CLOCK, now: () => (nowMs += 20) };
    const metrics = createMetrics({ version: 'test', processMetrics: false });
    const service = createInstance({ log: new SimulatedLog(storage), leases: new ScriptedLeases(), metrics, clock });
    await service.start(new AbortController().signal);
    let turns = 0;
    await waitFor(async () => {
      turns++;
      return (await metrics.render()).includes('take_over_duration_seconds_count 1');
    }, 'the takeover');
    await service.stop();
    expect(turns).toBeGreaterThan(1.5 * requests.length);
  });

  test('keeps the elected replica', async () => {
    const storage = new SimulatedStorage();
    await process(storage, [fromA(0)]);
    await process(storage, [fromB(1), fromA(2)]);
    expect(emitted(storage)).toEqual(['x@0', 'x@2']);
  });

  test('recovers activity since the last announcement', async () => {
    const storage = new SimulatedStorage();
    // With a 15 s update timeout and up to 5 s of jitter, the record at 9 s is not announced.
    await process(storage, [fromA(0), fromA(9)]);
    await process(storage, [fromB(24), fromB(38)]);
    expect(electionsIn(storage)).toBe(1);
    await process(storage, [fromB(39)]);
    expect(electionsIn(storage)).toBe(2);
  });

  test('recovers activity when the previous owner had a longer update timeout', async () => {
    const storage = new SimulatedStorage();
    await process(storage, [fromA(0), fromA(14)], { ...SETTINGS.elections, updateTimeoutMs: 20_000 });
    await process(storage, [fromB(43)], { ...SETTINGS.elections, updateTimeoutMs: 5000, updateTimeoutJitterMs: 0 });
    expect(electionsIn(storage)).toBe(1);
  });

  test('recovers a cluster’s activity when other clusters were stored later', async () => {
    const storage = new SimulatedStorage();
    const other = (at: number): TestRequest => ({ at, replica: 'a', cluster: 'd', samples: [['y', at]] });
    await process(storage, [fromA(0), other(3), fromA(9), other(12), fromB(24), other(25)]);
    await process(storage, [fromB(38), fromB(39)]);
    expect(electionsIn(storage)).toBe(3);
  });

  test('does not move the clock back by a small step', async () => {
    const storage = new SimulatedStorage();
    await process(storage, [fromA(0), fromB(15), { at: 50, samples: [['u', 50]] }]);
    // The log's clock was set back, but the partition is still at 50 s, so the standby takes over.
    await process(storage, [fromB(22)]);
    expect(electionsIn(storage)).toBe(2);
  });

  test('detects a repeat after a silence longer than the replay window', async () => {
    const storage = new SimulatedStorage();
    await process(storage, [fromA(0), fromA(15)]);
    await process(storage, [{ ...fromA(15), at: 10 * HOUR }, fromA(10 * HOUR)]);
    expect(emitted(storage)).toEqual(['x@0', 'x@15', `x@${10 * HOUR}`]);
  });

  test('looks further back for a repeat older than the replay window', async () => {
    const storage = new SimulatedStorage();
    const steady = Array.from({ length: 80 }, (_, i) => fromA(15 * (i + 1)));
    await process(storage, [fromA(0, 0, 'rare'), ...steady]);
    const text = await process(storage, [fromA(1210, 0, 'rare'), fromA(1211)]);
    expect(emitted(storage)).toHaveLength(82);
    expect(emitted(storage).at(-1)).toBe('x@1211');
    expect(text).toContain('tandem_dedup_look_backs_total 1');
    expect(text).toContain('tandem_dedup_dropped_samples_total{reason="repeat"} 1');
  });

  test('emits old samples of an unknown series after one look-back', async () => {
    const storage = new SimulatedStorage();
    await process(storage, [fromA(0), ...Array.from({ length: 40 }, (_, i) => fromA(15 * (i + 1)))]);
    const text = await process(storage, [fromA(610, 5, 'backfilled'), fromA(610, 6, 'backfilled')]);
    expect(emitted(storage).slice(-2)).toEqual(['backfilled@5', 'backfilled@6']);
    expect(text).toContain('tandem_dedup_look_backs_total 1');
  });

  test('does not look back for new samples', async () => {
    const storage = new SimulatedStorage();
    await process(storage, [fromA(0)]);
    expect(await process(storage, [fromA(15), fromA(15, 15, 'new')])).toContain('tandem_dedup_look_backs_total 0');
    expect(emitted(storage)).toEqual(['x@0', 'x@15', 'new@15']);
  });

  test('cannot detect repeats beyond retention', async () => {
    const storage = new SimulatedStorage();
    await process(storage, [fromA(0, 0, 'rare'), fromA(100), fromA(200)]);
    storage.retain(TOPICS.deduped, 0, 2); // Offsets start at 1.
    await process(storage, [fromA(201, 0, 'rare'), fromA(202)]);
    expect(emitted(storage).slice(-2)).toEqual(['rare@0', 'x@202']);
  });

  test('works on an empty log', async () => {
    const storage = new SimulatedStorage();
    await process(storage, []);
    expect(emitted(storage)).toEqual([]);
  });

  test('skips unreadable records in deduped and clusters', async () => {
    const storage = new SimulatedStorage();
    await process(storage, [fromA(0)]);
    const garbage = { timestampMs: T0, key: null, value: Buffer.from('garbage'), headers: { version: '1' } };
    for (const topic of [TOPICS.deduped, TOPICS.clusters]) storage.append(topic, 0, [garbage]);
    await process(storage, [fromB(1), fromA(0), fromA(2)]);
    expect(bodiesOf(storage).map(({ headers }) => headers['source-offset'])).toEqual(['0', undefined, '3']);
  });

  test('keeps a vacant cluster’s state and epoch', async () => {
    const storage = new SimulatedStorage();
    await process(storage, [fromA(0), { at: HOUR, samples: [['u', HOUR]] }]);
    await process(storage, [fromB(HOUR + 1)]);
    expect(bodiesOf(storage).at(-1)?.headers).toMatchObject({ replica: 'b', epoch: '2' });
  });

  test('counts a tenant’s clusters across partitions', async () => {
    const storage = new SimulatedStorage(2);
    const settings = { ...SETTINGS, elections: { ...SETTINGS.elections, maxClusters: 1 } };
    const first = new SimulatedLog(storage);
    storage.append(TOPICS.samples, 0, [recordOf(fromA(0))]);
    await runToEnd(storage, createInstance({ log: first, leases: new ScriptedLeases(), settings }), first);
    const second = new SimulatedLog(storage);
    const others = [recordOf({ ...fromA(1), cluster: 'd' }), recordOf({ ...fromA(1), cluster: 'd', tenant: 'u' })];
    storage.append(TOPICS.samples, 1, others);
    await runToEnd(storage, createInstance({ log: second, leases: new ScriptedLeases(), settings }), second);
    expect(bodiesOf(storage, 1).map(({ headers }) => headers['tenant'])).toEqual(['u']);
  });
});
