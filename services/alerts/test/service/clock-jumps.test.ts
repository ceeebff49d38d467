import { describe, expect, test } from '@jest/globals';
import { silenceState } from '@tandem/alertmanager';

import { SimulatedCluster, START_MS } from './simulated-cluster.ts';

const MINUTE = 60_000;
const DAY = 1440 * MINUTE;
const CONFIG = `
route: { receiver: team, group_by: [alertname], group_wait: 10s, group_interval: 30s, repeat_interval: 5m }
receivers: [{ name: team }]
`;
const WRONG = { from: 2 * MINUTE, until: 4 * MINUTE };
/** When each alert begins, and when its sender resolves it. */
const ALERTS: Readonly<Record<string, readonly [number, number]>> = {
  Old: [0, Infinity],
  Known: [0, Infinity],
  During: [3 * MINUTE, 8 * MINUTE],
  After: [7 * MINUTE, Infinity],
};

const JUMPS = [
  ['the machine', 7 * DAY, 7 * DAY],
  ['the machine', 5 * MINUTE, 5 * MINUTE],
  ['the machine', -DAY, -DAY],
  ['the broker', DAY, 0],
  ['the broker', -DAY, 0],
  ['the instances', 0, DAY],
] as const;

test.each(['kept', 'changed', 'expired'] as const)(
  'a silence that was made while the clock was days ahead can be %s, and none is deleted',
  async (what) => {
    const settings = { maintenanceIntervalMs: MINUTE, peerTimeoutMs: 500 };
    const world = new SimulatedCluster({ config: CONFIG, heartbeatMs: 5000, settings });
    const { backend } = world.start({ name: 'a' }).service;
    const silence = (id: string | undefined, value: string, forMs: number): void =>
      void backend.setSilence(id, {
        matcherSets: [[{ name: 'alertname', type: '=', value }]],
        endsAtMs: START_MS + forMs,
        createdBy: 'ops',
        comment: value,
        annotations: new Map(),
      });
    const active = (): readonly (readonly [string, number])[] =>
      [...backend.silences()]
        .filter((one) => silenceState(one, backend.now()) === 'active')
        .map(({ comment, endsAtMs }) => [comment, endsAtMs - START_MS] as const)
        .sort();
    await world.run(1000);
    silence(undefined, 'before', DAY);
    await world.run(1000);
    Object.assign(world.wrongMs, { log: 30 * DAY, instances: 30 * DAY });
    await world.run(5 * MINUTE);
    silence(undefined, 'during', 60 * DAY);
    await world.run(1000);
    Object.assign(world.wrongMs, { log: 0, instances: 0 });
    await world.run(MINUTE);
    const { id = '' } = [...backend.silences()].find(({ comment }) => comment === 'during') ?? {};
    if (what === 'changed') silence(id, 'during', 2 * DAY);
    if (what === 'expired') void backend.expireSilence(id);
    await world.run(1000);
    const during = { kept: [['during', 60 * DAY]], changed: [['during', 2 * DAY]], expired: [] }[what];
    expect(active()).toEqual([['before', DAY], ...during]);
  },
);

describe.each([
  ['all', 'running'],
  ['owners', 'running'],
  ['owners', 'replaced'],
] as const)('with the mode %s, and instances that are %s meanwhile', (mode, instances) => {
  test.each(JUMPS)('all is right two minutes after the clock of %s was off by %d and %d ms', async (_, log, local) => {
    const settings = { mode, maintenanceIntervalMs: MINUTE, alertsGcIntervalMs: MINUTE, peerTimeoutMs: 500 };
    const world = new SimulatedCluster({ config: CONFIG, heartbeatMs: 5000, settings });
    let running = ['a', 'b'].map((name) => world.start({ name }));
    await world.run(1000);
    void running[0]?.service.backend.setSilence(undefined, {
      matcherSets: [[{ name: 'alertname', type: '=', value: 'Known' }]],
      endsAtMs: START_MS + 60 * MINUTE,
      createdBy: 'ops',
      comment: 'known',
      annotations: new Map(),
    });
    for (let at = 0; at <= 13 * MINUTE; at += MINUTE / 2) {
      await world.time.runUntil(START_MS + at + 2000);
      const isWrong = at >= WRONG.from && at < WRONG.until;
      Object.assign(world.wrongMs, isWrong ? { log, instances: local } : { log: 0, instances: 0 });
      if (instances === 'replaced' && (at === WRONG.from || at === WRONG.until)) {
        for (const instance of running) instance.kill();
        running = ['a', 'b'].map((name) => world.start({ name: `${name}${at}` }));
      }
      for (const [alertname, [from, until]] of Object.entries(ALERTS)) {
        const endsAtMs = START_MS + (at < until ? at + 4 * MINUTE : until);
        if (at >= from) void running[0]?.post({ labels: { alertname }, startsAtMs: START_MS + from, endsAtMs });
      }
    }
    const told = (name: string): readonly (readonly [minute: number, isFiring: boolean])[] =>
      world.deliveries.flatMap(({ endedMs, notification: { alerts } }) =>
        alerts
          .filter(({ labels }) => labels.get('alertname') === name)
          .map(({ resolved }) => [(endedMs - START_MS) / MINUTE, !resolved] as const),
      );
    const stateAt = (name: string, minute: number): boolean | undefined =>
      told(name).findLast(([at]) => at <= minute)?.[1];
    const later = (name: string): readonly boolean[] =>
      told(name).flatMap(([at, isFiring]) => (at > 6 ? isFiring : []));
    expect([stateAt('Old', 6), stateAt('During', 6), stateAt('After', 7.5)]).toEqual([true, true, true]);
    expect([later('Old'), later('After')]).toEqual([[true], [true, true]]);
    expect([stateAt('During', 9), later('Known')]).toEqual([false, []]);
  });
});
