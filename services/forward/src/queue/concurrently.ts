/** Forwarding stopped while it was unknown whether the target has a request. */
export class InterruptedError extends Error {
  override readonly name = 'InterruptedError';
}

/** Runs `work` on the items in order, `width` at a time. An interrupted item does not keep the others from their turn. */
export async function concurrently<T>(
  items: readonly T[],
  width: number,
  work: (item: T) => Promise<unknown>,
): Promise<void> {
  const waiting = items.values();
  const errors: unknown[] = [];
  // No request may outlive its round, or it could overtake the next one.
  await Promise.all(
    Array.from({ length: Math.min(width, items.length) }, async () => {
      for (const item of waiting) {
        await work(item).catch((error: unknown) => errors.push(error));
        if (errors.some(isFault)) return;
      }
    }),
  );
  // A failed commit interrupts the other workers, and their errors must not hide it.
  if (errors.length > 0) throw errors.find(isFault) ?? errors[0];
}

const isFault = (error: unknown): boolean => !(error instanceof InterruptedError);
