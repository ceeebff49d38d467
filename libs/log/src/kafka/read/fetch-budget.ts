import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

const BUDGET_BYTES = 24 * 1_048_576;
const KEY = '@tandem/log fetch budget';

/** A thread inherits the count from the one that starts it, so the whole process has one budget. */
const memory = (getEnvironmentData(KEY) as SharedArrayBuffer | undefined) ?? new SharedArrayBuffer(4);
setEnvironmentData(KEY, memory);
const lent = new Int32Array(memory);

/** Lends bytes for a large fetch, as far as the process has any left. It never waits. */
export function borrowBytes(wanted: number): number {
  const left = BUDGET_BYTES - Atomics.add(lent, 0, wanted);
  const granted = Math.max(0, Math.min(wanted, left));
  returnBytes(wanted - granted);
  return granted;
}

export function returnBytes(bytes: number): void {
  Atomics.sub(lent, 0, bytes);
}
