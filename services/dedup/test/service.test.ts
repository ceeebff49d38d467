import { describe, expect, test } from '@jest/globals';
import { type LogFields, type Logger, NO_LOGGER } from '@tandem/runtime/telemetry';

import type { DedupService } from '../src/index.ts';
import {
  createInstance,
  emitted,
  recordOf,
  runToEnd,
  T0,
  type TestRequest,
  TOPICS,
  waitFor,
} from './support/pipeline.ts';
import { ScriptedLeases } from './support/scripted-leases.ts';
import { SimulatedLog, SimulatedStorage } from './support/simulated-log.ts';

const request = (replica: string, at: number): TestRequest => ({ at, replica, samples: [['x', at]] });

/** Starts an instance, waits for it to drain the log and leaves it running. */
async function running(storage: SimulatedStorage, leases: ScriptedLeases, logger: Logger = NO_LOGGER) {
  const log = new SimulatedLog(storage);
  const service: DedupService = createInstance({ log, leases, logger });
  await service.start(new AbortController().signal);
  const settled = (): Promise<void> => waitFor(() => storage.drained(TOPICS.samples), 'everything to be committed');
  await settled();
  return { log, service, settled };
}

describe('the service', () => {
  test('starts once the log is reachable', async () => {
    const storage = new SimulatedStorage();
    storage.append(TOPICS.samples, 0, [recordOf(request('a', 0))]);
    const log = new SimulatedLog(storage);
    const service = createInstance({ log, leases: new ScriptedLeases() });
    log.outage = 2;
    await runToEnd(storage, service, log);
    expect([emitted(storage), log.outage]).toEqual([['x@0'], 0]);
  });

  const HEALTHY = { score: 1, freshness: 1, completeness: 1, targetsUp: 1, lagMs: 0 };

  test('reports the elected replica, its election time and all replicas seen', async () => {
    const storage = new SimulatedStorage();
    storage.append(TOPICS.samples, 0, [request('a', 0), request('b', 1), request('a', 2)].map(recordOf));
    const { service } = await running(storage, new ScriptedLeases());
    expect(service.readiness()).toBeUndefined();
    expect(service.status()).toEqual({
      instance: 'd1',
      degraded: [],
      senders: [],
      shards: [],
      partitions: [{ partition: 0, phase: 'running', position: 3, end: 3 }],
      electors: [],
      clusters: [
        {
          tenant: 't',
          cluster: 'c',
          partition: 0,
          epoch: 1,
          elected: { replica: 'a', sinceMs: T0, receivedAtMs: T0 + 2000, pinned: false, failoverTimeoutMs: 30_000 },
          replicas: [
            { replica: 'a', lastRecordMs: T0 + 2000, highTimestampMs: T0 + 2000, ...HEALTHY },
            { replica: 'b', lastRecordMs: T0 + 1000, highTimestampMs: T0 + 1000, ...HEALTHY },
          ],
        },
      ],
    });
    await service.stop();
    expect(service.readiness()).toBe('dedup has stopped');
  });

  test('keeps processing during a lease store outage and writes the lease afterwards', async () => {
    const storage = new SimulatedStorage();
    const leases = new ScriptedLeases();
    leases.unavailable = true;
    storage.append(TOPICS.samples, 0, [recordOf(request('a', 0))]);
    const { service, settled } = await running(storage, leases);
    await waitFor(() => service.status().degraded.length > 0, 'degraded');
    expect(service.status().degraded).toEqual(['the lease store cannot be reached']);
    storage.append(TOPICS.samples, 0, [request('b', 25), request('b', 40), request('a', 41)].map(recordOf));
    await settled();
    expect(emitted(storage)).toEqual(['x@0', 'x@40']);
    leases.unavailable = false;
    await waitFor(() => leases.leases.get('t/c')?.epoch === 2, 'the lease');
    expect(leases.leases.get('t/c')).toMatchObject({ replica: 'b', owner: 'd1', receivedAtMs: T0 + 40_000 });
    await service.stop();
  });

  test('restarts the claim when a lease goes to another owner', async () => {
    const storage = new SimulatedStorage();
    const leases = new ScriptedLeases();
    storage.append(TOPICS.samples, 0, [recordOf(request('a', 0))]);
    const { log, service, settled } = await running(storage, leases);
    await waitFor(() => leases.leases.size === 1, 'the lease');
    const taken = { ...leases.leases.get('t/c'), owner: 'd2' } as NonNullable<ReturnType<typeof leases.leases.get>>;
    leases.answer = (verb) =>
      verb === 'renew' ? { outcome: 'refused', reason: 'not-owner', current: taken } : undefined;
    storage.append(TOPICS.samples, 0, [recordOf(request('a', 25))]);
    await waitFor(() => log.errors.length > 0, 'the claim to end');
    expect(String(log.errors[0])).toContain('a lease went to "d2"');
    storage.append(TOPICS.samples, 0, [request('b', 26), request('a', 27)].map(recordOf));
    await settled();
    expect(emitted(storage)).toEqual(['x@0', 'x@25', 'x@27']);
    expect(leases.calls.filter((calls) => calls.startsWith('acquire'))).toHaveLength(2);
    await service.stop();
  });

  test('logs a change of elected replica', async () => {
    const lines: (readonly [LogFields, string])[] = [];
    const logger: Logger = { ...NO_LOGGER, info: (fields, message) => lines.push([fields, message]) };
    const storage = new SimulatedStorage();
    storage.append(TOPICS.samples, 0, [request('a', 0), request('b', 15), request('b', 30)].map(recordOf));
    const { service } = await running(storage, new ScriptedLeases(), logger);
    await service.stop();
    expect(lines.filter(([, message]) => message === 'another replica elected')).toEqual([
      [
        { tenant: 't', cluster: 'c', replica: 'b', epoch: 2, previous: 'a', reason: 'failover' },
        'another replica elected',
      ],
    ]);
  });
});
