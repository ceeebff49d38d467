import { mkdirSync, statfsSync } from 'node:fs';
import { join } from 'node:path';

import { type Damage, LogBuilder, logContent } from '@tandem/log/embedded/journal';
import type { Logger } from '@tandem/runtime/telemetry';

import { LmdbFile } from './lmdb-file.ts';
import { OldLog, type OldPartition } from './old-log.ts';
import { MIB, type Needs, type Omission, pacer, planOmission } from './room.ts';

export const DATA_FILE = 'data.mdb';
export const DAMAGED_FILE = 'data.mdb.damaged';

const PROGRESS_MS = 5000;
/** With this many times the old file's size free, even a log of tiny records fits, and need not be measured first. */
const AMPLE = 4;

interface CopyOptions {
  /** The log's folder. */
  readonly path: string;
  /** A folder to create. */
  readonly to: string;
  /** The file that a report of damage names, relative to the copy. */
  readonly damagedFile: string;
  readonly logger: Logger;
  readonly needs: Needs | undefined;
}

/** Copies a log of format 1 into a journal, and returns whether it was damaged. */
export async function copyLog(options: CopyOptions): Promise<boolean> {
  const { path, to, damagedFile, logger, needs } = options;
  const data = join(path, DATA_FILE);
  const file = new LmdbFile(data);
  const builder = new LogBuilder(to);
  try {
    mkdirSync(to);
    const old = new OldLog(file);
    const { bavail, bsize } = statfsSync(to);
    const isAmple = bavail * bsize > AMPLE * file.bytes + MIB;
    const omits: Omission = isAmple ? () => false : await planOmission(path, old, bavail * bsize, needs);
    const copies = await copyRecords(old, builder, omits, logger);
    const damage = damageOf(file, damagedFile, old, copies);
    await builder.finish(
      logContent({
        topics: old.topics,
        bounds: copies.map(({ place, start, end, lastMs }) => ({ ...place, start, end, lastMs })),
        committed: copies.flatMap(({ place, of }) => [...of.groups].map(([group, at]) => ({ ...place, group, ...at }))),
        sealed: old.sealed,
        damage,
      }),
    );
    for (const { place, omitted, firstMs } of copies.filter((copy) => copy.omitted > 0)) {
      const reachesBackTo = firstMs === undefined ? 'nothing' : new Date(firstMs).toISOString();
      const fields = { ...place, records: omitted, reachesBackTo };
      logger.warn(fields, 'the volume has no room for a whole copy of the log, so delivered records are left out');
    }
    for (const { description, lost } of damage) {
      logger.error({ file: data, keptAs: join(path, DAMAGED_FILE), ...lost }, description);
    }
    logger.info({ records: builder.records, bytes: builder.bytes }, 'converted the log');
    return damage.length > 0;
  } catch (error) {
    await builder.discard();
    throw error;
  } finally {
    file.close();
  }
}

/** Follows the copy of one partition. */
class PartitionCopy {
  readonly of: OldPartition;
  readonly place: { readonly topic: string; readonly partition: number };
  start: number;
  /** The offset after the last record so far. */
  end: number;
  firstMs: number | undefined;
  lastMs = 0;
  omitted = 0;
  /** The span of all missing records, and their number. */
  lost: { readonly from: number; readonly to: number; readonly count: number } | undefined;

  constructor(of: OldPartition) {
    this.of = of;
    this.place = { topic: of.topic.name, partition: of.partition };
    this.start = of.bounds?.start ?? 0;
    this.end = this.start;
  }

  /** Moves on to an offset. Only compaction leaves gaps in a sound log. */
  reach(offset: number): void {
    if (offset <= this.end) return;
    if (this.of.topic.policy !== 'compact') {
      this.lost = { from: this.lost?.from ?? this.end, to: offset, count: (this.lost?.count ?? 0) + offset - this.end };
    }
    this.end = offset;
  }
}

async function copyRecords(
  old: OldLog,
  builder: LogBuilder,
  omits: Omission,
  logger: Logger,
): Promise<PartitionCopy[]> {
  const copies = new Map([...old.partitions.values()].map((of) => [of, new PartitionCopy(of)]));
  const breathe = pacer();
  let sayAtMs = performance.now() + PROGRESS_MS;
  for (const { of, record } of old.records()) {
    const copy = copies.get(of) ?? new PartitionCopy(of);
    copy.reach(record.offset);
    copy.end = record.offset + 1;
    copy.lastMs = Math.max(copy.lastMs, record.timestampMs);
    if (copy.firstMs === undefined && omits(of, record)) {
      copy.start = copy.end;
      copy.omitted += 1;
    } else {
      copy.firstMs ??= copy.lastMs;
      const isCompacted = of.topic.policy === 'compact';
      await builder.add(of.topic.name, of.partition, { ...record, timestampMs: copy.lastMs }, isCompacted);
    }
    await breathe();
    if (performance.now() < sayAtMs) continue;
    sayAtMs = performance.now() + PROGRESS_MS;
    logger.info({ ...copy.place, records: builder.records, bytes: builder.bytes }, 'still converting the log');
  }
  for (const [{ bounds, groups }, copy] of copies) {
    // If the bounds are damaged, an offset that a group has passed must still not be used again.
    copy.reach(Math.max(bounds?.end ?? 0, ...[...groups.values()].map(({ position = 0 }) => position)));
    copy.lastMs = Math.max(copy.lastMs, bounds?.lastMs ?? 0);
  }
  return [...copies.values()];
}

function damageOf(file: LmdbFile, damagedFile: string, old: OldLog, copies: readonly PartitionCopy[]): Damage[] {
  const bytes = { file: damagedFile, ...(file.damage ?? { fromByte: 0, toByte: file.bytes }) };
  const subject = `${DATA_FILE} of the previous version`;
  const losses = copies.flatMap(({ place, lost }): Damage[] => {
    if (lost === undefined) return [];
    const description = `${subject} was damaged, and ${lost.count} of the records in this range are lost`;
    return [{ ...bytes, description, lost: { ...place, from: lost.from, to: lost.to } }];
  });
  if (old.unplaced > 0) {
    const description = `${subject} was damaged, and ${old.unplaced} records are lost with the names of their topics`;
    losses.push({ ...bytes, description });
  }
  if (file.damage === undefined && old.malformed.length === 0) return losses;
  const tables = old.malformed.length === 0 ? '' : `, apart from malformed ${old.malformed.join(' and ')}`;
  const description =
    file.bytes === 0
      ? `${subject} was empty, so all that it held is lost`
      : `${subject} was damaged or cut short. All that could be read is saved${tables}. Silences, elections and ` +
        'committed offsets may be missing or out of date';
  return [{ ...bytes, description }, ...losses];
}
