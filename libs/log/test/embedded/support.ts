import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

import type { Claim, Log } from '../../src/log.ts';
import type { OutgoingRecord } from '../../src/record.ts';
import type { TopicSettings } from '../../src/topics.ts';

export const SAMPLES: TopicSettings = { name: 'samples', partitions: 1, policy: 'delete', maxRecordBytes: 1_000_000 };
export const STATE: TopicSettings = { name: 'state', partitions: 1, policy: 'compact', maxRecordBytes: 1_000_000 };

export function sample(text: string, bytes = 0): OutgoingRecord {
  return { topic: SAMPLES.name, partition: 0, key: null, value: Buffer.from(text.padEnd(bytes)) };
}

export function state(key: string, text: string | null, bytes = 0): OutgoingRecord {
  const value = text === null ? null : Buffer.from(text.padEnd(bytes));
  return { topic: STATE.name, partition: 0, key: Buffer.from(key), value };
}

export interface ReadBack {
  /** The records' texts by offset. A tombstone has `null`. */
  readonly texts: Map<number, string | null>;
  /** The offsets that the reader was told are lost. */
  readonly lost: number[];
}

export async function readBack(log: Log, topic: string, from?: number): Promise<ReadBack> {
  const { start, end } = await log.bounds(topic, 0);
  const found: ReadBack = { texts: new Map(), lost: [] };
  for await (const { records, lostFrom, nextOffset } of log.read({
    topic,
    partition: 0,
    from: from ?? start,
    until: end,
  })) {
    for (let at = lostFrom ?? Infinity; at < (records[0]?.offset ?? nextOffset); at++) found.lost.push(at);
    for (const { offset, value } of records) found.texts.set(offset, value && Buffer.from(value).toString().trimEnd());
  }
  return found;
}

/** Returns a claim of the samples' partition, which lasts until the log is closed. */
export function claimSamples(log: Log, group: string): Promise<Claim> {
  return new Promise((resolve, reject) => {
    const onClaim = (claim: Claim): Promise<void> => {
      resolve(claim);
      return new Promise((end) => claim.signal.addEventListener('abort', () => end()));
    };
    log.join({ group, topics: [SAMPLES.name], onClaim }).catch(reject);
  });
}

export function folderBytes(path: string): number {
  const sizes = readdirSync(path).map((file) => statSync(join(path, file), { throwIfNoEntry: false })?.size ?? 0);
  return sizes.reduce((sum, size) => sum + size, 0);
}
