import { type Log, topicName, topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';

import { configFromText } from '../../../src/setup/config/load.ts';
import type { TandemConfig } from '../../../src/setup/config/schema.ts';
import { withActiveLayout } from '../../../src/setup/log/active-layout.ts';

export const PREFIX = 'tandem.';

export const topic = (id: Parameters<typeof topicName>[1]): string => topicName(PREFIX, id);

/** A configuration with one target. */
export const CONFIG: TandemConfig = configFromText(`
stream: { partitions: 2 }
forward: { targets: [{ name: store, url: "http://store/write" }] }
`);

/** Creates a raw log whose topics have two partitions. */
export async function newLog(): Promise<MemoryLog> {
  const log = new MemoryLog(new MemoryLogStorage());
  await log.createTopics(topicSettings({ prefix: PREFIX, partitions: 2 }));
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
