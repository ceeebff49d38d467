import { execFile } from 'node:child_process';
import { closeSync, fdatasyncSync, openSync, statfsSync, statSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { LogError } from '@tandem/log';
import type { Logger } from '@tandem/runtime/telemetry';

import { DATA_FILE } from './copy.ts';
import { LmdbFile } from './lmdb-file.ts';
import { isPassed, OldLog, type OldPartition, type OldRecord } from './old-log.ts';
import { type Needs, pacer, planOmission } from './room.ts';

/** The work folder, the signpost and the file system's notes on the holes take room too. */
const SPARE_BYTES = 131_072;

/**
 * Makes room for a conversion by turning the oldest delivered records of the old file into holes. Their partitions'
 * starts are moved first, so the file is a sound log whenever the process is killed, and the next call goes on.
 *
 * @returns whether any records have been given up; none are unless that makes the copy fit
 */
export async function shrink(path: string, logger: Logger, needs: Needs): Promise<boolean> {
  const data = join(path, DATA_FILE);
  const { dev, nlink, size } = statSync(data);
  // A file on another volume takes no room here, and a second link is somebody's backup.
  if (dev !== statSync(path).dev || nlink > 1) return false;
  if (!(await fallocate(data, '--punch-hole', `--offset=${size}`, '--length=1'))) return false;
  const fd = openSync(data, 'r+');
  const file = new LmdbFile(data);
  try {
    const dig = async (): Promise<boolean> => {
      const isErased = await erase(fd, new OldLog(file));
      if (isErased) await fallocate(data, '--dig-holes');
      return isErased;
    };
    if (!(await isSound(file))) return false;
    const isResumed = await dig();
    const starts = await planStarts(path, new OldLog(file), needs);
    for (const [{ topic, partition, bounds }, start] of starts) {
      if (bounds === undefined) continue;
      const value = Buffer.alloc(8);
      value.writeDoubleLE(start);
      writeSync(fd, value, 0, value.length, bounds.startAt);
      const fields = { topic: topic.name, partition, records: start - bounds.start };
      logger.warn(
        fields,
        'the volume is full, so the oldest delivered records are removed to make room for the conversion',
      );
    }
    fdatasyncSync(fd);
    return starts.size > 0 ? await dig() : isResumed;
  } finally {
    file.close();
    closeSync(fd);
  }
}

/** The pointers of a damaged file may lead to pages that hold something else. */
async function isSound(file: LmdbFile): Promise<boolean> {
  const old = new OldLog(file);
  const breathe = pacer();
  for (const records = old.records(); records.next().done !== true;) await breathe();
  return file.damage === undefined && old.malformed.length === 0 && old.unplaced === 0;
}

async function planStarts(path: string, old: OldLog, needs: Needs): Promise<Map<OldPartition, number>> {
  const { bavail, bsize } = statfsSync(path);
  const mayGo = ({ of, record }: OldRecord): boolean => isPassed(of, record.offset);
  const gainOf = (each: OldRecord): number => (mayGo(each) ? each.tail.bytes : 0);
  const starts = new Map<OldPartition, number>();
  const omits = await planOmission(path, old, bavail * bsize - SPARE_BYTES, needs, gainOf).catch((error: unknown) => {
    if (!(error instanceof LogError)) throw error;
  });
  if (omits === undefined) return starts;
  const breathe = pacer();
  for (const each of old.records()) {
    if (omits(each.of, each.record) && mayGo(each)) starts.set(each.of, each.record.offset + 1);
    await breathe();
  }
  return starts;
}

/** Fills what has been given up with zeros, because one run of `fallocate` then finds it all. */
async function erase(fd: number, old: OldLog): Promise<boolean> {
  const breathe = pacer();
  let hasAny = false;
  for (const { position, bytes, isZero } of old.givenUp()) {
    // Writing to a hole would take its room again.
    if (!isZero) writeSync(fd, Buffer.alloc(bytes), 0, bytes, position);
    hasAny = true;
    await breathe();
  }
  fdatasyncSync(fd);
  return hasAny;
}

/** Node has no call that makes holes. Returns `false` if the program is missing, or the file system refuses. */
function fallocate(file: string, ...flags: string[]): Promise<boolean> {
  return promisify(execFile)('fallocate', [...flags, '--', file]).then(
    () => true,
    () => false,
  );
}
