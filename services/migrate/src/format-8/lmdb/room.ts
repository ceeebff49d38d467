import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';

import { LogError, type LogRecord } from '@tandem/log';

import type { OldLog, OldPartition, OldRecord } from './old-log.ts';

/** Says which groups must have passed a topic's records before they may go early, and how long they are wanted. */
export type Needs = (
  topic: string,
  known: readonly { readonly group: string; readonly hasMembers: boolean }[],
  share: number,
) => { readonly groups: readonly string[]; readonly keepMs: number } | undefined;

/** Whether a record is left out of the copy. In each partition, those are the first ones. */
export type Omission = (of: OldPartition, record: LogRecord) => boolean;

/** An upper bound of what the journal and its index add to a record. */
const BYTES_PER_RECORD = 256;
/** This is kept free for the tables, and for files that are rounded up to whole blocks. */
const SPARE_BYTES = 262_144;
/** No group waits for rejects, but the store does not have them. */
const REJECTS = /rejects(?:\.v\d+)?$/;
const STEP_MS = 1000;
const TURN_MS = 50;
export const MIB = 1_048_576;

/**
 * Decides what to leave out so that the copy fits: delivered records only, and first those that are wanted least.
 *
 * @param gainOf the room that leaving out a record gives back to the volume
 * @throws {LogError} `full` if the rest does not fit either
 */
export async function planOmission(
  path: string,
  old: OldLog,
  freeBytes: number,
  needs: Needs | undefined,
  gainOf: (record: OldRecord) => number = () => 0,
): Promise<Omission> {
  const wantedUntil = wantedUntilOf(old, needs);
  const bytesByStep = new Map<number, number>();
  let bytes = SPARE_BYTES;
  const breathe = pacer();
  for (const each of old.records()) {
    const step = wantedUntil(each.of, each.record);
    const size = each.bytes + BYTES_PER_RECORD;
    bytes += size;
    if (step < Infinity) bytesByStep.set(step, (bytesByStep.get(step) ?? 0) + size + gainOf(each));
    await breathe();
  }
  let lastStep = -Infinity;
  for (const [step, freed] of [...bytesByStep].sort(([a], [b]) => a - b)) {
    if (bytes <= freeBytes) break;
    bytes -= freed;
    lastStep = step;
  }
  if (bytes > freeBytes) throw noRoomError(path, { bytes, freeBytes });
  return (of, record) => wantedUntil(of, record) <= lastStep;
}

/** The time until which a record is wanted, in steps. It is infinite unless the record has been delivered. */
function wantedUntilOf(old: OldLog, needs: Needs | undefined): (of: OldPartition, record: LogRecord) => number {
  const limits = new Map<OldPartition, { readonly delivered: number; readonly keepMs: number }>();
  for (const topic of old.topics) {
    const partitions = [...old.partitions.values()].filter((partition) => partition.topic === topic);
    const names = new Set(partitions.flatMap(({ groups }) => [...groups.keys()]));
    // Nothing runs now, so every group that is known counts as one that will come back.
    const known = [...names].map((group) => ({ group, hasMembers: true }));
    const need = topic.policy === 'compact' || REJECTS.test(topic.name) ? undefined : needs?.(topic.name, known, 0);
    if (need === undefined) continue;
    for (const partition of partitions) {
      const delivered = Math.min(...need.groups.map((group) => partition.groups.get(group)?.position ?? 0));
      limits.set(partition, { delivered, keepMs: need.keepMs });
    }
  }
  return (of, { offset, timestampMs }) => {
    const limit = limits.get(of);
    return limit === undefined || offset >= limit.delivered
      ? Infinity
      : Math.ceil((timestampMs + limit.keepMs) / STEP_MS);
  };
}

/** Returns a function that lets timers and signals run now and then, because the reads are synchronous. */
export function pacer(): () => Promise<void> {
  let turnAtMs = 0;
  return async () => {
    if (performance.now() < turnAtMs) return;
    await nextTurn();
    turnAtMs = performance.now() + TURN_MS;
  };
}

interface Shortage {
  readonly bytes: number;
  readonly freeBytes: number;
}

export function noRoomError(path: string, shortage?: Shortage, isChanged = false): LogError {
  const data = join(path, 'data.mdb');
  const problem =
    shortage === undefined
      ? 'its volume has no room for a copy'
      : `the copy needs ${Math.ceil(shortage.bytes / MIB)} MiB, and its volume has ${Math.floor(shortage.freeBytes / MIB)} MiB free`;
  const state = isChanged ? 'Only delivered samples were removed' : 'Nothing was changed';
  return new LogError(
    'full',
    `cannot convert the log in "${path}" to this version's format: ${problem}. ${state}. Enlarge the ` +
      `volume, or move the old file to another one and start again: mv ${data} /other/ && ln -s /other/data.mdb ${data}`,
  );
}
