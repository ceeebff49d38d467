import { FORWARDED } from '@tandem/admin/log/embedded';
import { readTargetRegistry } from '@tandem/admin/log/target-registry';
import { type Instance, seriesOf } from '@tandem/admin/status/instances';
import { LogError, physicalTopicName, type TopicId, topicName } from '@tandem/log';
import type { Trouble } from '@tandem/notifier';
import type { Component, Supervisor } from '@tandem/runtime/lifecycle';
import { type Logger, NO_LOGGER } from '@tandem/runtime/telemetry';

import { openKafka } from './drivers.ts';
import type { LogHealth, TopicGrowth } from './health.ts';
import { needsOf, type Readers } from './needs.ts';
import { consumerName } from './space.ts';
import { type TrimmedLog, type TrimResult, trimTopics } from './trim.ts';

interface TrimmerOptions {
  readonly readers: Readers;
  readonly supervisor: Supervisor;
  readonly health: Pick<LogHealth, 'reportGrowth'>;
  readonly logger: Logger;
}

/** The brokers look for segments to remove at the same interval. */
const SCHEDULE = { firstMs: 30_000, intervalMs: 300_000 };
/** Each topic is trimmed by the service that knows its consumers. */
const TRIMMED_BY: Readonly<Record<string, readonly TopicId[]>> = {
  dedup: ['samples'],
  rollup: ['partials'],
  forward: FORWARDED,
};
const ALLOW_TRIMMING =
  'Grant the right Delete on the topic. If the brokers cannot delete records, set stream.keep_backlog: false, and run "tandem topics apply --shorten".';
const END_BACKLOG = 'Bring it back or remove it from the configuration, or enlarge the brokers’ disks.';

/** Keeps deleting delivered samples from Kafka's topics, and says what makes them grow beyond the retention time. */
export class Trimmer implements Component {
  readonly name = 'trimming';
  readonly #options: TrimmerOptions;
  readonly #stopping = new AbortController();
  #growth: TopicGrowth = { overdue: [], untrimmed: [] };

  constructor(options: TrimmerOptions) {
    this.#options = options;
  }

  start(): void {
    const { readers, supervisor } = this.#options;
    const { driver, keep_backlog: keepsBacklog } = readers.initial.stream;
    if (driver !== 'kafka' || !keepsBacklog || !readers.services.some((service) => service in TRIMMED_BY)) return;
    const passOver = (error: unknown): void => {
      // An outage or a wrong login is reported by those who wait for the log.
      if (!(error instanceof LogError) && !this.#stopping.signal.aborted) throw error;
    };
    const task = { name: 'trimming', problem: 'cannot delete delivered samples', signal: this.#stopping.signal };
    void supervisor.repeat(task, SCHEDULE, () => this.#attempt().catch(passOver));
  }

  stop(): void {
    this.#stopping.abort();
  }

  /** Returns the pages of the last pass and of what the instances report, so that rollup can page for forward. */
  troubles(instances: readonly Instance[]): readonly Trouble[] {
    const overdue = seriesOf(instances, 'tandem_log_backlog_overdue').flatMap(({ labels }) => labels['consumer'] ?? []);
    const untrimmed = seriesOf(instances, 'tandem_log_trim_refused').flatMap(({ labels }) => labels['topic'] ?? []);
    return [
      ...Array.from(new Set([...this.#growth.overdue, ...overdue]), backlogTrouble),
      ...Array.from(new Set([...this.#growth.untrimmed, ...untrimmed]), refusalTrouble),
    ];
  }

  /** Trims the topics of this process' services once. @throws {LogError} */
  async trim(log: TrimmedLog, nowMs: number): Promise<void> {
    const { readers } = this.#options;
    const { samples_retention_time: retentionMs, kafka } = readers.initial.stream;
    const prefix = kafka.topic_prefix;
    const versions = Array.from({ length: readers.layoutVersion + 1 }, (_, version) => version);
    const topics = (await this.#ownTopics(log)).flatMap((id) =>
      versions.map((version) => physicalTopicName(topicName(prefix, id), version)),
    );
    const { signal } = this.#stopping;
    try {
      this.#report(await trimTopics({ log, prefix, topics, needs: needsOf(readers), retentionMs, nowMs, signal }));
    } catch (error) {
      if (!(error instanceof LogError && error.reason === 'misconfigured')) throw error;
      // Without the right to look at the groups, nothing is known to be delivered.
      const refusals = new Map(topics.map((topic) => [topic, error.message]));
      this.#report({ overdue: [], hasDropped: false, refusals });
    }
  }

  async #attempt(): Promise<void> {
    const { signal } = this.#stopping;
    // A refusal on the process' own client would make it unready, although its samples flow.
    const log = await openKafka(this.#options.readers.initial, NO_LOGGER);
    const close = (): void => void log.close();
    signal.addEventListener('abort', close);
    try {
      if (!signal.aborted) await this.trim(log, Date.now());
    } finally {
      signal.removeEventListener('abort', close);
      await log.close();
    }
  }

  /** An installation without stores may have no forward, so rollup takes the topics that it alone reads. */
  async #ownTopics(log: TrimmedLog): Promise<readonly TopicId[]> {
    const { services, current } = this.#options.readers;
    const own = services.flatMap((service) => TRIMMED_BY[service] ?? []);
    const { forward, stream } = current();
    if (!services.includes('rollup') || services.includes('forward') || forward.targets.length > 0) return own;
    const registry = await readTargetRegistry(log, stream.kafka.topic_prefix);
    return registry.every(({ isRemoved }) => isRemoved) ? [...own, 'deduped', 'rollups'] : own;
  }

  #report({ overdue, hasDropped, refusals }: TrimResult): void {
    const { readers, health, logger } = this.#options;
    const consumers = overdue.map((group) => consumerName(group, readers.initial.stream.kafka.topic_prefix));
    for (const cause of new Set(refusals.values()))
      logger.error({ cause, remedy: ALLOW_TRIMMING }, 'delivered samples pile up in Kafka');
    if (hasDropped) {
      const fields = { behind: consumers.join(','), remedy: END_BACKLOG };
      logger.error(fields, 'a broker is short of space, so the oldest undelivered records were removed');
    }
    // The later stages of rollup hold their positions back on purpose, and a replay is old from its start.
    const paged = consumers.filter((consumer) => /^(?:dedup$|rollup$|forward to )/u.test(consumer));
    this.#growth = { overdue: paged, untrimmed: [...refusals.keys()] };
    health.reportGrowth(this.#growth);
  }
}

function backlogTrouble(consumer: string): Trouble {
  return {
    labels: { alertname: 'TandemLogFilling', severity: 'critical', consumer },
    annotations: {
      summary: `The backlog of ${consumer} is older than the retention time, so Tandem’s topics in Kafka keep growing.`,
      description: `When a broker is short of space, its oldest samples are lost. ${END_BACKLOG}`,
    },
  };
}

function refusalTrouble(topic: string): Trouble {
  return {
    labels: { alertname: 'TandemLogNotTrimmed', severity: 'critical', topic },
    annotations: {
      summary: `Tandem may not delete delivered samples from ${topic}, so they fill the brokers’ disks.`,
      description: ALLOW_TRIMMING,
    },
  };
}
