import { describe, expect, it } from '@jest/globals';
import type { SendOutcome } from '@tandem/alertmanager';

import { routesWith, silence, story } from './bad-day.ts';
import { FAILED, SENT, SimulatedCluster, type WorldOptions } from './simulated-cluster.ts';

/** The first tick comes after a second, and the second instance's turn 5 s later. */
const SECOND_TURN_MS = 6000;
const HANGS = { afterMs: 3_600_000, outcome: FAILED };

/** Posts an alert to two instances. The one that tries first always gets this answer, and the other succeeds. */
async function posted(answer: { afterMs: number; outcome: SendOutcome }, options: WorldOptions = {}) {
  const tried: string[] = [];
  const world = new SimulatedCluster({
    config: routesWith('5m'),
    partitions: 1,
    receiver: ({ instance }) => {
      tried.push(instance);
      return instance === tried[0] ? answer : { afterMs: 10, outcome: SENT };
    },
    ...options,
  });
  const all = ['a', 'b'].map((name) => world.start({ name }));
  await world.run(2000);
  for (const one of all) void one.post({ labels: { alertname: 'X' } });
  return { world, tried, first: () => all.find(({ name }) => name === tried[0]) };
}

describe.each(['all', 'owners'] as const)('in the mode %s', (mode) => {
  const settings = { mode };

  it.each<[string, number, SendOutcome]>([
    ['cannot reach the receiver', 10, FAILED],
    ['gives up connecting', 15_000, FAILED],
    ['is refused', 10, { outcome: 'failed', reason: 'authError', message: '403' }],
  ])('the second instance pages within 20 s of its turn if the first %s', async (_name, afterMs, outcome) => {
    const { world } = await posted({ afterMs, outcome }, { settings });
    await world.run(SECOND_TURN_MS + 20_000);
    expect(story(world)).toEqual(['X fires']);
  });

  it('the second instance pages within 20 s of its turn if the first dies during its request', async () => {
    const { world, first } = await posted(HANGS, { settings });
    await world.run(SECOND_TURN_MS);
    first()?.kill();
    await world.run(20_000);
    expect(story(world)).toEqual(['X fires']);
  });

  it('a receiver that takes 30 s gets one request', async () => {
    const { world, tried } = await posted({ afterMs: 30_000, outcome: SENT }, { settings });
    await world.run(45_000);
    expect(tried).toHaveLength(1);
  });
});

it.each(['5m', '10s'])('a request that is never answered delays the page by 35 s at most (%s)', async (interval) => {
  const { world } = await posted(HANGS, { config: routesWith(interval) });
  await world.run(35_000);
  expect(story(world)).toEqual(['X fires']);
});

it('both instances obey the wait that a 429 asks for', async () => {
  const outcome = { outcome: 'retry', reason: 'rateLimited', message: '429', retryAfterMs: 40_000 } as const;
  const { world, tried } = await posted({ afterMs: 10, outcome });
  await world.run(40_000);
  expect(tried).toHaveLength(1);
  await world.run(2000);
  expect(tried).toHaveLength(2);
});

describe('the only instance, whose receiver fails for a while,', () => {
  async function retrying() {
    const answer = { afterMs: 10, outcome: FAILED };
    const world = new SimulatedCluster({ config: routesWith('5m'), receiver: () => answer });
    const a = world.start({ name: 'a' });
    void a.post({ labels: { alertname: 'X' } });
    await world.run(3000);
    const recover = (): Promise<void> => {
      answer.outcome = SENT;
      return world.run(15_000);
    };
    return { world, a, recover };
  }

  it('shows the failure until the page is delivered', async () => {
    const { a, recover } = await retrying();
    const series = 'tandem_alerts_failing_notifications{receiver="team",integration="webhook",reason="serverError"} 1';
    expect(await a.metrics.render()).toContain(series);
    await recover();
    expect(await a.metrics.render()).not.toContain('tandem_alerts_failing_notifications{');
  });

  it('pages right after a crash, without waiting for the next tick', async () => {
    const { world, a, recover } = await retrying();
    a.kill();
    world.start({ name: 'a' });
    await recover();
    expect(story(world)).toEqual(['X fires']);
  });

  it('obeys a silence that is set between two attempts', async () => {
    const { world, a, recover } = await retrying();
    await silence(world, a, 'X');
    await recover();
    expect(story(world)).toEqual([]);
  });
});
