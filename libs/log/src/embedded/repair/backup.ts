import { mkdir, readdir } from 'node:fs/promises';

import { partitionKey } from '../../assignment.ts';
import { LogError, messageOf } from '../../log-error.ts';
import type { Checkpoint, Row } from '../files/commit.ts';
import type { Damage } from '../files/damage.ts';
import { LogBuilder } from '../journal/log-builder.ts';
import { parseClaimKey, type StoredClaim } from '../journal/tables.ts';
import { copyRecords, type LiveSegment, withoutRepeats } from '../space/copy-records.ts';
import type { Store } from '../store/store.ts';
import { takeSnapshot } from './snapshot.ts';
import { watchingDamage } from './verify.ts';

/** These tables tell of the running processes and of the files, and a copy has neither. */
const LEFT_OUT: ReadonlySet<string> = new Set(['groups', 'sessions', 'cleaner', 'segments', 'damage']);

export interface BackupOptions {
  /** Says which topics lose their records. Their offsets go on, and their consumers start at the end. */
  readonly without?: ((topic: string) => boolean) | undefined;
}

export interface Backup {
  readonly bytes: number;
  readonly records: number;
  /** What the log has lost, and the copy therefore lacks. */
  readonly damage: readonly Damage[];
}

/** @throws {LogError} `misconfigured` if the folder is not empty, `unavailable` if the copy cannot be written */
export async function backUp(store: Store, to: string, { without = () => false }: BackupOptions): Promise<Backup> {
  const builder = new LogBuilder(to);
  try {
    await mkdir(to, { recursive: true });
    // The root of a volume has a folder for the file system's own use.
    if ((await readdir(to)).some((file) => file !== 'lost+found')) {
      throw new LogError('misconfigured', `cannot copy the log to "${to}": the folder is not empty`);
    }
    const [, damage] = await watchingDamage(store, () =>
      copy(store, builder, (key) => without(parseClaimKey(key).topic)),
    );
    return { bytes: builder.bytes, records: builder.records, damage };
  } catch (error) {
    await builder.discard();
    if (error instanceof LogError) throw error;
    throw new LogError('unavailable', `cannot copy the log to "${to}": ${messageOf(error)}`, { cause: error });
  }
}

async function copy(store: Store, builder: LogBuilder, isLeftOut: (partition: string) => boolean): Promise<void> {
  const { checkpoint, segments } = await takeSnapshot(store);
  const sink = withoutRepeats((record, offset, timeMs) => builder.addEncoded(record, offset, timeMs));
  try {
    for (let held; (held = segments[0]) !== undefined; segments.shift()?.release()) {
      const { segment, keyed, range } = held;
      const wanted: LiveSegment = {
        segment,
        keyed: keyed.filter(({ partition }) => !isLeftOut(partition)),
        range: (partition) => (isLeftOut(partition) ? { from: 0, to: 0 } : range(partition)),
      };
      await copyRecords(wanted, store.damage, sink);
    }
  } finally {
    for (const { release } of segments) release();
  }
  await builder.finish(stateOf(checkpoint, isLeftOut));
}

function stateOf({ rows, ends }: Checkpoint, isLeftOut: (partition: string) => boolean): Checkpoint {
  const starts = new Map(ends.filter(([key]) => isLeftOut(key)).map(([key, end]) => [key, end]));
  const claimOf = (key: string, claim: StoredClaim): StoredClaim => {
    const start = starts.get(partitionKey(parseClaimKey(key)));
    // A consumer that stayed behind the start would report what was left out on purpose as lost to retention.
    const isBehind = start !== undefined && claim.position !== undefined && claim.position < start;
    return isBehind ? { fence: claim.fence, owner: '', position: start } : { ...claim, owner: '' };
  };
  const kept = rows
    .filter(([table]) => !LEFT_OUT.has(table))
    .map(([table, key, value]): Row => [table, key, table === 'claims' ? claimOf(key, value as StoredClaim) : value]);
  const emptied = [...starts].map(([key, end]): Row => ['starts', key, end]);
  return { rows: [...kept, ...emptied], ends };
}
