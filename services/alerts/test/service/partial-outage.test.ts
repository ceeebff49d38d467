import { describe, expect, it } from '@jest/globals';

import { LIFETIME_MS, routesWith, Sender, story } from './bad-day.ts';
import { SimulatedCluster, type WorldOptions } from './simulated-cluster.ts';

/** The instances in `cutOff` cannot use the topic of the alerts. All other topics work. */
async function started(options: WorldOptions) {
  const world = new SimulatedCluster({ partitions: 1, heartbeatMs: 1000, ...options });
  const cutOff = new Set<string>();
  const all = ['a', 'b'].map((name) =>
    world.start({ name, reachable: (topic) => topic !== 'alerts' || !cutOff.has(name) }),
  );
  await world.run(2000);
  return { world, cutOff, first: all.slice(0, 1) };
}

describe('an alert that is posted to one of two instances', () => {
  it.each(['ab', 'a', 'b'])('is not resolved while %s cannot reach its partition, nor afterwards', async (names) => {
    const { world, cutOff, first } = await started({ config: routesWith('5s') });
    const sender = Sender.start(world, first);
    await world.run(3000);
    for (const name of names) cutOff.add(name);
    await world.run(2 * LIFETIME_MS);
    cutOff.clear();
    await world.run(LIFETIME_MS);
    expect(story(world)).toEqual(['X fires']);
    sender.to = [];
    await world.run(2 * LIFETIME_MS);
    expect(story(world)).toEqual(['X fires', 'X ends']);
  });

  it('pages although it cannot reach the owner of its group', async () => {
    const { world, cutOff, first } = await started({ config: routesWith('5m'), settings: { mode: 'owners' } });
    cutOff.add('a').add('b');
    for (const alertname of 'ABCDEFGH') Sender.start(world, first, { alertname });
    await world.run(20_000);
    expect(story(world)).toHaveLength(8);
  });
});

it('an instance that starts without one partition pages at once', async () => {
  const world = new SimulatedCluster();
  Sender.start(world, [world.start({ name: 'a', reachable: (topic) => topic !== 'alerts' })]);
  await world.run(6000);
  expect(story(world)).toEqual(['X fires']);
});
