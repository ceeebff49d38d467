import { describe, expect, it } from '@jest/globals';

import { LIFETIME_MS, routesWith, Sender, story } from './bad-day.ts';
import { type Process, SimulatedCluster, START_MS } from './simulated-cluster.ts';

const ALERT = { labels: { alertname: 'X' }, startsAtMs: START_MS };

/** Posts the alert in a request as full as those in which Prometheus 2 empties its queue. */
function postBatch(to: Process, endsAtMs: number): Promise<unknown> {
  return to.post(...Array.from({ length: 64 }, () => ({ ...ALERT, endsAtMs })));
}

/** The alert has fired for a long time, and only `b` has heard from its sender. */
async function firing(latencyMs = 5) {
  const world = new SimulatedCluster({ config: routesWith('1s'), partitions: 1, settings: { peerTimeoutMs: 100 } });
  const a = world.start({ name: 'a', latencyMs });
  const sender = Sender.start(world, [world.start({ name: 'b' })]);
  await world.run(2 * LIFETIME_MS + 1000);
  return { world, a, sender };
}

describe('repetitions from a sender’s long queue', () => {
  it('end nothing although they have expired, and are counted', async () => {
    const { world, a, sender } = await firing();
    sender.to = [];
    for (const agoMs of [12_000, 10_000, 8000, 6000]) {
      void postBatch(a, world.time.nowMs - agoMs);
      await world.run(3000);
    }
    sender.to = [a];
    await world.run(LIFETIME_MS);
    expect(story(world)).toEqual(['X fires']);
    expect(await a.metrics.render()).toMatch(/dropped_alerts_total\{reason="stale"\} [1-9]/u);
  });

  it('keep an alert from expiring between them, for as long as they come', async () => {
    const world = new SimulatedCluster({ config: routesWith('1s'), partitions: 1 });
    const a = world.start({ name: 'a' });
    // They are made 5 s apart, and arrive 7 s apart.
    for (let count = 0; count < 13; count++) {
      void postBatch(a, START_MS + LIFETIME_MS + count * 5000);
      await world.run(7000);
    }
    void postBatch(a, world.time.nowMs + LIFETIME_MS);
    expect(story(world)).toEqual(['X fires']);
    await world.run(LIFETIME_MS + 2000);
    expect(story(world)).toEqual(['X fires', 'X ends']);
  });

  it('end nothing if the fresh ones go to a peer', async () => {
    const { world, a } = await firing();
    void postBatch(a, world.time.nowMs - 500);
    await world.run(LIFETIME_MS);
    expect(story(world)).toEqual(['X fires']);
  });

  it('do not shut out the page for an alert that began in the queue', async () => {
    const world = new SimulatedCluster();
    const a = world.start({ name: 'a' });
    await world.run(LIFETIME_MS + 1000);
    void postBatch(a, START_MS + LIFETIME_MS);
    void postBatch(a, START_MS + 2 * LIFETIME_MS);
    await world.run(2000);
    expect(story(world)).toEqual(['X fires']);
  });

  it('do not cut a peer’s fresh post short by expiring on their way to the log', async () => {
    const { world, a } = await firing();
    a.kill();
    const restarted = world.start({ name: 'a', latencyMs: 100 });
    void restarted.post({ ...ALERT, endsAtMs: world.time.nowMs + 50 });
    await world.run(5000);
    expect(story(world)).toEqual(['X fires']);
  });

  it('do not shorten the time that their sender has after a downtime', async () => {
    const world = new SimulatedCluster({ config: routesWith('1s'), partitions: 1 });
    const first = world.start({ name: 'a' });
    void first.post({ ...ALERT, endsAtMs: START_MS + LIFETIME_MS });
    await world.run(3000);
    first.kill();
    await world.run(LIFETIME_MS);
    const a = world.start({ name: 'a' });
    await world.run(1000);
    void a.post({ ...ALERT, endsAtMs: world.time.nowMs + 500 });
    await world.run(LIFETIME_MS / 2);
    expect(story(world)).toEqual(['X fires']);
  });
});

describe('a real end in a full request', () => {
  it('is reported before the alert would expire, however often it is repeated', async () => {
    const { world, a, sender } = await firing();
    const endsAtMs = world.time.nowMs;
    sender.to = [];
    for (let count = 0; count < 4; count++) {
      void postBatch(a, endsAtMs);
      await world.run(3000);
    }
    expect(story(world)).toEqual(['X fires', 'X ends']);
  });

  it('does not end the next episode, nor does its copy', async () => {
    const { world, a, sender } = await firing();
    sender.to = [];
    const endsAtMs = world.time.nowMs;
    void postBatch(a, endsAtMs);
    await world.run(2000);
    Sender.start(world, [a]);
    void a.post({ ...ALERT, endsAtMs });
    await world.run(12_000);
    expect(story(world)).toEqual(['X fires']);
  });
});

it('a slow log does not hold a page up in its sender’s queue', async () => {
  const { world, a } = await firing(1000);
  const emptyQueue = async (): Promise<void> => {
    for (let count = 0; count < 20; count++) await postBatch(a, world.time.nowMs + LIFETIME_MS);
    await a.post({ labels: { alertname: 'New' } });
  };
  void emptyQueue();
  await world.run(20_000);
  expect(story(world)).toEqual(['X fires', 'New fires']);
});
