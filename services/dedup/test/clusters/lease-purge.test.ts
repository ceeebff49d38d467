import { describe, expect, test } from '@jest/globals';
import { MemoryLeaseStore } from '@tandem/leases/memory';
import { Supervisor } from '@tandem/runtime/lifecycle';
import { createMetrics, NO_LOGGER } from '@tandem/runtime/telemetry';
import { VirtualClock } from '@tandem/testing';

import { purgeLeases } from '../../src/clusters/lease-purge.ts';
import { waitFor } from '../support/pipeline.ts';

const HOUR = 3_600_000;
const claim = (cluster: string) => ({
  cluster,
  replica: 'a',
  epoch: 1,
  owner: 'd1',
  electedAtMs: 0,
  receivedAtMs: 0,
});

function purged(afterMs: number) {
  const clock = new VirtualClock();
  const store = new MemoryLeaseStore({ now: () => clock.now() });
  const stopping = new AbortController();
  const metrics = createMetrics({ version: '1', processMetrics: false });
  const supervisor = new Supervisor({ clock, logger: NO_LOGGER, metrics });
  const purging = purgeLeases({ supervisor, logger: NO_LOGGER }, store, () => afterMs, stopping.signal);
  const purge = {
    stop: (): Promise<void> => {
      stopping.abort();
      return purging;
    },
  };
  const clusters = (): readonly string[] => store.server.list().map(({ cluster }) => cluster);
  return { clock, store, purge, clusters };
}

describe('leases that expired long ago', () => {
  test('are removed by the hourly purge', async () => {
    const { clock, store, purge, clusters } = purged(2 * HOUR);
    await store.acquire(claim('t/c'), 1000);
    await store.acquire(claim('t/d'), 2 * HOUR);
    const hour = async (): Promise<readonly string[]> => {
      clock.advance(HOUR);
      await new Promise((resolve) => setImmediate(resolve));
      return clusters();
    };
    const left = [await hour(), await hour(), await hour(), await hour(), await hour(), await hour()];
    expect(left[0]).toEqual(['t/c', 't/d']);
    expect(left).toContainEqual(['t/d']);
    expect(left.at(-1)).toEqual([]);
    await purge.stop();
  });

  test('are kept once the purge has stopped', async () => {
    const { clock, store, purge, clusters } = purged(HOUR);
    await store.acquire(claim('t/c'), 1000);
    await purge.stop();
    clock.advance(100 * HOUR);
    expect(clusters()).toEqual(['t/c']);
  });

  test('are removed after a store outage ends', async () => {
    const { clock, store, purge, clusters } = purged(HOUR);
    await store.acquire(claim('t/c'), 1000);
    store.server.unavailable = true;
    clock.advance(2 * HOUR);
    await new Promise((resolve) => setImmediate(resolve));
    expect(clusters()).toEqual(['t/c']);
    store.server.unavailable = false;
    clock.advance(HOUR);
    await waitFor(() => clusters().length === 0, 'the lease to be removed');
    await purge.stop();
  });
});
