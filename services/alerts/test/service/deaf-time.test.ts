import { describe, expect, it } from '@jest/globals';

import { LIFETIME_MS, routesWith, Sender, story } from './bad-day.ts';
import { type Process, SimulatedCluster } from './simulated-cluster.ts';

const LONG_MS = 2 * LIFETIME_MS;

/** Starts instances, and lets the first page for an alert that is posted only there. */
async function paged(names: readonly string[], config = routesWith('5s')) {
  const world = new SimulatedCluster({ config, partitions: 1, heartbeatMs: 1000 });
  const cutOff = new Set<string>();
  const start = (name: string): Process => world.start({ name, reachable: () => !cutOff.has(name) });
  const all = names.map(start);
  await world.run(2000);
  const sender = Sender.start(world, all.slice(0, 1));
  await world.run(3000);
  const restartAfterDowntime = async (): Promise<Process> => {
    all[0]?.kill();
    sender.to = [];
    await world.run(LONG_MS);
    return start('a');
  };
  return { world, all, sender, cutOff, restartAfterDowntime };
}

describe('after a downtime that outlasts an alert', () => {
  it('its sender has its usual time to repeat it', async () => {
    const { world, sender, restartAfterDowntime } = await paged(['a']);
    const a = await restartAfterDowntime();
    await world.run(LIFETIME_MS - 6000);
    sender.to = [a];
    await world.run(LONG_MS);
    expect(story(world)).toEqual(['X fires']);
  });

  it('the alert is resolved once if nobody repeats it', async () => {
    const { world, restartAfterDowntime } = await paged(['a']);
    await restartAfterDowntime();
    await world.run(LIFETIME_MS - 1000);
    expect(story(world)).toEqual(['X fires']);
    await world.run(LIFETIME_MS);
    expect(story(world)).toEqual(['X fires', 'X ends']);
  });

  it.each([1000, LONG_MS])(
    'the alert is resolved at the next tick if it is posted as ended %i ms ago',
    async (agoMs) => {
      const { world, sender, restartAfterDowntime } = await paged(['a']);
      const a = await restartAfterDowntime();
      await world.run(1000);
      sender.resolve([a], agoMs);
      await world.run(6000);
      expect(story(world)).toEqual(['X fires', 'X ends']);
    },
  );

  it('repetitions that have expired in their sender’s queue do not shut out the fresh ones', async () => {
    const { world, sender, restartAfterDowntime } = await paged(['a'], routesWith('1m'));
    const a = await restartAfterDowntime();
    await world.run(1000);
    for (const agoMs of [5000, 6000, 1000]) sender.resolve([a], agoMs);
    sender.to = [a];
    await world.run(LIFETIME_MS);
    expect(story(world)).toEqual(['X fires']);
  });

  it('the end of another alert does not close their group', async () => {
    const { world, restartAfterDowntime } = await paged(['a']);
    const other = Sender.start(world, [await restartAfterDowntime()], { alertname: 'X', n: '2' });
    await world.run(6000);
    other.resolve();
    await world.run(6000);
    expect(story(world)).toEqual(['X fires', 'X fires, X2 fires', 'X fires, X2 ends']);
  });

  it('the alert does not keep a dead man’s switch alive', async () => {
    const { world, restartAfterDowntime } = await paged(['a'], routesWith('5s', '1s'));
    await restartAfterDowntime();
    await world.run(LIFETIME_MS - 1000);
    expect(story(world)).toEqual(['X fires']);
  });
});

describe('an alert that is posted to one of two instances', () => {
  it.each(['ab', 'a', 'b'])('is not resolved while %s cannot reach the log, nor afterwards', async (names) => {
    const { world, sender, cutOff } = await paged(['a', 'b']);
    for (const name of names) cutOff.add(name);
    await world.run(LONG_MS);
    cutOff.clear();
    await world.run(LIFETIME_MS);
    expect(story(world)).toEqual(['X fires']);
    sender.to = [];
    await world.run(LONG_MS);
    expect(story(world)).toEqual(['X fires', 'X ends']);
  });

  it('is not resolved by an old copy, if its sender has moved to the other during an outage', async () => {
    const { world, all, sender, cutOff } = await paged(['a', 'b'], routesWith('1s'));
    cutOff.add('a');
    await world.run(10_000);
    sender.to = all.slice(1);
    await world.run(LONG_MS + 2500);
    cutOff.clear();
    await world.run(10_000);
    expect(story(world)).toEqual(['X fires']);
  });

  it('expires on time if that instance stops, and pages when it is posted again', async () => {
    const { world, all, sender } = await paged(['a', 'b']);
    void all[0]?.service.stop();
    sender.to = [];
    await world.run(LIFETIME_MS + 6000);
    Sender.start(world, all.slice(1));
    await world.run(3000);
    expect(story(world)).toEqual(['X fires', 'X ends', 'X fires']);
  });

  it('pages once more if that instance dies, and it begins again after its time is up', async () => {
    const { world, all, sender } = await paged(['a', 'b', 'c']);
    all[0]?.kill();
    sender.to = [];
    await world.run(LIFETIME_MS + 6000);
    const second = Sender.start(world, all.slice(1));
    await world.run(3000);
    expect(story(world)).toEqual(['X fires', 'X fires']);
    await world.run(LONG_MS);
    second.to = [];
    await world.run(LONG_MS);
    expect(story(world)).toEqual(['X fires', 'X fires', 'X ends']);
  });

  it('goes on without a page if that instance dies, and its sender finds the other late', async () => {
    const { world, all, sender } = await paged(['a', 'b']);
    all[0]?.kill();
    sender.to = [];
    await world.run(LONG_MS);
    sender.to = all.slice(1);
    await world.run(LONG_MS);
    expect(story(world)).toEqual(['X fires']);
  });

  it('is resolved an hour after that instance has died', async () => {
    const { world, all, sender } = await paged(['a', 'b'], routesWith('1m'));
    all[0]?.kill();
    sender.to = [];
    await world.run(3_590_000);
    expect(story(world)).toEqual(['X fires']);
    await world.run(70_000);
    expect(story(world)).toEqual(['X fires', 'X ends']);
  });

  it('is not resolved before its sender has had its usual time after that instance’s downtime', async () => {
    const { world, sender, restartAfterDowntime } = await paged(['a', 'b']);
    const a = await restartAfterDowntime();
    await world.run(LIFETIME_MS - 6000);
    sender.to = [a];
    await world.run(LONG_MS);
    expect(story(world)).toEqual(['X fires']);
  });

  it('is not resolved if that instance loses the log just before a last-minute post', async () => {
    const { world, all, sender, cutOff } = await paged(['a', 'b'], routesWith('1s'));
    sender.to = [];
    await world.run(LIFETIME_MS - 5000);
    cutOff.add('a');
    sender.to = all.slice(0, 1);
    await world.run(LONG_MS);
    expect(story(world)).toEqual(['X fires']);
  });

  it('is not resolved by an end that waited for the log while it began again on the other', async () => {
    const { world, all, sender, cutOff } = await paged(['a', 'b'], routesWith('1s'));
    cutOff.add('a');
    sender.resolve();
    await world.run(4000);
    Sender.start(world, all.slice(1));
    await world.run(11_000);
    const toldBefore = story(world).length;
    cutOff.clear();
    await world.run(LIFETIME_MS);
    expect(story(world).slice(toldBefore)).not.toContain('X ends');
  });

  it('does not fire again by a post that waited for the log while it ended on the other', async () => {
    const { world, all, sender, cutOff } = await paged(['a', 'b'], routesWith('1s'));
    cutOff.add('a');
    await world.run(4000);
    sender.resolve(all.slice(1));
    await world.run(5000);
    cutOff.clear();
    await world.run(LONG_MS);
    expect(story(world)).toEqual(['X fires', 'X ends']);
  });

  it('pages without the log if it ends, and begins on the other after its time there is up', async () => {
    const { world, all, sender, cutOff } = await paged(['a', 'b']);
    cutOff.add('a').add('b');
    sender.resolve();
    await world.run(LIFETIME_MS);
    Sender.start(world, all.slice(1));
    await world.run(LIFETIME_MS);
    expect(story(world)).toEqual(['X fires', 'X ends', 'X fires']);
    cutOff.clear();
    await world.run(LIFETIME_MS);
    expect(story(world).slice(3)).not.toContain('X ends');
  });
});

it('an alert that is posted after a start expires on time', async () => {
  const world = new SimulatedCluster({ config: routesWith('5s') });
  const a = world.start({ name: 'a' });
  await world.run(1000);
  void a.post({ labels: { alertname: 'Y' } });
  await world.run(2000);
  void a.post({ labels: { alertname: 'Y' }, startsAtMs: world.time.nowMs - 1000, endsAtMs: world.time.nowMs + 1000 });
  await world.run(5000);
  expect(story(world)).toEqual(['Y fires', 'Y ends']);
});

it('a script that stamps each post with the present pages once while the log is away', async () => {
  const { world, all, cutOff } = await paged(['a']);
  cutOff.add('a');
  for (let count = 0; count < 10; count++) {
    void all[0]?.post({ labels: { alertname: 'Script' }, startsAtMs: world.time.nowMs - 5 });
    await world.run(5000);
  }
  expect(story(world)).toEqual(['X fires', 'Script fires']);
});

it('a replica that begins to fire during an outage does not shut out the other', async () => {
  const { world, all, cutOff } = await paged(['a']);
  cutOff.add('a');
  await world.run(8000);
  Sender.start(world, all).to = [];
  cutOff.clear();
  await world.run(LONG_MS);
  expect(story(world)).toEqual(['X fires']);
});

it('an alert that is posted to both instances expires on time although one has died', async () => {
  const { world, all, sender } = await paged(['a', 'b']);
  sender.to = all;
  await world.run(5000);
  all[0]?.kill();
  sender.to = [];
  await world.run(LIFETIME_MS + 6000);
  expect(story(world)).toEqual(['X fires', 'X ends']);
});

it('an alert that a script posts to both instances in turn expires on time although the last has died', async () => {
  const { world, all, sender } = await paged(['a', 'b']);
  sender.to = [];
  for (const one of all) {
    void one.post({ labels: { alertname: 'X' }, endsAtMs: world.time.nowMs + LIFETIME_MS });
    await world.run(500);
  }
  all[1]?.kill();
  await world.run(LIFETIME_MS + 6000);
  expect(story(world)).toEqual(['X fires', 'X ends']);
});

it('an alert that was in doubt at its first tick pages as soon as it is repeated', async () => {
  const world = new SimulatedCluster({ config: routesWith('5m') });
  const a = world.start({ name: 'a', reachable: () => false });
  await world.run(6000);
  void a.post({ labels: { alertname: 'X' }, endsAtMs: world.time.nowMs + 500 });
  await world.run(3000);
  expect(story(world)).toEqual([]);
  Sender.start(world, [a]);
  await world.run(2000);
  expect(story(world)).toEqual(['X fires']);
});

describe('an inhibited alert whose stored copy outlasts that of its source', () => {
  async function inhibited(names: readonly string[]) {
    const rule = 'inhibit_rules: [{ source_matchers: [alertname=X], target_matchers: [alertname=Y] }]';
    const stage = await paged(names, `${routesWith('5s')}\n${rule}`);
    const { world, all } = stage;
    const post = (to = all[0]): void =>
      void to?.post({ labels: { alertname: 'Y' }, endsAtMs: world.time.nowMs + 2 * LONG_MS });
    post();
    await world.run(1000);
    return { ...stage, post };
  }

  it('does not page from a peer that has lost the log', async () => {
    const { world, cutOff } = await inhibited(['a', 'b']);
    cutOff.add('b');
    await world.run(LONG_MS);
    expect(story(world)).toEqual(['X fires']);
  });

  it('pages after a downtime only once it is posted without its source', async () => {
    const { world, restartAfterDowntime, post } = await inhibited(['a']);
    const a = await restartAfterDowntime();
    await world.run(6000);
    expect(story(world)).toEqual(['X fires']);
    post(a);
    await world.run(6000);
    expect(story(world)).toEqual(['X fires', 'Y fires']);
  });

  it('pages without the log if its source expires where both were posted', async () => {
    const { world, sender, cutOff } = await inhibited(['a']);
    cutOff.add('a');
    sender.to = [];
    await world.run(LONG_MS);
    expect(story(world)).toEqual(['X fires', 'Y fires']);
  });
});
