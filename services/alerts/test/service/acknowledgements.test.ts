import { describe, expect, it } from '@jest/globals';
import { acknowledgementSilence, silenceState } from '@tandem/alertmanager';

import { type Process, SimulatedCluster, START_MS, type WorldOptions } from './simulated-cluster.ts';

const CONFIG = `
route: { receiver: team, group_by: [alertname], group_wait: 4s, group_interval: 2s, repeat_interval: 20s }
receivers: [{ name: team }]
`;
const at = (seconds: number): number => START_MS + seconds * 1000;

/** All times are seconds since the start. */
class Story {
  readonly world: SimulatedCluster;
  readonly instances: Process[];

  constructor(names: readonly string[], settings: WorldOptions['settings'] = {}) {
    this.world = new SimulatedCluster({
      config: CONFIG,
      heartbeatMs: 2000,
      settings: { peerTimeoutMs: 500, maintenanceIntervalMs: 10_000, ...settings },
    });
    this.instances = names.map((name) => this.world.start({ name }));
  }

  async post(time: number, pod: string, start: number, end = 900, more = {}): Promise<void> {
    await this.world.time.runUntil(at(time));
    const labels = { alertname: 'Full', pod, ...more };
    void this.instances[0]?.post({ labels, startsAtMs: at(start), endsAtMs: at(end) });
  }

  async endAndBegin(time: number, pod: string, start: number): Promise<void> {
    await this.world.time.runUntil(at(time));
    const labels = { alertname: 'Full', pod };
    void this.instances[0]?.post(
      { labels, startsAtMs: at(start), endsAtMs: at(time - 0.2) },
      { labels, startsAtMs: at(time - 0.1), endsAtMs: at(900) },
    );
  }

  /** Takes all alerts, on another instance than that which got them. */
  async acknowledge(time: number, end = 900): Promise<void> {
    await this.world.time.runUntil(at(time));
    const backend = this.instances.at(-1)?.service.backend;
    for (const alert of backend?.alerts() ?? []) {
      void backend?.setSilence(undefined, acknowledgementSilence(alert, { by: 'Ann', comment: '', endsAtMs: at(end) }));
    }
  }

  async restart(time: number): Promise<void> {
    await this.world.time.runUntil(at(time));
    const dead = this.instances.splice(0);
    for (const instance of dead) instance.kill();
    this.instances.push(...dead.map(({ name }) => this.world.start({ name })));
  }

  async told(time: number): Promise<readonly string[]> {
    await this.world.time.runUntil(at(time));
    return this.world.deliveries.map(({ notification: { alerts } }) =>
      alerts.map(({ labels, resolved }) => `${labels.get('pod')} ${resolved ? 'resolved' : 'firing'}`).join(', '),
    );
  }

  get states(): readonly string[] {
    const silences = this.instances[0]?.service.backend.silences() ?? [];
    return Array.from(silences, (silence) => silenceState(silence, this.world.time.nowMs));
  }
}

describe.each([
  [['a'], 'all'],
  [['a', 'b'], 'all'],
  [['a', 'b'], 'owners'],
] as const)('an acknowledgement among %j in the mode %s', (names, mode) => {
  const taken = async (end?: number): Promise<Story> => {
    const story = new Story(names, { mode });
    await story.post(1, 'db', 1);
    await story.acknowledge(10, end);
    return story;
  };

  it('stops the reminders through a restart, lets the resolution out, and lets a recurrence page', async () => {
    const story = await taken();
    await story.restart(70);
    expect(await story.told(100)).toEqual(['db firing']);
    await story.post(100, 'db', 1, 100);
    expect(await story.told(110)).toEqual(['db firing', 'db resolved']);
    expect(story.states).toEqual(['expired']);
    await story.post(110, 'db', 1);
    expect(await story.told(120)).toEqual(['db firing', 'db resolved', 'db firing']);
  });

  it('ends with an alert that expires', async () => {
    const story = new Story(names, { mode });
    await story.post(3, 'db', 3, 60);
    await story.acknowledge(10);
    expect(await story.told(70)).toEqual(['db firing', 'db resolved']);
    expect(story.states).toEqual(['expired']);
  });

  it('lets a new alert page, whose end does not resolve the group', async () => {
    const story = await taken();
    await story.post(15, 'web', 15);
    await story.post(25, 'web', 15, 25);
    expect(await story.told(90)).toEqual(['db firing', 'db firing, web firing', 'db firing, web resolved']);
  });

  it('does not cover an alert that has one more label', async () => {
    const story = await taken();
    await story.post(15, 'db', 15, 900, { disk: 'b' });
    expect(await story.told(20)).toEqual(['db firing', 'db firing, db firing']);
  });

  it('ends at its time', async () => {
    const story = await taken(60);
    expect(await story.told(59)).toEqual(['db firing']);
    expect(await story.told(65)).toEqual(['db firing', 'db firing']);
  });

  it('ends if the alert begins anew between two ticks, which pages once', async () => {
    const story = await taken();
    await story.post(13.2, 'db', 1, 13.2);
    await story.post(13.3, 'db', 13.3);
    expect(await story.told(23)).toEqual(['db firing', 'db firing']);
    expect(story.states).toEqual(['expired']);
  });

  it('ends if one request has the end and a new start', async () => {
    const story = await taken();
    await story.endAndBegin(13.2, 'db', 1);
    expect(await story.told(30)).toEqual(['db firing', 'db firing']);
    expect(story.states).toEqual(['expired']);
  });

  it('ends with an alert whose start lay ahead', async () => {
    const story = new Story(names, { mode });
    await story.post(1, 'db', 900, 900);
    await story.acknowledge(10);
    await story.post(20, 'db', 20, 20);
    await story.post(30, 'db', 300, 300);
    expect(await story.told(40)).toEqual(['db firing', 'db resolved', 'db firing']);
  });

  it('holds while a script repeats an alert with only an end, which is then its start too', async () => {
    const story = new Story(names, { mode });
    await story.post(1, 'db', 61, 61);
    await story.acknowledge(10);
    for (const time of [20, 40]) await story.post(time, 'db', time + 60, time + 60);
    expect(await story.told(110)).toEqual(['db firing', 'db resolved']);
    expect(story.states).toEqual(['expired']);
  });

  it('keeps a receiver that has not been told out of it', async () => {
    const story = new Story(names, { mode });
    await story.post(1, 'db', 1);
    await story.acknowledge(3);
    await story.post(30, 'db', 1, 30);
    expect(await story.told(40)).toEqual([]);
  });
});

it('an acknowledgement outlasts an expiry that Tandem slept through', async () => {
  const story = new Story(['a']);
  await story.post(1, 'db', 1, 40);
  await story.acknowledge(10);
  await story.told(12);
  story.instances.pop()?.kill();
  await story.told(60);
  story.instances.push(story.world.start({ name: 'a' }));
  await story.post(70, 'db', 1);
  expect(await story.told(100)).toEqual(['db firing']);
  expect(story.states).toEqual(['active']);
});

it('an acknowledged alert pages at the next tick if one request has its end and a new start', async () => {
  const story = new Story(['a']);
  await story.post(1, 'db', 1);
  await story.acknowledge(10);
  await story.endAndBegin(13.2, 'db', 1);
  expect(await story.told(18)).toEqual(['db firing', 'db firing']);
});

describe('an acknowledged alert of a pair', () => {
  type Marks = (replica: string) => { readonly labels?: Record<string, string>; readonly generatorUrl?: string };
  const byLabel: Marks = (replica) => ({ labels: { replica } });
  const byLink: Marks = (replica) => ({ generatorUrl: `http://${replica}:9090/graph?g0.expr=up` });
  const alike: Marks = () => ({});

  /** Both replicas post every 6 s until `to`, and repeat their end once it has passed. */
  function pair(marks: Marks, ends: Readonly<Record<string, number>>, to = 100): Story {
    const story = new Story(['a'], { dropLabels: new Set(['replica']) });
    for (const [index, [replica, end]] of Object.entries(ends).entries()) {
      const { labels, generatorUrl = '' } = marks(replica);
      const alert = { labels: { alertname: 'Full', pod: 'db', ...labels }, generatorUrl, startsAtMs: at(index) };
      for (let time = 1 + 3 * index; time < to; time += 6) {
        const endsAtMs = at(time < end ? time + 24 : end);
        story.world.time.after(time * 1000, () => void story.instances[0]?.post({ ...alert, endsAtMs }));
      }
    }
    return story;
  }

  it.each([
    ['label', byLabel],
    ['link', byLink],
  ])('fires until both replicas have ended it, if their %s tells them apart', async (_name, marks) => {
    const story = pair(marks, { one: 20, two: 70 });
    await story.acknowledge(10);
    expect(await story.told(69)).toEqual(['db firing']);
    expect(story.states).toEqual(['active']);
    expect(await story.told(74)).toEqual(['db firing', 'db resolved']);
    expect(story.states).toEqual(['expired']);
  });

  it.each([byLabel, byLink, alike])('is not ended by an end that one replica only repeats (%#)', async (marks) => {
    const story = pair(marks, { one: 20, two: 70 });
    await story.acknowledge(29);
    const told = await story.told(30);
    expect(await story.told(69)).toEqual(told);
    expect(story.states).toEqual(['active']);
    await story.told(74);
    expect(story.states).toEqual(['expired']);
  });

  it('ends with the last post of a replica that dies', async () => {
    const story = pair(byLink, { one: 20, two: 900 }, 30);
    await story.acknowledge(10);
    expect(await story.told(60)).toEqual(['db firing', 'db resolved']);
    expect(story.states).toEqual(['expired']);
  });

  it('ends at once if it would otherwise fire for hours', async () => {
    const story = new Story(['a']);
    const alert = { labels: { alertname: 'Full', pod: 'db' }, startsAtMs: at(0) };
    void story.instances[0]?.post({ ...alert, generatorUrl: 'http://one/', endsAtMs: at(7200) });
    await story.acknowledge(10);
    await story.told(20);
    void story.instances[0]?.post({ ...alert, generatorUrl: 'http://two/', endsAtMs: at(20) });
    expect(await story.told(24)).toEqual(['db firing', 'db resolved']);
  });
});
