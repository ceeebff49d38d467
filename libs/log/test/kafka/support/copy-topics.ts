import { uniquePrefix, until } from '@tandem/testing';

import type { Log } from '../../../src/log.ts';

export const PARTITIONS = 2;

/** Creates an input and an output topic, and names the group that copies one to the other. */
export async function copyTopics(log: Log, name: string): Promise<{ input: string; output: string; group: string }> {
  const run = uniquePrefix(name);
  const names = { input: `${run}in`, output: `${run}out`, group: `${run}group` };
  await log.createTopics(
    [names.input, names.output].map((topic) => ({
      name: topic,
      partitions: PARTITIONS,
      policy: 'delete',
      maxRecordBytes: 100_000,
    })),
  );
  return names;
}

/** Appends consecutive numbers across the partitions, retrying until it succeeds. */
export async function append(log: Log, topic: string, from: number, count: number): Promise<void> {
  const records = Array.from({ length: count }, (_, i) => ({
    topic,
    partition: (from + i) % PARTITIONS,
    key: null,
    value: Buffer.from(String(from + i)),
  }));
  await until(() => log.append(records), { what: 'an append' });
}

/** Reads a whole partition as text. */
export async function values(log: Log, topic: string, partition: number): Promise<string[]> {
  const { start, end } = await log.bounds(topic, partition);
  const all: string[] = [];
  for await (const batch of log.read({ topic, partition, from: start, until: end })) {
    all.push(...batch.records.map((one) => String(one.value)));
  }
  return all;
}
