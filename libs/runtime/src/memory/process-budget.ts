import { getEnvironmentData, setEnvironmentData, threadId } from 'node:worker_threads';

import { containerBytes, oldHeapBytes } from './limits.ts';
import { MemoryBudget } from './memory-budget.ts';
import { MemoryLedger } from './memory-ledger.ts';

const KEY = 'tandem.memory';
/** The rest of a heap is for code and for the collector. */
const HEAP_SHARE = 0.75;
const HEAP_FIXED_BYTES = 32 * 1_048_576;
/** The rest of a container is for garbage, requests, caches and the log. */
const CONTAINER_SHARE = 0.5;

interface SharedBudget {
  readonly limitBytes: number;
  readonly buffer: SharedArrayBuffer;
}

let own: { readonly budget: MemoryBudget; readonly ledger: MemoryLedger } | undefined;

/** Returns the budget for the limits of a heap's old generation and of the container or machine. */
export function budgetBytesOf(heapBytes: number, containerBytes: number): number {
  const usableBytes = Math.max(heapBytes - HEAP_FIXED_BYTES, heapBytes / 4);
  return Math.floor(Math.min(usableBytes * HEAP_SHARE, containerBytes * CONTAINER_SHARE));
}

/** Returns the budget of this process. The threads that start after the first call share it. */
export function processBudget(): MemoryBudget {
  if (own !== undefined) return own.budget;
  const shared = getEnvironmentData(KEY) as SharedBudget | undefined;
  const ledger = new MemoryLedger(shared?.buffer, threadId);
  const limitBytes = shared?.limitBytes ?? budgetBytesOf(oldHeapBytes(), containerBytes());
  setEnvironmentData(KEY, { limitBytes, buffer: ledger.buffer } satisfies SharedBudget);
  const offHeapWeight = limitBytes / (containerBytes() * CONTAINER_SHARE);
  own = { budget: new MemoryBudget(limitBytes, ledger, offHeapWeight), ledger };
  return own.budget;
}

/** Gives back what a thread held when it ended. */
export function releaseThreadMemory(endedThreadId: number): void {
  own?.ledger.release(endedThreadId);
}
