import { InterruptedError } from '../delivery.ts';

/** Runs `work` on the items in order, `width` at a time. */
export async function concurrently<T>(
  items: readonly T[],
  width: number,
  work: (item: T, index: number) => Promise<unknown>,
): Promise<void> {
  // Nearly every round has one shard and no metadata.
  if (items.length <= 1) {
    for (const item of items) await work(item, 0);
    return;
  }
  const waiting = items.entries();
  const workers = Array.from({ length: Math.min(width, items.length) }, async () => {
    for (const [index, item] of waiting) await work(item, index);
  });
  // No request may outlive its round, or it could overtake the next one.
  for (const result of await Promise.allSettled(workers)) {
    // A failed commit interrupts the other workers, and their errors must not hide it.
    if (result.status === 'rejected' && !(result.reason instanceof InterruptedError)) throw result.reason;
  }
  await Promise.all(workers);
}
