// Rebuilds an aggregator's state from its last snapshot, by taking the same steps again.
import { targetGroup } from '@tandem/admin/log/target-registry';
import { Aggregation, type AggregationOptions, restoreInto } from '@tandem/aggregates/aggregation';
import { readLastRestore } from '@tandem/log';
import { type AggregatorState, aggregatorStateRecord } from '@tandem/records';
import { decompressSnappy } from '@tandem/remote-write';
import { inTurn } from '@tandem/runtime/time';

import type { AggregatesContext } from './context.ts';
import { feed } from './feed.ts';
import type { Stored } from './journal-records.ts';
import { checksumOf, type Journal } from './journal.ts';
import { eachPartition, offsetIn, type Step, StepReader } from './steps.ts';

export interface Recovered {
  readonly aggregation: Aggregation;
  readonly step: Step;
  /** Why the totals begin anew, if the target has had any. */
  readonly loss?: string | undefined;
}

/** A part of a snapshot takes at least this many times its size while it is restored. */
const RESTORED_GROWTH = 5;
const TOO_LARGE = 'their state does not fit the memory budget';

/** @throws {LogError} */
export async function recover(
  context: AggregatesContext,
  { schedule, room }: Pick<AggregationOptions, 'schedule' | 'room'>,
  journal: Journal,
  signal: AbortSignal,
): Promise<Recovered> {
  const { log, topics, now } = context;
  const stored = await journal.read();
  const options: AggregationOptions = {
    schedule,
    room,
    restoredMs: await readLastRestore(log, topics.layout, signal),
  };
  if (stored !== undefined && stored.start.offsets.length > 0) return repeat(context, stored, options, signal);
  const aggregation = new Aggregation(options);
  const hasEntries = (schedule.versions.at(-1)?.settings.entries.length ?? 0) > 0;
  const isLost = stored === undefined && hasEntries && schedule.forms.size > 0;
  if (!isLost) return { aggregation, step: { offsets: await endsOf(context), timeMs: now() } };
  const { reachedMs } = journal;
  const step = await (reachedMs === undefined ? whereForwardIs(context) : stepAt(context, reachedMs));
  return { aggregation, step, loss: 'the log no longer has their state' };
}

async function stepAt(context: AggregatesContext, timeMs: number): Promise<Step> {
  const { log, topics } = context;
  return {
    offsets: await eachPartition(context, (partition) => log.offsetAt(topics.deduped, partition, timeMs)),
    timeMs,
  };
}

function endsOf(context: AggregatesContext): Promise<number[]> {
  return eachPartition(context, async (partition) => (await context.log.bounds(context.topics.deduped, partition)).end);
}

/** From there on, it has yet to leave samples out. */
async function whereForwardIs(context: AggregatesContext): Promise<Step> {
  const { log, topics, groupPrefix, id } = context;
  const offsets = await eachPartition(context, async (partition) => {
    const { start, end } = await log.bounds(topics.deduped, partition);
    return Math.min(end, (await log.committed(targetGroup(groupPrefix, id), topics.deduped, partition)) ?? start);
  });
  return { offsets, timeMs: 0 };
}

async function repeat(
  context: AggregatesContext,
  { start, parts, since }: Stored,
  options: AggregationOptions,
  signal: AbortSignal,
): Promise<Recovered> {
  const anew = (step: Step, loss: string): Recovered => ({
    aggregation: new Aggregation(options),
    step,
    loss,
  });
  const last = since.at(-1)?.steps.at(-1) ?? start;
  const ends = await endsOf(context);
  if (ends.some((end, partition) => end < offsetIn(last, partition)))
    return anew(await whereForwardIs(context), 'the samples that they had counted are gone from the log');
  const aggregation = new Aggregation(options);
  const step = { timeMs: last.timeMs, offsets: ends.map((_, partition) => offsetIn(last, partition)) };
  const maxPartBytes = (context.memory?.budget.limitBytes ?? Infinity) / RESTORED_GROWTH;
  for (const block of parts) {
    const part = await inTurn(() => decodePart(block, maxPartBytes));
    if (part === undefined) return anew(step, 'their state is damaged, or too large to read');
    restoreInto(aggregation, part);
    if (options.room.isFarOver()) return anew(step, TOO_LARGE);
  }
  const reader = new StepReader(context, [start, step], signal);
  try {
    for (const { steps, checksum } of since) {
      let sum = 0;
      for (const each of steps) {
        for await (const records of reader.upTo(each))
          for (const record of records) await inTurn(() => feed(aggregation, record, context.settings.maxDecodedBytes));
        sum += checksumOf(aggregation.close(each.timeMs));
      }
      if (!Object.is(sum, checksum))
        return anew(
          step,
          options.room.hasLeaving ? TOO_LARGE : 'the log no longer has the samples that they had counted',
        );
    }
  } finally {
    await reader.close();
  }
  return { aggregation, step };
}

/** Returns `undefined` for a part of a snapshot that is damaged or has more than so many bytes. */
function decodePart(block: Uint8Array, maxBytes: number): AggregatorState | undefined {
  const inflated = decompressSnappy(block, maxBytes);
  const part = inflated.ok ? aggregatorStateRecord.decode({ value: inflated.data, headers: {} }) : inflated;
  return part.ok ? part.value : undefined;
}
