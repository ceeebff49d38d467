import { describe, expect, it } from '@jest/globals';

import { FAILED, firing, Harness, type Instance, SENT, START_MS } from './harness.ts';

const both = async (harness: Harness): Promise<readonly [Instance, Instance]> => [
  await harness.instance({ name: 'a', position: () => 0 }),
  await harness.instance({ name: 'b', position: () => 1 }),
];
const times = (harness: Harness): readonly number[] => harness.deliveries.map(({ endedMs }) => endedMs - START_MS);
const outcomes = (harness: Harness): readonly string[] =>
  harness.flushes.map(({ instance, outcome }) => `${instance} ${outcome.kind}`);

describe('one instance', () => {
  it('notifies after group_wait, on changes and on resolution', async () => {
    const harness = new Harness();
    const a = await harness.instance({ name: 'a', position: () => 0 });
    a.put(firing(harness.time, { alertname: 'X', n: '1' }, { endsAtMs: START_MS + 50_000 }));
    await harness.run(30_000);
    a.put(firing(harness.time, { alertname: 'X', n: '2' }, { endsAtMs: START_MS + 70_000 }));
    await harness.run(120_000);

    expect(harness.deliveries.map(({ notification }) => notification.reason)).toEqual([
      'first notification',
      'new alerts added',
      'some alerts resolved',
      'all alerts resolved',
    ]);
    // Ticks come at 1 s and then every 20 s. Reading and claiming take 15 ms, and sending takes 10 ms.
    expect(times(harness).map((ms) => Math.floor(ms / 1000))).toEqual([1, 41, 61, 81]);
    expect(a.groups.size).toBe(0);
    expect(harness.errors).toEqual([]);
  });

  it('notifies immediately about an alert older than group_wait', async () => {
    const harness = new Harness();
    const a = await harness.instance({ name: 'a', position: () => 0 });
    a.put(firing(harness.time, { alertname: 'X' }, { startsAtMs: START_MS - 5000 }));
    await harness.run(500);
    expect(times(harness)).toHaveLength(1);
  });

  it('keeps ticks one interval apart regardless of flush duration', async () => {
    let attempts = 0;
    const harness = new Harness({
      receiver: () => (attempts++ === 0 ? { afterMs: 7000, outcome: SENT } : { afterMs: 10, outcome: SENT }),
      route: { repeatIntervalMs: 1000 },
    });
    const a = await harness.instance({ name: 'a', position: () => 0 });
    a.put(firing(harness.time, { alertname: 'X' }));
    await harness.run(62_000);
    expect(harness.flushes.map(({ flush }) => flush.tickMs - START_MS)).toEqual([1000, 21_000, 41_000, 61_000]);
  });

  it('runs only the last tick that was missed during a flush', async () => {
    const harness = new Harness({
      receiver: () => ({ afterMs: 12_000, outcome: SENT }),
      route: { groupIntervalMs: 5000, repeatIntervalMs: 1000 },
    });
    const a = await harness.instance({ name: 'a', position: () => 0 });
    a.put(firing(harness.time, { alertname: 'X' }));
    await harness.run(30_000);
    // A flush ends at its deadline, after 10 s.
    expect(harness.flushes.map(({ flush }) => flush.tickMs - START_MS)).toEqual([1000, 11_000]);
    expect(outcomes(harness)).toEqual(['a failed', 'a failed']);
  });

  it('keeps resolved alerts until a failing receiver recovers', async () => {
    let fails = true;
    const harness = new Harness({ receiver: () => ({ afterMs: 10, outcome: fails ? FAILED : SENT }) });
    const a = await harness.instance({ name: 'a', position: () => 0 });
    a.put(firing(harness.time, { alertname: 'X' }));
    fails = false;
    await harness.run(2000);
    fails = true;
    a.put(firing(harness.time, { alertname: 'X' }, { endsAtMs: START_MS + 10_000, updatedAtMs: START_MS + 2000 }));
    await harness.run(60_000);
    fails = false;
    await harness.run(40_000);
    expect(harness.deliveries.map(({ notification }) => notification.reason)).toEqual([
      'first notification',
      'all alerts resolved',
    ]);
    expect(a.groups.size).toBe(0);
  });

  it('omits resolved alerts without send_resolved and starts over with the next alert', async () => {
    const harness = new Harness({ sendResolved: false });
    const a = await harness.instance({ name: 'a', position: () => 0 });
    a.put(firing(harness.time, { alertname: 'X' }, { endsAtMs: START_MS + 10_000 }));
    await harness.run(30_000);
    a.put(firing(harness.time, { alertname: 'X' }));
    await harness.run(30_000);
    expect(harness.deliveries.map(({ notification }) => notification.reason)).toEqual([
      'first notification',
      'first notification',
    ]);
  });

  it('notifies about a silenced alert only after the silence expires', async () => {
    const harness = new Harness();
    const a = await harness.instance({ name: 'a', position: () => 0 });
    a.silences.put({
      id: 's',
      matcherSets: [[{ type: '=', name: 'alertname', value: 'X', matches: (value) => value === 'X' }]],
      startsAtMs: START_MS,
      endsAtMs: START_MS + 10_000,
      updatedAtMs: START_MS,
      createdBy: '',
      comment: '',
      annotations: new Map(),
    });
    a.put(firing(harness.time, { alertname: 'X' }));
    await harness.run(10_000);
    expect(harness.deliveries).toEqual([]);
    expect(harness.suppressions.at(-1)?.silenced).toMatchObject([{ ids: ['s'] }]);
    await harness.run(20_000);
    expect(harness.deliveries).toHaveLength(1);
  });
});

describe('two instances', () => {
  it('notify once, because the second reads the entry of the first', async () => {
    const harness = new Harness();
    for (const instance of await both(harness)) instance.put(firing(harness.time, { alertname: 'X' }));
    await harness.run(60_000);
    expect(harness.deliveries).toHaveLength(1);
    expect(outcomes(harness).slice(0, 2)).toEqual(['a sent', 'b skipped']);
  });

  it('notify once when both believe they are first', async () => {
    const harness = new Harness();
    for (const name of ['a', 'b']) {
      const instance = await harness.instance({ name, position: () => 0 });
      instance.put(firing(harness.time, { alertname: 'X' }));
    }
    await harness.run(60_000);
    expect(harness.deliveries).toHaveLength(1);
  });

  it('notify once when the receiver is slower than the peer timeout', async () => {
    const harness = new Harness({ receiver: () => ({ afterMs: 15_000, outcome: SENT }) });
    for (const instance of await both(harness)) instance.put(firing(harness.time, { alertname: 'X' }));
    await harness.run(60_000);
    expect(harness.deliveries).toHaveLength(1);
  });

  it("notify once when the first sender's clock is ahead", async () => {
    const harness = new Harness({ route: { groupIntervalMs: 20_000 } });
    const a = await harness.instance({ name: 'a', position: () => 0, skewMs: 9000 });
    const b = await harness.instance({ name: 'b', position: () => 1 });
    for (const instance of [a, b]) instance.put(firing(harness.time, { alertname: 'X', n: '1' }));
    await harness.run(2000);
    for (const instance of [a, b]) instance.put(firing(harness.time, { alertname: 'X', n: '2' }));
    await harness.run(100_000);
    expect(harness.deliveries.map(({ instance, notification }) => `${instance}: ${notification.reason}`)).toEqual([
      'a: first notification',
      'b: new alerts added',
    ]);
  });

  it('do not both retry a failing receiver, and notify once when it recovers', async () => {
    const tried: { readonly instance: string; readonly atMs: number }[] = [];
    const harness = new Harness({
      receiver: ({ instance, beganMs }) => {
        tried.push({ instance, atMs: beganMs - START_MS });
        return { afterMs: 10, outcome: beganMs < START_MS + 300_000 ? FAILED : SENT };
      },
    });
    for (const instance of await both(harness)) instance.put(firing(harness.time, { alertname: 'X' }));
    await harness.run(400_000);
    expect(harness.deliveries).toHaveLength(1);
    const closest = tried.slice(1).map(({ atMs }, index) => atMs - (tried[index]?.atMs ?? 0));
    expect(Math.min(...closest)).toBeGreaterThan(0);
  });

  it('send a resolved notification if the sender died before recording', async () => {
    const harness = new Harness({ receiver: () => ({ afterMs: 500, outcome: SENT }) });
    const [a, b] = await both(harness);
    for (const instance of [a, b]) {
      instance.put(firing(harness.time, { alertname: 'X' }, { endsAtMs: START_MS + 4000 }));
    }
    await harness.run(1300);
    a.kill();
    await harness.run(100_000);
    expect(harness.deliveries.map(({ instance, notification }) => `${instance}: ${notification.reason}`)).toEqual([
      'a: first notification',
      'b: all alerts resolved',
    ]);
    // The dead instance's claim must expire first, because it might only be slow.
    expect(times(harness)[1]).toBeGreaterThan(13_000);
    expect(b.groups.size).toBe(0);
  });

  it('send one resolved notification if the alerts resolve during a slow send', async () => {
    const harness = new Harness({ receiver: () => ({ afterMs: 12_000, outcome: SENT }) });
    for (const instance of await both(harness)) {
      instance.put(firing(harness.time, { alertname: 'X' }, { endsAtMs: START_MS + 4000 }));
    }
    await harness.run(100_000);
    expect(harness.deliveries.map(({ notification }) => notification.reason)).toEqual([
      'first notification',
      'all alerts resolved',
    ]);
  });

  it('retry a failed resolved notification after an abandoned claim', async () => {
    const harness = new Harness({
      receiver: ({ instance, beganMs }) => ({
        afterMs: 500,
        outcome: instance === 'a' || beganMs > START_MS + 60_000 ? SENT : FAILED,
      }),
    });
    const [a, b] = await both(harness);
    for (const instance of [a, b]) {
      instance.put(firing(harness.time, { alertname: 'X' }, { endsAtMs: START_MS + 4000 }));
    }
    await harness.run(1300);
    a.kill();
    await harness.run(150_000);
    expect(harness.deliveries.map(({ instance, notification }) => `${instance}: ${notification.reason}`)).toEqual([
      'a: first notification',
      'b: all alerts resolved',
    ]);
  });

  it('send nothing if the claim was released and the alerts have resolved', async () => {
    const harness = new Harness({
      receiver: () => ({ afterMs: 10, outcome: { outcome: 'failed', reason: 'clientError', message: '400' } }),
    });
    for (const instance of await both(harness)) {
      instance.put(firing(harness.time, { alertname: 'X' }, { endsAtMs: START_MS + 4000 }));
    }
    await harness.run(100_000);
    expect(outcomes(harness).slice(0, 2)).toEqual(['a failed', 'b skipped']);
  });

  it('take over immediately when a claim is released', async () => {
    const harness = new Harness({
      receiver: ({ instance }) => ({
        afterMs: 10,
        outcome: instance === 'a' ? { outcome: 'failed', reason: 'clientError', message: '400' } : SENT,
      }),
    });
    for (const instance of await both(harness)) instance.put(firing(harness.time, { alertname: 'X' }));
    await harness.run(8000);
    expect(outcomes(harness)).toEqual(['a failed', 'b sent']);
  });

  it('both notify after their waits during a log outage, and report failing open', async () => {
    let reachable = true;
    const network = { reachable: () => reachable };
    const harness = new Harness();
    const a = await harness.instance({ name: 'a', position: () => 0, network });
    const b = await harness.instance({ name: 'b', position: () => 1, network });
    reachable = false;
    a.put(firing(harness.time, { alertname: 'X' }));
    b.put(firing(harness.time, { alertname: 'X' }));
    await harness.run(15_000);
    expect(harness.flushes).toMatchObject([
      { instance: 'a', outcome: { kind: 'sent', failOpen: true } },
      { instance: 'b', outcome: { kind: 'sent', failOpen: true } },
    ]);
    const [first, second] = times(harness);
    expect((second ?? 0) - (first ?? 0)).toBeGreaterThanOrEqual(5000);

    reachable = true;
    await harness.run(40_000);
    expect(harness.deliveries).toHaveLength(2);
    expect(outcomes(harness).slice(2)).toEqual(['a skipped', 'b skipped', 'a skipped', 'b skipped']);
  });

  it('do not notify about an alert that resolved during the wait', async () => {
    const harness = new Harness({ peerTimeoutMs: 5000 });
    const b = await harness.instance({ name: 'b', position: () => 1 });
    b.put(firing(harness.time, { alertname: 'X' }, { endsAtMs: START_MS + 3000 }));
    await harness.run(20_000);
    expect(harness.deliveries).toEqual([]);
    expect(harness.flushes).toMatchObject([{ outcome: { kind: 'skipped', reason: 'nothing firing' } }]);
  });
});

describe('after a restart of all instances', () => {
  it('no notification is repeated and the ticks keep their schedule', async () => {
    const harness = new Harness({ route: { repeatIntervalMs: 30_000 } });
    const first = await harness.instance({ name: 'a', position: () => 0 });
    const alert = firing(harness.time, { alertname: 'X' });
    first.put(alert);
    await harness.run(10_000);
    await first.stop();
    const [opened] = first.groups.values();

    const second = await harness.instance({ name: 'a', position: () => 0, handledUntilMs: harness.time.nowMs });
    await harness.run(5000);
    second.groups.put(alert, harness.time.nowMs);
    second.groups.openedAt(opened?.id ?? '', START_MS, START_MS);
    second.dispatcher.start();
    await harness.run(60_000);
    expect(harness.deliveries.map(({ notification }) => notification.reason)).toEqual([
      'first notification',
      'repeat interval elapsed',
    ]);
    expect(harness.flushes.map(({ flush }) => flush.tickMs - START_MS)).toEqual([1000, 21_000, 41_000, 61_000]);
  });

  it('a missed tick runs at startup', async () => {
    const harness = new Harness();
    const second = await harness.instance({ name: 'a', position: () => 0, handledUntilMs: START_MS - 60_000 });
    second.groups.put(firing(harness.time, { alertname: 'X' }), START_MS - 50_000);
    second.dispatcher.start();
    await harness.run(500);
    expect(harness.deliveries).toHaveLength(1);
  });
});
