import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';

import { cgroupMemoryBytes } from './cgroup.ts';

/** The heap's limit includes the young generation, which holds no lasting state. */
const YOUNG_BYTES = 48 * 1_048_576;
const NEAR_SHARE = 0.8;
const TIGHT_SHARE = 0.9;

/** Returns the limit of a heap's old generation. */
export function oldHeapBytes(): number {
  const options = [process.env['NODE_OPTIONS'] ?? '', ...process.execArgv].join(' ');
  const mebibytes = Number([...options.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/gu)].at(-1)?.[1] ?? 0);
  return mebibytes > 0 ? mebibytes * 1_048_576 : getHeapStatistics().heap_size_limit - YOUNG_BYTES;
}

/** A limit changes only when its container is resized, and each look reads several files. */
const LIMIT_KEPT_MS = 10_000;
let limit = { bytes: Infinity, readAtMs: -Infinity };

/** Returns the memory limit of the container or of a cgroup above it, or else the memory of the machine. */
export function containerBytes(): number {
  const nowMs = performance.now();
  if (nowMs >= limit.readAtMs + LIMIT_KEPT_MS)
    limit = { bytes: Math.min(cgroupMemoryBytes(), totalmem()), readAtMs: nowMs };
  return limit.bytes;
}

/** Returns a function that tells whether the process, or this thread's heap, has little memory left. */
export function nearLimitCheck(): () => boolean {
  const nearHeapBytes = oldHeapBytes() * NEAR_SHARE;
  const nearContainerBytes = containerBytes() * NEAR_SHARE;
  return () => {
    const spaces = getHeapSpaceStatistics().filter(({ space_name }) => !space_name.startsWith('new_'));
    const heapBytes = spaces.reduce((sum, { space_used_size }) => sum + space_used_size, 0);
    return heapBytes > nearHeapBytes || residentBytes() > nearContainerBytes;
  };
}

/** Returns how much more the process can take before it is near the container's limit. */
export function spareBytes(): number {
  return containerBytes() * NEAR_SHARE - residentBytes();
}

/** Whether the process is about to be killed, whatever the budget's estimate says. */
export function isMemoryTight(): boolean {
  return residentBytes() > containerBytes() * TIGHT_SHARE;
}

/** Linux tells the pages of files apart, which it would drop before it killed the process. */
function residentBytes(): number {
  try {
    return Number(/^RssAnon:\s*(\d+)/mu.exec(readFileSync('/proc/self/status', 'utf8'))?.[1] ?? 0) * 1024;
  } catch {
    return 0;
  }
}
