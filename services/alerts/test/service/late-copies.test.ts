import { describe, expect, it } from '@jest/globals';
import { MemoryLog } from '@tandem/log/memory';

import { publishAlerts } from '../../src/index.ts';
import { type Process, SimulatedCluster, START_MS } from './simulated-cluster.ts';

const CONFIG = `
route: { receiver: team, group_by: [alertname], group_wait: 0s, group_interval: 2s, repeat_interval: 1h }
receivers: [{ name: team }]
`;
const ONCE = ['db firing', 'db resolved'];
const TWICE = [...ONCE, 'db firing'];

/** All times are seconds since the start. */
class Story {
  readonly world = new SimulatedCluster({
    config: CONFIG,
    heartbeatMs: 20_000,
    settings: { alertsGcIntervalMs: 20_000, peerTimeoutMs: 500 },
  });
  readonly instances: Process[];

  constructor(names: readonly string[] = ['a']) {
    this.instances = names.map((name) => this.world.start({ name }));
  }

  until(at: number): Promise<void> {
    return this.world.time.runUntil(START_MS + at * 1000);
  }

  /** Posts to the instances in turn. */
  async post(at: number, start?: number, end?: number, pod = 'db'): Promise<void> {
    await this.until(at);
    this.instances.push(...this.instances.splice(0, 1));
    void this.instances[0]?.post({ labels: { alertname: 'Full', pod }, ...timesOf(start, end) });
  }

  async publish(at: number, start: number, end: number): Promise<void> {
    await this.until(at);
    const labels = new Map(Object.entries({ alertname: 'Full', pod: 'db' }));
    await publishAlerts([{ labels, annotations: new Map(), generatorUrl: '', ...timesOf(start, end) }], {
      log: new MemoryLog(this.world.storage),
      topic: 'alerts',
      cluster: 'main',
      source: 'rollup',
      settings: { resolveTimeoutMs: 0, mode: 'default', dropLabels: new Set() },
      nowMs: this.world.time.nowMs,
    });
  }

  /** An episode from 10 s to 50 s. */
  async episode(): Promise<this> {
    await this.post(10, 10, 250);
    await this.post(50, 10, 50);
    return this;
  }

  /** Returns each notification up to a time. */
  async told(at: number): Promise<readonly string[]> {
    await this.until(at);
    return this.world.deliveries.map(({ notification: { alerts } }) =>
      alerts.map(({ labels, resolved }) => `${labels.get('pod')} ${resolved ? 'resolved' : 'firing'}`).join(', '),
    );
  }
}

function timesOf(start?: number, end?: number): Record<`${string}AtMs`, number> {
  return {
    ...(start !== undefined && { startsAtMs: START_MS + start * 1000 }),
    ...(end !== undefined && { endsAtMs: START_MS + end * 1000 }),
  };
}

describe('a late copy of an episode that was resolved', () => {
  it.each([
    ['post', ['a']],
    ['post', ['a', 'b']],
    ['publish', ['a']],
    ['publish', ['a', 'b']],
  ] as const)('pages nobody and is counted, by %s to %j', async (way, names) => {
    const story = await new Story(names).episode();
    await story[way](120, 15, 360);
    await story[way](160, 15, 55);
    expect(await story.told(170)).toEqual(ONCE);
    const texts = await Promise.all(story.instances.map(({ metrics }) => metrics.render()));
    expect(texts.join('')).toContain('tandem_alerts_dropped_alerts_total{reason="late-copy"} 1');
  });

  it('pages nobody after a restart, whether it came before, during or after it', async () => {
    const story = await new Story().episode();
    await story.publish(70, 15, 310);
    await story.until(80);
    story.instances[0]?.kill();
    story.instances[0] = story.world.start({ name: 'a' });
    await story.post(80, 15, 320);
    await story.publish(100, 15, 340);
    expect(await story.told(110)).toEqual(ONCE);
  });

  it('does not end the next episode', async () => {
    const story = await new Story().episode();
    await story.post(70, 70, 310);
    await story.publish(80, 15, 320);
    await story.publish(100, 15, 55);
    await story.post(110, 10, 50);
    expect(await story.told(120)).toEqual(TWICE);
  });

  it('is not reported as resolved again while its group goes on', async () => {
    const story = new Story();
    await story.post(5, 5, 900, 'web');
    await story.episode();
    await story.post(60, 60, 900, 'x');
    await story.post(70, 13, 53);
    expect((await story.told(80)).filter((text) => text.includes('db resolved'))).toHaveLength(1);
  });
});

describe('an alert pages again', () => {
  it.each([
    ['for a new episode', 60, 300],
    ['for a client that posts no times', undefined, undefined],
  ])('%s', async (_, start, end) => {
    const story = await new Story().episode();
    await story.post(60, start, end);
    expect(await story.told(70)).toEqual(TWICE);
  });

  it.each([
    ['by the timeout', undefined],
    ['at the end that was posted', 250],
  ])('with the same start after it expired %s', async (_, end) => {
    const story = new Story();
    await story.post(10, 10, end);
    await story.post(320, 10, 600);
    expect(await story.told(330)).toEqual(TWICE);
  });

  it('once, if one replica still fires five minutes after the other resolved it', async () => {
    const story = await new Story(['a', 'b']).episode();
    for (let at = 60; at <= 480; at += 60) {
      await story.post(at, 10, at + 240);
      await story.post(at + 30, 10, 50);
    }
    expect(await story.told(520)).toEqual(TWICE);
    expect(story.world.deliveries[2]?.beganMs).toBeGreaterThan(START_MS + 350_000);
    await story.post(530, 10, 530);
    expect(await story.told(540)).toEqual([...ONCE, ...ONCE]);
  });
});
