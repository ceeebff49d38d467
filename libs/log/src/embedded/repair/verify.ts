import { basename } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { covers, type Damage } from '../files/damage.ts';
import { SegmentReplaced } from '../files/segment.ts';
import type { SegmentUse } from '../space/cleaning-plan.ts';
import { copyRecords } from '../space/copy-records.ts';
import type { Store } from '../store/store.ts';
import { snapshotOf } from './snapshot.ts';

const RETRY_MS = 100;

export interface Verification {
  readonly checkedBytes: number;
  readonly totalBytes: number;
  readonly damage: readonly Damage[];
}

/** Returns what work returns, and the damage that it met. */
export async function watchingDamage<T>(store: Store, work: () => Promise<T>): Promise<[T, Damage[]]> {
  const found = store.damage.all();
  const listener = (damage: Damage): void => {
    if (!found.some((known) => covers(known, damage))) found.push(damage);
  };
  store.damage.listeners.add(listener);
  try {
    return [await work(), found];
  } finally {
    store.damage.listeners.delete(listener);
  }
}

/**
 * Checks every record that is still part of the log. It holds one file at a time, so that the cleaner can go on freeing
 * space. A segment that is replaced meanwhile has been checked by its cleaner.
 */
export async function verify(store: Store, signal?: AbortSignal): Promise<Verification> {
  const [sizes, damage] = await watchingDamage(store, async () => {
    const { segments } = await store.journal.settled(() => snapshotOf(store.journal.contents));
    const totalBytes = segments.reduce((sum, { bytes }) => sum + bytes, 0);
    let checkedBytes = 0;
    for (const live of segments.toReversed()) {
      if (signal?.aborted === true) break;
      await copyRecords(live, store.damage, () => undefined).catch((error: unknown) => {
        if (!(error instanceof SegmentReplaced)) throw error;
      });
      checkedBytes += live.bytes;
      await new Promise(setImmediate);
    }
    return { checkedBytes, totalBytes };
  });
  return { ...sizes, damage };
}

/** The cleaner copies only what it can read, so a rewritten segment has no damage. */
export async function repair(store: Store): Promise<readonly Damage[]> {
  const { damage } = await verify(store);
  if (damage.length === 0) return damage;
  const { cleaner, queue, space } = store;
  const files = new Set(damage.map(({ file }) => basename(file)));
  const isDamaged = ({ segment }: SegmentUse): boolean => files.has(segment.name);
  const rewrite = async (): Promise<void> => {
    await cleaner.endSegments();
    while (await cleaner.cleanNext(isDamaged, space.limits.segmentBytes));
    await queue.change((transaction) => store.damage.clear(transaction, damage));
  };
  while (!(await cleaner.inTurn(rewrite))) await delay(RETRY_MS);
  return damage;
}
