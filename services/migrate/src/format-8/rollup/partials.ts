import type { LogRecord, OutgoingRecord, RecordHeaders } from '@tandem/log';
import { type Parts, readHeader } from '@tandem/records';
import { decodePartials, encodeStepEnd, joinPartials } from '@tandem/rollup/stored';
import { levelAt } from '@tandem/rules/lanes';
import { ByteReader } from '@tandem/rules/parts';
import { z } from 'zod';

import { type Commit, commitAll } from '../../step/commit.ts';
import { appendAll } from '../../step/compacted.ts';
import type { MigrationContext, MigrationStep } from '../../step/step.ts';
import { jsonIn, lanesIn, waitsIn } from './old-headers.ts';
import { oldPartsRecord } from './old-records.ts';

const LOSSES = z.array(
  z.object({
    of: z.object({ tenant: z.string(), cluster: z.string() }).optional(),
    fromMs: z.number(),
    lastMs: z.number(),
    toMs: z.number(),
    noticedMs: z.number().optional(),
    /** Such a loss only repeats the marks of failing rules, which the partials have themselves. */
    isShortage: z.boolean().optional(),
  }),
);

const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/**
 * Copies the partials that the merge stage still needs to the end of their partition, and then moves its offset to the
 * first copy. A run that is interrupted leaves the offset where it was, and the next one goes past its copies.
 */
export const partialsStep: MigrationStep = {
  name: 'partial results of rules',
  async run(context) {
    const { log, prefix, topic } = context;
    const group = `${prefix}rollup-merge`;
    const commits: Commit[] = [];
    for (let partition = 0; partition < (await log.partitions(topic('partials'))); partition++) {
      const commit = await copyPartition(context, group, partition);
      if (commit !== undefined) commits.push(commit);
    }
    await commitAll(context, group, commits);
  },
};

/** Returns the commit that leads to the copies, if there are any. */
async function copyPartition(context: MigrationContext, group: string, partition: number): Promise<Commit | undefined> {
  const { log, report, signal } = context;
  const topic = context.topic('partials');
  const { start, end } = await log.bounds(topic, partition);
  // An installation without rules need not have access to the group.
  const from = start === end ? undefined : await log.committed(group, topic, partition);
  if (from === undefined || from >= end) return undefined;
  let copied = 0;
  let damaged = 0;
  for await (const { records } of log.read({ topic, partition, from, until: end, signal })) {
    const copies: OutgoingRecord[] = [];
    for (const record of records) {
      const value = convert(record);
      if (value !== undefined) copies.push({ topic, partition, key: record.key, value });
      else if (!decodePartials(record).ok) damaged++;
    }
    await appendAll(context, copies);
    copied += copies.length;
  }
  signal.throwIfAborted();
  if (copied === 0) return undefined;
  report(`rewrote ${copied} records of partition ${partition}`);
  if (damaged > 0) report(`left out ${damaged} damaged records of partition ${partition}`);
  const committed = await log.committedProgress(group, topic, partition);
  return { topic, partition, position: end, progress: committed?.progress.trimEnd() };
}

/** Returns today's value for a record in the old form. The bytes of its field `tenants` stay as they are. */
function convert(record: LogRecord): Uint8Array | undefined {
  const { headers } = record;
  const converted = oldPartsRecord.decodeWith(record, (body) => {
    const reader = new ByteReader(body);
    const group = decoder.decode(reader.raw(reader.signed()));
    const source = reader.signed();
    const timeMs = reader.signed();
    const isOpen = reader.unsigned() > 0;
    if (reader.remaining < 1) throw new RangeError('truncated buffer');
    // The header counts the records of a step from 0. It begins with `+` if other lanes of the tick came before.
    const piece = headers['piece'];
    return joinPartials(reader.raw(reader.remaining - 1), {
      group,
      source,
      timeMs,
      isFirst: Number(piece) === 0,
      isContinuation: piece?.startsWith('+') ?? false,
      dueAtMs: readHeader(headers, 'dueAtMs') ?? null,
      end: stepEndIn(headers, timeMs, isOpen),
    });
  });
  return converted.ok ? converted.value : undefined;
}

/** A tick stayed open until its last lane was sent, so an earlier step shows its end only by its position. */
function stepEndIn(headers: RecordHeaders, timeMs: number, isOpen: boolean): Parts['end'] {
  const { positions, missing } = lanesIn(headers);
  const position = positions.get('') ?? (isOpen ? undefined : levelAt(timeMs));
  if (position === undefined) return null;
  return encodeStepEnd({
    position,
    since: positions.get('since'),
    missing,
    waits: waitsIn(headers).get('') ?? [],
    lost: jsonIn(headers, 'lost', LOSSES)?.filter(({ isShortage }) => isShortage !== true) ?? [],
  });
}
