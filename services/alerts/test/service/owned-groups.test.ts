import { describe, expect, it } from '@jest/globals';

import { type Process, SimulatedCluster, START_MS } from './simulated-cluster.ts';

const groupsOf = ({ service }: Process): readonly unknown[] => [...service.backend.groups()];

describe('in owners mode', () => {
  const settings = { mode: 'owners' } as const;
  const many = Array.from({ length: 8 }, (_, n) => ({ labels: { alertname: `X${n}` } }));

  it('only the owner flushes a group, without waiting', async () => {
    const world = new SimulatedCluster({ settings });
    const all = ['a', 'b', 'c'].map((name) => world.start({ name }));
    await world.run(2000);
    void all[0]?.post(...many);
    await world.run(10_000);
    expect(world.deliveries).toHaveLength(8);
    expect(new Set(world.deliveries.map(({ instance }) => instance)).size).toBe(3);
    expect(world.flushes).toHaveLength(8);
  });

  it("a dead owner's groups are taken over and their missed ticks run", async () => {
    const world = new SimulatedCluster({ settings });
    const all = ['a', 'b'].map((name) => world.start({ name }));
    await world.run(2000);
    all[0]?.kill();
    void all[1]?.post(...many);
    await world.run(2000);
    expect(world.deliveries.length).toBeLessThan(8);
    await world.run(4000);
    expect(world.deliveries).toHaveLength(8);
  });

  it('resolved alerts leave the groups of all instances after the notification', async () => {
    const world = new SimulatedCluster({ settings });
    const all = ['a', 'b', 'c'].map((name) => world.start({ name }));
    await world.run(2000);
    void all[0]?.post(...many.map((one) => ({ ...one, endsAtMs: START_MS + 15_000 })));
    await world.run(60_000);
    expect(world.deliveries).toHaveLength(16);
    expect(all.map((one) => groupsOf(one).length)).toEqual([0, 0, 0]);
  });

  it.each([1, 5, 20, 150])(
    'alerts that resolved while an owner was cut off from the log are notified (%i ms latency)',
    async (latencyMs) => {
      // Garbage collection runs before the resolved notifications are sent.
      const world = new SimulatedCluster({ settings: { ...settings, alertsGcIntervalMs: 9500 } });
      let reachable = true;
      const all = [world.start({ name: 'a', latencyMs, reachable: () => reachable }), world.start({ name: 'b' })];
      await world.run(2000);
      reachable = false;
      await world.run(5000);
      void all[1]?.post(...many.map((one) => ({ ...one, endsAtMs: START_MS + 12_000 })));
      await world.run(10_000);
      expect(world.deliveries).toHaveLength(8);
      reachable = true;
      await world.run(60_000);
      expect(world.deliveries).toHaveLength(16);
      expect(all.map((one) => groupsOf(one).length)).toEqual([0, 0]);
    },
  );
});
