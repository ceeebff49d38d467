import { setTimeout as delay } from 'node:timers/promises';

import { sweepCommand } from '@tandem/dedup';
import {
  LayoutMap,
  type Log,
  LogError,
  type LogLayout,
  physicalTopicName,
  type RepartitionedLog,
  type RepartitionedTopic,
  repartitionedTopicsByName,
  requireLayout,
  topicName,
  type TopicSettings,
  topicSettings,
} from '@tandem/log';

import type { LogKeys, TopicsConfig } from '../config.ts';
import { withActiveLayout, withLayout } from '../setup/active-layout.ts';
import { topicOptions } from '../setup/topic-options.ts';

export interface LayoutOptions {
  /** The raw driver, without a layout applied. */
  readonly log: Log;
  readonly config: TopicsConfig;
  /** Takes the place of the stored layout, which a migration has yet to write. */
  readonly layout?: LogLayout;
  /** Receives progress messages. */
  readonly report: (text: string) => void;
  /** Aborts the change. */
  readonly signal: AbortSignal;
  /** Also aborts the attempt to resume ingestion, which is otherwise retried indefinitely. */
  readonly abandoned?: AbortSignal;
  /**
   * The time without writes after which the log counts as idle. The default is 3 s, or Kafka's longer request timeout.
   */
  readonly quietMs?: number;
  /** How far back rollup needs the output of a cluster that moves to other shards. */
  readonly unsealedMs?: number;
}

/** Reads the active layout. @throws {LogError} `unknown-topic` if the topics do not exist */
export async function currentLayout(log: Log, { stream }: Pick<LogKeys, 'stream'>): Promise<LogLayout> {
  const prefix = stream.kafka.topic_prefix;
  const layout = await requireLayout(log, prefix);
  if (layout === undefined) throw new LogError('unknown-topic', `there is no topic "${topicName(prefix, 'samples')}"`);
  return layout;
}

/** Returns the log in the active layout. */
export function viewOf({ log, config, layout }: Pick<LayoutOptions, 'log' | 'config' | 'layout'>): RepartitionedLog {
  return layout === undefined ? withActiveLayout(log, config) : withLayout(log, config, layout);
}

/** Returns the settings of a layout's physical topics. */
export function physicalTopics(config: TopicsConfig, layout: LogLayout): readonly TopicSettings[] {
  const names = repartitionedTopicsByName(config.stream.kafka.topic_prefix);
  const map = new LayoutMap(layout, config.stream.kafka.topic_prefix);
  return topicSettings(topicOptions(config))
    .filter(({ name }) => names.has(name))
    .map((topic) => map.settings(topic));
}

export function physicalName(config: TopicsConfig, { version }: LogLayout, id: RepartitionedTopic): string {
  return physicalTopicName(topicName(config.stream.kafka.topic_prefix, id), version);
}

/** Blocks or allows appends to the `samples` topic. */
export async function sealSamples(
  { log, config, layout: given }: Pick<LayoutOptions, 'log' | 'config' | 'layout'>,
  isSealed: boolean,
): Promise<void> {
  const layout = given ?? (await currentLayout(log, config));
  await log.seal(
    physicalTopics(config, layout).filter(({ name }) => name === physicalName(config, layout, 'samples')),
    isSealed,
    sweepCommand(Date.now()),
  );
}

const RETRY_MS = 500;

/** @throws {LogError} if the error is not retryable */
export async function retryWhileUnavailable<T>(
  signal: AbortSignal,
  work: () => Promise<T>,
  onUnavailable: (error: LogError) => void = () => undefined,
): Promise<T> {
  for (;;) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof LogError) || !error.retryable) throw error;
      onUnavailable(error);
      await delay(RETRY_MS, undefined, { signal });
    }
  }
}
