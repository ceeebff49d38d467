// Runs the notifier by the clock of a test, and keeps what it sends.
import type { Log, ReadRequest, RecordBatch } from '@tandem/log';
import { type Destination, Notifier } from '@tandem/notifier';
import type { ActiveRules, RollupSettings } from '@tandem/rollup';
import { type Metrics, NO_LOGGER } from '@tandem/runtime/telemetry';
import { SYSTEM_CLOCK } from '@tandem/runtime/time';
import { until } from '@tandem/testing';

import { notifierSettings } from '../../../../src/process/pipeline/notifier.ts';
import type { TandemConfig } from '../../../../src/setup/config/schema.ts';
import { START_MS } from './senders.ts';
import { replacing } from './test-clock.ts';

/** An alert as it was sent. Times are seconds since the test began. */
export interface Post {
  readonly at: number;
  readonly name: string;
  readonly cluster: string | undefined;
  readonly prometheus?: string | undefined;
  readonly isFiring: boolean;
  readonly since: number;
  readonly missing: string | undefined;
}

interface Services {
  readonly log: Log;
  readonly config: TandemConfig;
  readonly rules: ActiveRules;
  readonly metrics: Metrics;
  readonly now: () => number;
}

const secondsOf = (timeMs: number): number => (timeMs - START_MS) / 1000;

export class Pager {
  readonly posts: Post[] = [];
  /** The offset up to which each partition's follower has dealt with the records. */
  readonly #readTo = new Map<string, number>();
  #rounds = 0;

  /** The posts that change an alert's state, which are what people get to see. */
  get pages(): readonly Post[] {
    const firing = new Set<string>();
    return this.posts.filter(({ name, cluster, isFiring }) => {
      const key = `${name} ${cluster}`;
      return isFiring ? !firing.has(key) && Boolean(firing.add(key)) : firing.delete(key);
    });
  }

  watch(log: Log): Log {
    const readTo = this.#readTo;
    readTo.clear();
    return replacing(log, {
      async *read(request: ReadRequest): AsyncGenerator<RecordBatch> {
        const key = request.until === undefined ? `${request.topic} ${request.partition}` : '';
        readTo.set(key, request.from);
        for await (const batch of log.read(request)) {
          yield batch;
          readTo.set(key, batch.nextOffset);
        }
      },
    });
  }

  start({ log, config, rules, metrics, now }: Services): Notifier {
    const settings = notifierSettings({ config, defaultAddress: { host: 'tandem', port: 9460 } });
    const prefix = config.stream.kafka.topic_prefix;
    const post: Destination['post'] = (alerts) => {
      for (const { labels, annotations, startsAtMs, endsAtMs } of alerts) {
        const [name = '', cluster, missing] = ['alertname', 'cluster', 'missing_clusters'].map(
          (wanted) => [...labels, ...annotations].find((label) => label.name === wanted)?.value,
        );
        this.posts.push({
          at: secondsOf(now()),
          name,
          cluster,
          prometheus: labels.find((label) => label.name === 'prometheus')?.value,
          isFiring: endsAtMs > now(),
          since: secondsOf(startsAtMs),
          missing,
        });
      }
      return Promise.resolve(undefined);
    };
    // Each round asks the destination for its settings.
    const count = (): unknown => this.#rounds++;
    const own = { alert_relabel_configs: [], survive_outages: false };
    const destination = {
      name: 'test',
      post,
      get config() {
        return (count(), own);
      },
    };
    const notifier = new Notifier({
      log,
      rules,
      metrics,
      logger: NO_LOGGER,
      userAgent: 'test',
      environment: {},
      settings: () => settings,
      group: `${prefix}rollup-notifier`,
      clock: { now, schedule: (run) => SYSTEM_CLOCK.schedule(run, 1) },
      topics: { clusters: `${prefix}clusters`, rollups: `${prefix}rollups` },
      ownService: { name: 'test', find: () => Promise.resolve([destination]) },
    });
    notifier.start();
    return notifier;
  }

  /** Waits until the merge stage and the notifier have dealt with all that the sources have written. */
  async untilSent(log: Log, { partials, rollups }: RollupSettings['topics']): Promise<void> {
    for (const topic of [partials, rollups]) {
      for (let partition = 0; partition < (await log.partitions(topic)); partition++) {
        const { end } = await log.bounds(topic, partition);
        await until(() => (this.#readTo.get(`${topic} ${partition}`) ?? -1) >= end, { what: topic, intervalMs: 1 });
      }
    }
    for (let round = 0; round < 2; round++) {
      const before = this.#rounds;
      await until(() => this.#rounds > before, { what: 'a round of the notifier', intervalMs: 1 });
    }
  }
}
