import { statSync, writeFileSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import type { EmbeddedLog } from '../../../src/embedded/index.ts';
import { LogError } from '../../../src/log-error.ts';
import type { Claim, Log } from '../../../src/log.ts';
import type { OutgoingRecord } from '../../../src/record.ts';
import type { TopicSettings } from '../../../src/topics.ts';

const CONCURRENT = 8;

/** If the log has this topic, each append also replaces one of its keys, which gives the cleaner work. */
export const CHURN: TopicSettings = { name: 'churn', partitions: 1, policy: 'compact', maxRecordBytes: 100_000 };
export const CHURN_KEYS = 10;

/** Prints a line. Writes to a pipe are synchronous. */
export function printLine(line: string): void {
  process.stdout.write(`${line}\n`);
}

function record(topic: string, partition: number, value: string): OutgoingRecord {
  return { topic, partition, key: null, value: Buffer.from(value), headers: { from: String(process.pid) } };
}

/** Appends until killed, printing `ack <partition> <offset> <value>` for each record. */
export async function append(log: Log, topic: string, pauseMs: number): Promise<void> {
  const partitions = await log.partitions(topic);
  const padding = 'x'.repeat(500);
  const isChurning = (await log.checkTopics([CHURN])).length === 0;
  const replacing = (i: number): OutgoingRecord[] =>
    isChurning ? [{ ...record(CHURN.name, 0, padding.repeat(3)), key: Buffer.from(String(i % CHURN_KEYS)) }] : [];
  let next = 0;
  const appender = async (): Promise<never> => {
    for (;;) {
      const i = next++;
      const value = `${process.pid}/${i}`;
      try {
        const [position] = await log.append([record(topic, i % partitions, `${value} ${padding}`), ...replacing(i)]);
        printLine(`ack ${i % partitions} ${position?.offset ?? -1} ${value}`);
      } catch (error) {
        // A process that is suspended within a commit cannot tell afterwards whether it counts. Callers go on then.
        if (!(error instanceof LogError && error.retryable && error.message.endsWith('during a commit'))) throw error;
      }
      if (pauseMs > 0) await delay(pauseMs);
    }
  };
  await Promise.all(Array.from({ length: CONCURRENT }, appender));
}

/** Appends 20 records sequentially and 10 concurrently, printing `call <i>` before and `ack <i>` after each. */
export async function prove(log: Log, topic: string): Promise<void> {
  const one = async (i: number): Promise<void> => {
    printLine(`call ${i}`);
    await log.append([record(topic, 0, `${i}`)]);
    printLine(`ack ${i}`);
  };
  for (let i = 0; i < 20; i++) await one(i);
  await Promise.all(Array.from({ length: 10 }, (_, i) => one(20 + i)));
  printLine('done');
}

/** Copies input to output as a group member, printing `holds <partition> <position>` for each claim. */
export async function copy(log: Log, input: string, output: string): Promise<void> {
  await log.join({
    group: 'copy',
    topics: [input],
    onClaim: async (claim: Claim) => {
      const { topic, partition, position, signal } = claim;
      printLine(`holds ${partition} ${position}`);
      for await (const batch of log.read({ topic, partition, from: position, maxBatchBytes: 200, signal })) {
        const outputs = batch.records.map((one) => ({ ...record(output, partition, ''), value: one.value }));
        await claim.commit(batch.nextOffset, outputs);
      }
    },
  });
}

/**
 * Fills a small file system, frees space and appends again. Prints `ack <offset>` for each append, `full <reason>` for
 * each failure and `room` after freeing space.
 */
export async function fill(log: EmbeddedLog, topic: string, path: string): Promise<void> {
  const ballast = join(path, 'ballast');
  await surviveOthersFilling(log, topic, path);
  await writeFile(ballast, Buffer.alloc(4 * 1_048_576));
  for (let refusals = 0; refusals < 3;) {
    try {
      await appendOne(log, topic);
    } catch (error) {
      refusals += 1;
      printLine(`full ${error instanceof LogError ? error.reason : String(error)}`);
    }
  }
  await rm(ballast);
  printLine('room');
  while (log.usage().isFull) await delay(10);
  for (let i = 0; i < 20; i++) await appendOne(log, topic);
  const { end } = await log.bounds(topic, 0);
  for await (const batch of log.read({ topic, partition: 0, from: 0, until: end })) {
    for (const { offset } of batch.records) printLine(`kept ${offset}`);
  }
}

/** A large append meets a disk that has just been filled. It must leave the reserve to the small commits after it. */
async function surviveOthersFilling(log: EmbeddedLog, topic: string, path: string): Promise<void> {
  const ballast = join(path, 'ballast');
  while ((statSync(join(path, 'reserve'), { throwIfNoEntry: false })?.size ?? 0) < 262_144) await delay(10);
  try {
    writeFileSync(ballast, Buffer.alloc(16 * 1_048_576));
  } catch {
    // The disk is full now.
  }
  await log.append(Array.from({ length: 10 }, () => record(topic, 0, 'x'.repeat(90_000)))).catch(() => undefined);
  await log.createTopics([{ name: 'x'.repeat(249), partitions: 1, policy: 'delete', maxRecordBytes: 1 }]);
  await rm(ballast);
  while (log.usage().isFull) await delay(10);
}

async function appendOne(log: Log, topic: string): Promise<void> {
  const [position] = await log.append([record(topic, 0, 'x'.repeat(20_000))]);
  printLine(`ack ${position?.offset ?? -1}`);
}
