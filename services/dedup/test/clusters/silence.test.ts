import { afterEach, describe, expect, test } from '@jest/globals';
import { MemoryLeaseStore } from '@tandem/leases/memory';
import { type LogRecord, topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { clusterRecord, isClockTick, isCommand } from '@tandem/records';
import { createMetrics, NO_LOGGER } from '@tandem/runtime/telemetry';
import { SYSTEM_CLOCK } from '@tandem/runtime/time';

import { DEFAULT_ELECTION_SETTINGS } from '../../src/election/settings.ts';
import { createDedup, type DedupService } from '../../src/index.ts';
import { createInstance, recordOf, runToEnd, SETTINGS, T0, TOPICS, waitFor } from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { SimulatedLog, SimulatedStorage } from '../support/simulated-log.ts';

/** Dedup on one partition, in seconds that the test lets pass. Each cluster sends at its own interval. */
class Site {
  second = 0;
  isReceiving = true;
  /** Dedup moves log time on only while its own clock is ahead of that. */
  aheadMs = 0;
  readonly intervals = new Map<string, number>();
  /** The clusters that were silent after some step. Compaction removes that from the log once they send again. */
  readonly seenSilent = new Set<string>();
  readonly #log = new MemoryLog(new MemoryLogStorage(() => T0 + this.second * 1000));
  #service: DedupService | undefined;
  #looks = 0;

  async start(settings = SETTINGS): Promise<void> {
    await this.#log.createTopics(topicSettings({ prefix: '', partitions: 1 }));
    this.#service = createDedup({
      log: this.#log,
      leases: new MemoryLeaseStore(),
      topics: TOPICS,
      settings,
      instance: 'test',
      logger: NO_LOGGER,
      metrics: createMetrics({ version: 'test', processMetrics: false }),
      clock: {
        now: () => SYSTEM_CLOCK.now(),
        schedule: (run, delayMs) => SYSTEM_CLOCK.schedule(delayMs === 500 ? this.#counted(run) : run, delayMs / 500),
      },
      now: () => T0 + this.second * 1000 + this.aheadMs,
      isReceiving: () => Promise.resolve(this.isReceiving),
    });
    await this.#service.start(new AbortController().signal);
  }

  #counted(run: () => void): () => void {
    return () => {
      this.#looks++;
      run();
    };
  }

  async stop(): Promise<void> {
    await this.#service?.stop();
  }

  async passTo(until: number): Promise<void> {
    while (this.second < until) {
      const at = (this.second += 5);
      const due = [...this.intervals].filter(([, every]) => at % every === 0);
      const records = due.map(([cluster]) => recordOf({ at, cluster, replica: 'a', samples: [['x', at]] }));
      await this.#log.append(records.map((record) => ({ ...record, topic: TOPICS.samples, partition: 0 })));
      const { end } = await this.#log.bounds(TOPICS.samples, 0);
      await waitFor(() => (this.#service?.status().partitions[0]?.position ?? -1) >= end, 'dedup to read');
      const looks = this.#looks;
      await waitFor(() => this.#looks >= looks + 3, 'dedup to look');
      for (const { cluster, seconds } of await this.#silences())
        if (seconds !== undefined) this.seenSilent.add(cluster);
    }
  }

  /** Lets a cluster send at each of these seconds, and at no other. */
  async sendAt(cluster: string, seconds: readonly number[]): Promise<void> {
    for (const second of seconds) {
      await this.passTo(second - 5);
      this.intervals.set(cluster, 5);
      await this.passTo(second);
      this.intervals.delete(cluster);
    }
  }

  /** Appends a late scrape behind a hole, which waits for the requests that it may have overtaken. */
  async sendLate(cluster: string, second: number): Promise<void> {
    const record = recordOf({ at: this.second, cluster, replica: 'a', samples: [['x', second]] });
    await this.#log.append([{ ...record, topic: TOPICS.samples, partition: 0 }]);
  }

  /** Returns the silence of each record that `clusters` has. */
  async #silences(): Promise<readonly { readonly cluster: string; readonly seconds: number | undefined }[]> {
    return (await this.read(TOPICS.clusters)).flatMap((record) => {
      const decoded = record.value === null ? undefined : clusterRecord.decode(record);
      const ms = decoded?.ok === true ? decoded.value.unheardMs : null;
      const seconds = ms === null ? undefined : ms / 1000;
      return decoded?.ok === true ? [{ cluster: decoded.value.cluster, seconds }] : [];
    });
  }

  /** Moves the clock in one step, and lets dedup read what it appends then. */
  async leapTo(second: number): Promise<void> {
    this.second = second - 5;
    await this.passTo(second);
    await this.passTo(second + 5);
  }

  async read(topic: string): Promise<readonly LogRecord[]> {
    const { end } = await this.#log.bounds(topic, 0);
    const all: LogRecord[] = [];
    for await (const { records } of this.#log.read({ topic, partition: 0, from: 0, until: end })) all.push(...records);
    return all;
  }

  async silenceOf(cluster: string): Promise<number | undefined> {
    return (await this.#silences()).findLast((each) => each.cluster === cluster)?.seconds;
  }
}

let site: Site;
afterEach(() => site.stop());

describe.each([
  ['alone in its partition', []],
  ['beside another', ['us']],
])('a cluster that is %s', (_, others) => {
  async function stopAt100(): Promise<void> {
    site = new Site();
    for (const cluster of ['eu', ...others]) site.intervals.set(cluster, 5);
    await site.start();
    await site.passTo(100);
    site.intervals.delete('eu');
  }

  test('is silent in the log for as long as it sends nothing, also across a restart', async () => {
    await stopAt100();
    await site.passTo(120);
    expect(await site.silenceOf('eu')).toBeUndefined();
    await site.passTo(160);
    expect(await site.silenceOf('eu')).toBe(60);
    await site.stop();
    await site.start();
    await site.passTo(400);
    expect(await site.silenceOf('eu')).toBeGreaterThan(275);
    expect(await site.silenceOf('eu')).toBeLessThanOrEqual(300);
    site.intervals.set('eu', 5);
    await site.passTo(405);
    expect(await site.silenceOf('eu')).toBeUndefined();
    expect(site.seenSilent).not.toContain('us');
  });

  test.each([
    ['includes the time before a restart that came before the verdict', 125, 160, 60],
    ['leaves out a long outage of Tandem', 400, 460, 60],
  ])('has a silence that %s', async (_what, startsAt, until, expected) => {
    await stopAt100();
    await site.passTo(125);
    await site.stop();
    site.second = startsAt;
    await site.start();
    await site.passTo(until + 10);
    expect(await site.silenceOf('eu')).toBeGreaterThanOrEqual(expected);
    expect(await site.silenceOf('eu')).toBeLessThanOrEqual(expected + 25);
  });

  test.each(['is stopped', 'cannot receive'])('is not silent because Tandem %s', async (outage) => {
    await stopAt100();
    site.intervals.clear();
    if (outage === 'is stopped') {
      await site.stop();
      site.second = 400;
      await site.start();
    } else {
      site.isReceiving = false;
      await site.passTo(400);
      site.isReceiving = true;
    }
    for (const cluster of others) site.intervals.set(cluster, 5);
    await site.passTo(410);
    site.intervals.set('eu', 5);
    await site.passTo(450);
    expect(site.seenSilent).not.toContain('eu');
  });
});

test('no cluster is silent while Tandem cannot receive, although dedup moves log time on for samples that wait', async () => {
  site = new Site();
  site.aheadMs = 1;
  site.intervals.set('eu', 5);
  await site.start();
  await site.passTo(80);
  site.intervals.clear();
  await site.passTo(105);
  await site.sendLate('eu', 89);
  site.isReceiving = false;
  await site.passTo(300);
  expect((await site.read(TOPICS.samples)).filter(isClockTick).length).toBeGreaterThan(2);
  expect(site.seenSilent).not.toContain('eu');
  site.isReceiving = true;
  await site.passTo(360);
  expect(await site.silenceOf('eu')).toBeGreaterThan(50);
});

describe('a new cluster that scrapes once a minute', () => {
  test.each([
    ['one target', [5, 65, 125]],
    ['two targets in quick succession', [5, 10, 65, 70, 125, 130, 185]],
  ])('is not silent between the scrapes of %s', async (_targets, seconds) => {
    site = new Site();
    await site.start();
    await site.sendAt('new', seconds);
    expect(site.seenSilent).not.toContain('new');
  });

  test('is not silent after a restart that follows its first request', async () => {
    site = new Site();
    await site.start();
    await site.sendAt('new', [5]);
    await site.stop();
    await site.start();
    await site.sendAt('new', [65]);
    expect(site.seenSilent).not.toContain('new');
  });

  test('is silent in time for the page if its first request is its last', async () => {
    site = new Site();
    await site.start();
    await site.sendAt('new', [5]);
    await site.passTo(125);
    expect(await site.silenceOf('new')).toBeGreaterThanOrEqual(115);
  });
});

test('a cluster that sends every three minutes is not silent in between, once it has shown that', async () => {
  site = new Site();
  site.intervals.set('slow', 180);
  await site.start();
  await site.passTo(360);
  site.seenSilent.clear();
  await site.passTo(720);
  expect(site.seenSilent).not.toContain('slow');
});

describe('without forget_after, a dead cluster', () => {
  const settings = { ...SETTINGS, elections: DEFAULT_ELECTION_SETTINGS };
  const WEEK = 7 * 86_400;
  const isForgotten = async (): Promise<boolean> =>
    (await site.read(TOPICS.clusters)).some(({ value }) => value === null);

  async function dieAndRestart(): Promise<void> {
    site = new Site();
    await site.start(settings);
    await site.sendAt('eu', [5, 10, 15, 20]);
    await site.passTo(90);
    await site.leapTo(3600);
    await site.stop();
  }

  test('is still silent after weeks and a restart', async () => {
    await dieAndRestart();
    await site.start(settings);
    await site.leapTo(WEEK);
    await site.sendAt('us', [WEEK + 10]);
    expect(await site.silenceOf('eu')).toBeGreaterThan(60);
    expect(await isForgotten()).toBe(false);
  });

  test('is forgotten if it is then called ephemeral', async () => {
    await dieAndRestart();
    await site.start({ ...settings, isEphemeral: () => true });
    await site.passTo(3620);
    await site.leapTo(WEEK);
    expect(await isForgotten()).toBe(true);
  });
});

test('a cluster alone in its partition becomes vacant and is forgotten on time, and also in a replay', async () => {
  const stagesIn = (records: readonly Pick<LogRecord, 'value' | 'headers'>[]): readonly string[] => {
    const stages = records.flatMap((record) => {
      const decoded = record.value === null ? undefined : clusterRecord.decode(record);
      if (decoded === undefined) return ['forgotten'];
      return decoded.ok ? [decoded.value.replica === null ? 'vacant' : 'elected'] : [];
    });
    return [...new Set(stages)];
  };
  site = new Site();
  site.intervals.set('eu', 5);
  await site.start();
  await site.passTo(20);
  site.intervals.clear();
  const reached = [];
  for (const minutes of [29, 32, 24 * 60 - 1, 24 * 60 + 2, 48 * 60]) {
    await site.leapTo(minutes * 60);
    reached.push(stagesIn(await site.read(TOPICS.clusters)).at(-1));
  }
  expect(reached).toEqual(['elected', 'vacant', 'vacant', 'forgotten', 'forgotten']);
  const input = await site.read(TOPICS.samples);
  expect(input.filter(({ headers }) => isCommand(headers))).toHaveLength(2);
  const storage = new SimulatedStorage();
  storage.append(TOPICS.samples, 0, input);
  const log = new SimulatedLog(storage);
  await runToEnd(storage, createInstance({ log, leases: new ScriptedLeases() }), log);
  expect(stagesIn(storage.records(TOPICS.clusters)).at(-1)).toBe('forgotten');
});
