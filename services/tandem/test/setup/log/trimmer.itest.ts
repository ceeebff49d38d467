import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { type Claim, type Membership, topicSettings } from '@tandem/log';
import { KafkaLog } from '@tandem/log/kafka';
import { Supervisor } from '@tandem/runtime/lifecycle';
import { createMetrics, NO_LOGGER } from '@tandem/runtime/telemetry';
import { whenAborted } from '@tandem/runtime/time';
import { acquireKafka, kafka, type Kafka, uniquePrefix, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';
import { topicOptions } from '@tandem/topics/setup';

import { configFromText } from '../../../src/setup/config/load.ts';
import type { TandemConfig } from '../../../src/setup/config/schema.ts';
import { Trimmer } from '../../../src/setup/log/trimmer.ts';

const describeWith = await requires(kafka);

const HOUR_MS = 3_600_000;
/** A topic has a record from each of these hours. With a retention of six, the first 14 have expired. */
const HOURS = 20;
const EXPIRED = 14;

describeWith('trimming the topics on Kafka', () => {
  let broker: Kafka;
  const opened: KafkaLog[] = [];

  beforeAll(async () => {
    broker = await acquireKafka();
  });
  afterAll(async () => {
    await Promise.all(opened.map((log) => log.close()));
    await broker.stop();
  });

  function open(): KafkaLog {
    const log = new KafkaLog({ brokers: broker.brokers, clientId: 'test', timeoutMs: 60_000, failReads: true });
    opened.push(log);
    return log;
  }

  /** An installation with one store, whose topics all have those records. */
  class Site {
    readonly prefix = uniquePrefix('trim');
    readonly log = open();
    readonly config: TandemConfig = configFromText(
      JSON.stringify({
        stream: { driver: 'kafka', partitions: 1, kafka: { brokers: broker.brokers, topic_prefix: this.prefix } },
        forward: { targets: [{ name: 'store', url: 'http://127.0.0.1:1/write' }] },
      }),
    );
    untrimmed: readonly string[] = [];

    async fill(...names: readonly string[]): Promise<this> {
      const all = topicSettings(topicOptions(this.config));
      const like = (name: string) => all.filter((topic) => topic.name === this.prefix + name.replace(/\.v\d$/u, ''));
      const topics = [...names, 'layout'].flatMap((name) =>
        like(name).map((topic) => ({ ...topic, name: this.prefix + name, isBeingFilled: true })),
      );
      await this.log.createTopics(topics);
      for (const name of names) {
        for (let age = HOURS - 0.5; age > 0; age--) {
          const appendedMs = Math.round(Date.now() - age * HOUR_MS);
          await this.log.append([
            { topic: this.prefix + name, partition: 0, key: null, value: Buffer.of(1), appendedMs },
          ]);
        }
      }
      return this;
    }

    /** Commits a position, and stays in the group. */
    async consume(group: string, name: string, position: number): Promise<Membership> {
      const committed = Promise.withResolvers<unknown>();
      const onClaim = async (claim: Claim): Promise<void> => {
        await claim.commit(position).then(committed.resolve, committed.reject);
        await whenAborted(claim.signal);
      };
      const member = await this.log.join({ group: this.prefix + group, topics: [this.prefix + name], onClaim });
      await committed.promise;
      return member;
    }

    /** Makes one pass, and returns the labels of the pages. */
    async trim(
      services: readonly string[],
      { log = this.log, layoutVersion = 0, aheadMs = 0 } = {},
    ): Promise<readonly object[]> {
      const metrics = createMetrics({ version: '1', processMetrics: false });
      const trimmer = new Trimmer({
        readers: { services, initial: this.config, current: () => this.config, layoutVersion },
        supervisor: new Supervisor({ logger: NO_LOGGER, metrics }),
        health: { reportGrowth: ({ untrimmed }) => void (this.untrimmed = untrimmed) },
        logger: NO_LOGGER,
      });
      await trimmer.trim(log, Date.now() + aheadMs);
      return trimmer.troubles([]).map(({ labels }) => labels);
    }

    async startOf(name: string): Promise<number> {
      return (await this.log.bounds(this.prefix + name, 0)).start;
    }
  }

  const FILLING = { alertname: 'TandemLogFilling', severity: 'critical', consumer: 'forward to store' };

  test('a stopped store keeps its backlog and pages, and delivered samples stay for the retention time', async () => {
    const site = await new Site().fill('samples', 'deduped');
    expect(await site.trim(['forward'])).toEqual([FILLING]);
    expect(await site.startOf('deduped')).toBe(0);

    await (await site.consume('forward.store', 'deduped', 5)).leave();
    await (await site.consume('dedup', 'samples', HOURS)).leave();
    expect(await site.trim(['forward'])).toEqual([FILLING]);
    expect([await site.startOf('samples'), await site.startOf('deduped')]).toEqual([0, 5]);

    await (await site.consume('forward.store', 'deduped', HOURS - 1)).leave();
    expect(await site.trim(['dedup', 'forward'])).toEqual([]);
    expect([await site.startOf('samples'), await site.startOf('deduped')]).toEqual([EXPIRED, EXPIRED]);
  });

  test('a store that is not configured here holds the topic only while it runs', async () => {
    const site = await new Site().fill('deduped');
    await site.consume('forward.store', 'deduped', HOURS);
    const other = await site.consume('forward.other', 'deduped', 3);
    await site.trim(['forward']);
    expect(await site.startOf('deduped')).toBe(3);
    await other.leave();
    expect(await site.trim(['forward'])).toEqual([]);
    expect(await site.startOf('deduped')).toBe(EXPIRED);
  });

  test('a clock that is ahead does not take the history that a restart reads', async () => {
    const site = await new Site().fill('samples');
    await site.consume('dedup', 'samples', HOURS);
    await site.trim(['dedup'], { aheadMs: 24 * HOUR_MS });
    expect(await site.startOf('samples')).toBe(HOURS - 1);
  });

  test('the topic of an earlier layout waits for nobody', async () => {
    const site = await new Site().fill('deduped', 'deduped.v1');
    await site.trim(['forward'], { layoutVersion: 1 });
    expect([await site.startOf('deduped'), await site.startOf('deduped.v1')]).toEqual([EXPIRED, 0]);
  });

  test('a broker that is short of space takes a backlog from its oldest end, down to the retention time', async () => {
    const site = await new Site().fill('deduped');
    const log = open();
    const [disk] = await log.disks([{ topic: `${site.prefix}deduped`, partition: 0 }]);
    expect(disk?.usedBytes).toBeGreaterThan(HOURS);
    expect(disk?.freeBytes).toBeGreaterThan(1e6);
    log.disks = () => Promise.resolve([{ usedBytes: 81, freeBytes: 19 }]);
    await site.trim(['forward'], { log });
    expect(await site.startOf('deduped')).toBe(1);
    for (let pass = 0; pass < HOURS; pass++) await site.trim(['forward'], { log });
    expect(await site.startOf('deduped')).toBe(EXPIRED);
  });

  test('a refusal pages, even while there is nothing to delete', async () => {
    const site = await new Site().fill('samples');
    const topic = `${site.prefix}samples`;
    await site.consume('dedup', 'samples', HOURS);
    await site.trim(['dedup']);
    // The brokers delete no records from a compacted topic.
    await site.log.alterTopic(topic, 'cleanup.policy', 'compact');
    const page = await until(async () => (await site.trim(['dedup'])).at(0), { what: 'a page' });
    expect(page).toEqual({ alertname: 'TandemLogNotTrimmed', severity: 'critical', topic });
    expect(site.untrimmed).toEqual([topic]);
  });
});
