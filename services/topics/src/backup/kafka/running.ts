import type { KafkaLog } from '@tandem/log/kafka';
import { sleep } from '@tandem/runtime/time';

import { forPartitions } from '../copy-topic.ts';
import { listReaders, listTopics } from './topics.ts';

/** Ingest and alerts join no group, but every process reports to the log every three seconds. */
const QUIET_MS = 4000;

/** Says what shows that a process of any release uses the log, or returns `undefined` if none does. */
export async function signOfLife(log: KafkaLog, prefix: string): Promise<string | undefined> {
  const reading = (await listReaders(log, prefix)).find(({ hasMembers }) => hasMembers);
  if (reading !== undefined) return `the group "${reading.group}" has a member`;
  const topics = (await listTopics(log, prefix)).map((name) => prefix + name);
  if (topics.length === 0) return undefined;
  const readEnds = (): Promise<readonly string[]> => Promise.all(topics.map((topic) => endsOf(log, topic)));
  const before = await readEnds();
  await sleep(QUIET_MS);
  const after = await readEnds();
  const written = topics.find((_, index) => before[index] !== after[index]);
  return written === undefined ? undefined : `something writes to "${written}"`;
}

async function endsOf(log: KafkaLog, topic: string): Promise<string> {
  const bounds = await forPartitions(await log.partitions(topic), (partition) => log.bounds(topic, partition));
  return bounds.map(({ end }) => end).join();
}
