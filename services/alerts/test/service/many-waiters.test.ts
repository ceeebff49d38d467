import { EventEmitter } from 'node:events';
import { runInThisContext } from 'node:vm';

import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';

import { SimulatedCluster, START_MS } from './simulated-cluster.ts';

/** Jest gives tests a copy of `process`, which gets no warnings. */
const host = runInThisContext('process') as NodeJS.Process;
const NODES_LIMIT = 10;
const MANY = NODES_LIMIT + 2;

describe('Node suspects no listener leak', () => {
  const { defaultMaxListeners } = EventEmitter;
  const warnings: string[] = [];
  const collect = ({ message }: Error): void => void warnings.push(message);

  beforeEach(() => {
    // Other files in this process may have lifted the limit.
    EventEmitter.defaultMaxListeners = NODES_LIMIT;
    warnings.length = 0;
    host.on('warning', collect);
  });

  afterEach(() => {
    host.off('warning', collect);
    EventEmitter.defaultMaxListeners = defaultMaxListeners;
  });

  it.each(['all', 'owners'] as const)('when many groups and integrations flush together in mode %s', async (mode) => {
    const world = new SimulatedCluster({ integrations: MANY, settings: { mode } });
    const instances = ['a', 'b'].map((name) => world.start({ name }));
    await world.run(1000);
    const alerts = ['A', 'B', 'C', 'D'].map((alertname) => ({ labels: { alertname }, endsAtMs: START_MS + 15_000 }));
    for (const instance of instances) void instance.post(...alerts);
    await world.run(45_000);
    expect(world.deliveries).toHaveLength(2 * alerts.length * MANY);
    expect(warnings).toEqual([]);
  });

  it('when the topics have many partitions', async () => {
    const world = new SimulatedCluster({ partitions: MANY });
    const first = world.start({ name: 'a' });
    await world.run(1000);
    void first.post(...Array.from({ length: 5 * MANY }, (_, index) => ({ labels: { alertname: `A${index}` } })));
    await world.run(3000);
    const second = world.start({ name: 'b' });
    await world.run(3000);
    expect(second.service.backend.clusterStatus()).toBe('ready');
    expect(warnings).toEqual([]);
  });

  it('when many requests wait for the log', async () => {
    const world = new SimulatedCluster();
    const { backend } = world.start({ name: 'a' }).service;
    const waits = Array.from({ length: MANY }, () => backend.waitUntilReady());
    await world.run(1000);
    expect(await Promise.all(waits)).not.toContain(false);
    expect(warnings).toEqual([]);
  });
});
