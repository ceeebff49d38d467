import { setImmediate } from 'node:timers/promises';

/** Maximum time for which all sliced work together may block the event loop. */
const SLICE_MS = 10;

// There is one event loop, so all callers take turns in one queue.
let queue: Promise<unknown> = Promise.resolve();
let sliceEndsMs = 0;

/**
 * Calls a function for each item, yielding regularly to the event loop.
 *
 * @throws the signal's reason if it aborts
 */
export async function inSlices<Item>(
  items: Iterable<Item>,
  work: (item: Item) => void,
  signal?: AbortSignal,
): Promise<void> {
  const iterator = items[Symbol.iterator]();
  const workOneSlice = async (): Promise<boolean> => {
    if (performance.now() >= sliceEndsMs) {
      await setImmediate();
      sliceEndsMs = performance.now() + SLICE_MS;
    }
    signal?.throwIfAborted();
    for (let next = iterator.next(); next.done !== true; next = iterator.next()) {
      work(next.value);
      if (performance.now() >= sliceEndsMs) return false;
    }
    return true;
  };
  for (let isDone = false; !isDone;) {
    const turn = queue.then(workOneSlice);
    queue = turn.catch(() => undefined);
    isDone = await turn;
  }
}
