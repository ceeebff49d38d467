import { dedupSection } from '@tandem/dedup/config';
import { type Log, topicName, topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { rollupSection } from '@tandem/rollup/config';
import { section } from '@tandem/runtime/config';

import type { TopicsConfig } from '../../src/config.ts';
import { withActiveLayout } from '../../src/setup/active-layout.ts';

export const PREFIX = 'tandem.';

export const topic = (id: Parameters<typeof topicName>[1]): string => topicName(PREFIX, id);

const sections = section({ dedup: dedupSection, rollup: rollupSection });

/** A configuration with two partitions and without targets. The clusters in `shards` are spread. */
export function configOf(shards: Readonly<Record<string, number>> = {}): TopicsConfig {
  return {
    ...sections.parse({}),
    storage: { path: 'data' },
    stream: {
      driver: 'embedded',
      partitions: 2,
      spread: Object.entries(shards).map(([cluster, count]) => ({
        tenant: 'anonymous',
        cluster,
        shards: count,
        by: 'target',
      })),
      samples_retention_time: 6 * 3_600_000,
      kafka: { topic_prefix: PREFIX, request_timeout: 10_000 },
    },
    ingest: { max_decoded_size: 64 * 1_048_576 },
    forward: { targets: [] },
  };
}

/** A configuration with one target. */
export const CONFIG: TopicsConfig = {
  ...configOf(),
  forward: { targets: [{ name: 'store', aggregate: [], aggregate_interval: 30_000 }] },
};

/** Creates a log, by default with two partitions and no spread clusters, and returns its driver. */
export async function newLog(partitions = 2, spread: TopicsConfig['stream']['spread'] = []): Promise<MemoryLog> {
  const log = new MemoryLog(new MemoryLogStorage());
  const stream = { ...CONFIG.stream, partitions, spread };
  await withActiveLayout(log, { stream }).createTopics(topicSettings({ prefix: PREFIX, partitions }));
  return log;
}

/** Commits the end offset of every partition for a group. */
export async function readAll(log: Log, group: string, topics: readonly string[]): Promise<void> {
  const view = withActiveLayout(log, CONFIG);
  const left = new Set<string>();
  for (const name of topics) {
    for (let partition = 0; partition < (await view.partitions(name)); partition++) left.add(`${name} ${partition}`);
  }
  let end: () => void = () => undefined;
  const done = new Promise<void>((resolve) => (end = resolve));
  const membership = await view.join({
    group,
    topics,
    onClaim: async (claim) => {
      const bounds = await view.bounds(claim.topic, claim.partition);
      await claim.commit(bounds.end);
      left.delete(`${claim.topic} ${claim.partition}`);
      if (left.size === 0) end();
      await new Promise((resolve) => claim.signal.addEventListener('abort', resolve, { once: true }));
    },
  });
  await done;
  await membership.leave();
}
