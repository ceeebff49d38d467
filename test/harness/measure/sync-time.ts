import { execFile } from 'node:child_process';
import { closeSync, fdatasyncSync, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { tempDir } from '@tandem/testing';

import { type Percentiles, percentilesOf } from './statistics.ts';

const run = promisify(execFile);

/** Flushes the page cache. Otherwise the next subject that waits for the disk would pay for the broker's writes. */
export async function syncDisk(): Promise<void> {
  await run('sync');
}

/** Times sequential appends to a file, including `fdatasync`, in ms. */
export async function timeSyncs(writes: readonly Uint8Array[], times: number): Promise<Percentiles> {
  const dir = tempDir('bench-sync');
  const file = openSync(join(dir.path, 'file'), 'w');
  try {
    const durations = Array.from({ length: times }, (_, i) => {
      const beganMs = performance.now();
      writeSync(file, writes[i % writes.length] ?? new Uint8Array());
      fdatasyncSync(file);
      return performance.now() - beganMs;
    });
    return percentilesOf(durations);
  } finally {
    closeSync(file);
    await dir.remove();
  }
}
