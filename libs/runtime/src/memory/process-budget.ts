import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import { getEnvironmentData, setEnvironmentData, threadId } from 'node:worker_threads';

import { MemoryBudget } from './memory-budget.ts';
import { MemoryLedger } from './memory-ledger.ts';

const KEY = 'tandem.memory';
/** The heap's limit includes the young generation, which holds no lasting state. */
const YOUNG_BYTES = 48 * 1_048_576;
/** The rest of a heap is for code and for the collector. */
const HEAP_SHARE = 0.75;
const HEAP_FIXED_BYTES = 32 * 1_048_576;
/** The rest of a container is for garbage, requests, dedup's tables and the log. */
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
  own = { budget: new MemoryBudget(limitBytes, ledger), ledger };
  return own.budget;
}

/** Gives back what a thread held when it ended. */
export function releaseThreadMemory(endedThreadId: number): void {
  own?.ledger.release(endedThreadId);
}

function oldHeapBytes(): number {
  const options = [process.env['NODE_OPTIONS'] ?? '', ...process.execArgv].join(' ');
  const mebibytes = Number([...options.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/gu)].at(-1)?.[1] ?? 0);
  return mebibytes > 0 ? mebibytes * 1_048_576 : getHeapStatistics().heap_size_limit - YOUNG_BYTES;
}

function containerBytes(): number {
  const limitBytes = process.constrainedMemory();
  return limitBytes > 0 ? Math.min(limitBytes, totalmem()) : totalmem();
}
