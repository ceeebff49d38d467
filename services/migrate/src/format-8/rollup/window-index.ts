import type { LogRecord, OutgoingRecord } from '@tandem/log';
import { windowCoverageRecord, windowPartRecord } from '@tandem/records';
import { z } from 'zod';

import { appendAll, latestRecords } from '../../step/compacted.ts';
import type { MigrationContext, MigrationStep } from '../../step/step.ts';
import { jsonIn } from './old-headers.ts';
import { type OldWindowPart, oldWindowPartRecord } from './old-records.ts';

/** The copy of a deletion looks like the original, so this header tells a second run which records are copies. */
const COPY = 'migrated';

const SAVE = z.object({
  selectors: z.array(z.string()),
  from: z.number().nullable().default(null),
  until: z.number(),
  appendedMs: z.number(),
  wholeFromMs: z.number(),
  marks: z.array(z.object({ offset: z.number(), streamMs: z.number() })),
  streamMs: z.number(),
});

interface OldEntry {
  readonly part: OldWindowPart;
  readonly key: string;
  /** Formats 2 to 4 did not note it. */
  readonly bytes: number | undefined;
}

const decoder = new TextDecoder();

/**
 * Rewrites the entries of parts, and leaves their samples where they are. The order of the entries must stay: a summary
 * counts only if it follows its samples, and a part is gone if it comes before the note that `windows` was deleted.
 */
export const windowIndexStep: MigrationStep = {
  name: 'index of long windows',
  async run(context) {
    if (!(await context.hasTopic('window-index'))) return;
    const topic = context.topic('window-index');
    const records = await latestRecords(context, 'window-index', 0);
    const entries = new Map<LogRecord, OldEntry>();
    for (const record of records) {
      const entry = oldEntryIn(record);
      if (entry !== undefined) entries.set(record, entry);
    }
    const recordBytes = await usualRecordBytes(context, [...entries.values()]);
    const lastCopy = records.findLast(({ headers }) => COPY in headers)?.offset ?? -1;
    const copies: OutgoingRecord[] = [];
    for (const record of records) {
      const place = { topic, partition: 0, key: record.key, headers: { [COPY]: 'true' } };
      const entry = entries.get(record);
      if (entry !== undefined) {
        const { part } = entry;
        const bytes = entry.bytes ?? Math.round(part.records * (recordBytes.get(kindOf(part)) ?? 0));
        const save = jsonIn(record.headers, 'save', SAVE) ?? null;
        copies.push({ ...place, value: windowPartRecord.encode({ ...part, bytes, save }).value });
      } else if (isOriginalDeletion(record) && (entries.size > 0 || record.offset < lastCopy)) {
        copies.push({ ...place, value: record.value });
      }
    }
    await appendAll(context, copies);
    if (entries.size > 0) context.report(`rewrote the entries of ${entries.size} parts`);
  },
};

function oldEntryIn(record: LogRecord): OldEntry | undefined {
  const part = oldWindowPartRecord.decode(record);
  if (!part.ok) return undefined;
  const bytes = Number(record.headers['part-bytes']);
  const key = decoder.decode(record.key ?? undefined);
  return { part: part.value, key, bytes: Number.isSafeInteger(bytes) ? bytes : undefined };
}

function isOriginalDeletion(record: LogRecord): boolean {
  const coverage = windowCoverageRecord.decode(record);
  return coverage.ok && coverage.value.stage === 'deleted' && !(COPY in record.headers);
}

function kindOf({ stage, level }: OldWindowPart): string {
  return `${stage}/${level}`;
}

/** Measures a record by the newest part of each stage and level, because reading all parts could take hours. */
async function usualRecordBytes(
  context: MigrationContext,
  entries: readonly OldEntry[],
): Promise<ReadonlyMap<string, number>> {
  const unsized = entries.filter(({ part, bytes }) => bytes === undefined && part.records > 0);
  const newest = new Map(unsized.map((entry) => [kindOf(entry.part), entry]));
  const sizes = new Map<string, number>();
  if (newest.size === 0 || !(await context.hasTopic('windows'))) return sizes;
  for (const [kind, entry] of newest) sizes.set(kind, (await measure(context, entry)) / entry.part.records);
  return sizes;
}

async function measure({ log, topic: nameOf, signal }: MigrationContext, { part, key }: OldEntry): Promise<number> {
  const topic = nameOf('windows');
  const partition = part.partition % (await log.partitions(topic));
  // If `windows` was made anew, the index names offsets that nobody will write.
  const until = Math.min(part.untilOffset, (await log.bounds(topic, partition)).end);
  let bytes = 0;
  for await (const { records } of log.read({ topic, partition, from: part.fromOffset, until, signal })) {
    for (const record of records) {
      if (decoder.decode(record.key ?? undefined).startsWith(`${key}/`)) bytes += record.value?.length ?? 0;
    }
  }
  signal.throwIfAborted();
  return bytes;
}
