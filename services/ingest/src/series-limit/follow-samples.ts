import { lastRecordBefore, type LogRecord, type PartitionSource, type RecordReader } from '@tandem/log';
import { TopicFollower } from '@tandem/log/follow';
import type { Supervisor } from '@tandem/runtime/lifecycle';
import { type Clock, inTurn } from '@tandem/runtime/time';

import { ACTIVE_MS } from './active-series.ts';

export interface Following {
  readonly log: RecordReader;
  readonly topic: string;
  readonly supervisor: Supervisor;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly apply: (record: LogRecord, isPast: boolean) => void;
}

/** The past is measured in so many steps, each from a record, so that an outage of any length costs only one. */
const STEPS = 5;

/** Resolves once it has read the recent records of `samples`, and follows the topic until the signal aborts. */
export async function followSamples(following: Following): Promise<void> {
  const { log, topic, supervisor, clock, signal, apply } = following;
  const task = { name: 'series limit', problem: 'cannot read the active series from the log, will retry', signal };
  const ends = await supervisor.run(task, () => readPast(following));
  if (ends === undefined) return;
  const starts = new Map(ends.entries());
  const follower = new TopicFollower({
    log,
    topic,
    supervisor,
    task,
    startOf: (partition) => starts.get(partition) ?? 0,
    onRestart: (partition) => starts.delete(partition),
    take: async ({ records }) => {
      for (const record of records) await inTurn(() => apply(record, false), clock);
    },
  });
  await follower.start();
}

/** Applies the records of all partitions in the order of their times, so that series expire as they did. */
async function readPast({ log, topic, clock, signal: stopping, apply }: Following): Promise<readonly number[]> {
  const done = new AbortController();
  const signal = AbortSignal.any([stopping, done.signal]);
  const open = async (_: unknown, partition: number): Promise<Cursor> => {
    const { end } = await log.bounds(topic, partition);
    const records = recentRecords(log, { topic, partition, signal }, end);
    return { end, records, next: (await records.next()).value };
  };
  const timeOf = ({ next }: Cursor): number => next?.timestampMs ?? Infinity;
  try {
    const cursors = await Promise.all(Array.from({ length: await log.partitions(topic) }, open));
    for (;;) {
      const earliest = cursors.reduce((a, b) => (timeOf(b) < timeOf(a) ? b : a));
      const record = earliest.next;
      if (record === undefined || signal.aborted) return cursors.map(({ end }) => end);
      await inTurn(() => apply(record, true), clock);
      earliest.next = (await earliest.records.next()).value;
    }
  } finally {
    done.abort();
  }
}

interface Cursor {
  readonly end: number;
  readonly records: AsyncIterator<LogRecord, undefined>;
  next: LogRecord | undefined;
}

async function* recentRecords(
  log: RecordReader,
  source: PartitionSource,
  until: number,
): AsyncGenerator<LogRecord, undefined> {
  let from = until;
  for (let step = 0; step < STEPS; step++) {
    const last = await lastRecordBefore(log, source, from);
    if (last === undefined) break;
    const fromMs = Math.max(0, last.timestampMs - ACTIVE_MS / STEPS);
    from = Math.min(last.offset, await log.offsetAt(source.topic, source.partition, fromMs));
  }
  for await (const { records } of log.read({ ...source, from, until })) yield* records;
}
