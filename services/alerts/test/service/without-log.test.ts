import { describe, expect, it } from '@jest/globals';

import { MemoryDisk, routesWith, Sender, silence, story } from './bad-day.ts';
import { type Process, SimulatedCluster, type WorldOptions } from './simulated-cluster.ts';

/** The instance `a` has a disk, and can lose the log. */
async function started(options: WorldOptions = {}) {
  const world = new SimulatedCluster({ config: routesWith('5s'), partitions: 1, ...options });
  const log = { isAway: false };
  const disk = new MemoryDisk();
  const start = (): Process => world.start({ name: 'a', disk, reachable: () => !log.isAway });
  const first = start();
  await world.run(1000);
  const restart = (): Process => {
    first.kill();
    return start();
  };
  return { world, log, disk, first, restart };
}

describe('an instance that starts without the log', () => {
  it('pages at once for what is new, and not for what is silenced or told', async () => {
    const { world, log, first, restart } = await started();
    await silence(world, first, 'Silenced');
    const senders = ['Silenced', 'Told'].map((alertname) => Sender.start(world, [first], { alertname }));
    await world.run(3000);
    log.isAway = true;
    const a = restart();
    for (const sender of senders) sender.to = [a];
    Sender.start(world, [a], { alertname: 'New' });
    await world.run(6000);
    expect(story(world)).toEqual(['Told fires', 'New fires']);
    log.isAway = false;
    await world.run(15_000);
    expect(story(world)).toEqual(['Told fires', 'New fires']);
  });

  it('pages at once without a disk too', async () => {
    const world = new SimulatedCluster();
    Sender.start(world, [world.start({ name: 'a', reachable: () => false })]);
    await world.run(6000);
    expect(story(world)).toEqual(['X fires']);
  });

  it.each([0, 6000])('reports the end of an alert that it told of before, %i ms after its start', async (afterMs) => {
    const { world, log, first, restart } = await started();
    const sender = Sender.start(world, [first]);
    await world.run(3000);
    log.isAway = true;
    const a = restart();
    await world.run(afterMs);
    sender.resolve([a]);
    await world.run(7000);
    expect(story(world)).toEqual(['X fires', 'X ends']);
  });

  it('gives the log the notifications that only its disk has', async () => {
    const { world, log, first, restart } = await started();
    const senders = [Sender.start(world, [first])];
    await world.run(40_000);
    log.isAway = true;
    senders.push(Sender.start(world, [first], { alertname: 'X', n: '2' }));
    await world.run(8000);
    const a = restart();
    await world.run(6000);
    log.isAway = false;
    await world.run(3000);
    a.kill();
    const b = world.start({ name: 'b' });
    for (const sender of senders) sender.to = [b];
    await world.run(15_000);
    expect(story(world)).toEqual(['X fires', 'X fires, X2 fires']);
  });

  it('does not revive a silence that was expired elsewhere', async () => {
    const { world, log, first, restart } = await started();
    const id = await silence(world, first, 'X');
    log.isAway = true;
    const a = restart();
    const b = world.start({ name: 'b' });
    void b.service.backend.expireSilence(id);
    await world.run(6000);
    log.isAway = false;
    b.kill();
    Sender.start(world, [a]);
    await world.run(10_000);
    expect(story(world)).toEqual(['X fires']);
    expect(a.service.backend.silenceWarning(id)).toBeUndefined();
  });
});

describe('a silence that is made without the log', () => {
  it('holds there with a warning, survives a crash, and reaches the peers when the log returns', async () => {
    const { world, log, first, restart } = await started();
    log.isAway = true;
    const id = await silence(world, first, 'X');
    const a = restart();
    Sender.start(world, [a]);
    await world.run(10_000);
    expect(a.service.backend.silenceWarning(id)).toContain('other instances may not know');
    const b = world.start({ name: 'b' });
    log.isAway = false;
    await world.run(10_000);
    expect(story(world)).toEqual([]);
    expect(b.service.backend.silence(id)?.id).toBe(id);
    expect(a.service.backend.silenceWarning(id)).toBeUndefined();
  });

  it('says that a full disk lacks it, and is written once there is room', async () => {
    const { world, log, disk, first } = await started();
    log.isAway = true;
    disk.isFull = true;
    const id = await silence(world, first, 'X');
    expect(first.service.backend.silenceWarning(id)).toContain('a restart may lose it');
    disk.isFull = false;
    await world.run(2000);
    expect(disk.takeStored()).toMatchObject([{ silences: [{ id }] }]);
  });
});

it('an instance that has lost the log pages for the groups of other owners too', async () => {
  const { world, log, first } = await started({ config: routesWith('5m'), settings: { mode: 'owners' } });
  world.start({ name: 'b' });
  await world.run(2000);
  log.isAway = true;
  void first.post(...Array.from('ABCDEFGH', (alertname) => ({ labels: { alertname } })));
  await world.run(10_000);
  expect(story(world)).toHaveLength(8);
});

it('a topic that is made anew gets the silences of a running instance back', async () => {
  const { world, first, restart } = await started();
  const id = await silence(world, first, 'X');
  const a = restart();
  await world.run(2000);
  expect(a.warnings).toEqual([]);
  world.storage.remake('silences');
  await world.run(10_000);
  const b = world.start({ name: 'b' });
  await world.run(2000);
  expect(b.service.backend.silence(id)?.id).toBe(id);
  expect(a.warnings).toContainEqual(expect.stringContaining('the log lacks silences'));
});

it('a restart inside muted hours does not page for a tick that lay before them', async () => {
  // The world begins at 22:13:20 UTC.
  const config = `
route: { receiver: team, group_wait: 30s, routes: [{ mute_time_intervals: [night] }] }
time_intervals: [{ name: night, time_intervals: [{ times: [{ start_time: '22:14', end_time: '23:00' }] }] }]
receivers: [{ name: team }]`;
  const { world, first, restart } = await started({ config });
  void first.post({ labels: { alertname: 'X' } });
  await world.run(1000);
  first.kill();
  await world.run(60_000);
  restart();
  await world.run(10_000);
  expect(story(world)).toEqual([]);
});

it('a post that seems to change nothing without the log outlasts the end that a peer took before it', async () => {
  const { world, log, first } = await started();
  const peer = world.start({ name: 'b' });
  const alert = { labels: { alertname: 'X' }, startsAtMs: world.time.nowMs, endsAtMs: world.time.nowMs + 3_600_000 };
  void first.post(alert);
  await world.run(3000);
  log.isAway = true;
  void peer.post({ ...alert, endsAtMs: world.time.nowMs });
  await world.run(20_000);
  void first.post(alert);
  await world.run(5000);
  log.isAway = false;
  await world.run(20_000);
  for (const { service } of [first, peer])
    expect([...service.backend.alerts()]).toMatchObject([{ endsAtMs: alert.endsAtMs }]);
  expect(story(world).at(-1)).toBe('X fires');
});
