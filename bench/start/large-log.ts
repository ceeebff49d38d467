import { readdir } from 'node:fs/promises';
import { join } from 'node:path';

import { runToEnd } from '@tandem/testing';

import { makeBodies } from '@tandem/system-tests/harness/load/bodies';
import { openLogOf, samplesRecord } from '../log.ts';

export const LARGE_LOG_GB = 10;
const SAMPLES = 2000;

/** Fills the log of a working directory with requests that dedup has yet to read. */
export async function fillLargeLog(dir: string): Promise<void> {
  const bodies = makeBodies({ protocol: 'v1', samples: SAMPLES, count: 32, seed: 1, startMs: Date.now() });
  const records = bodies.map(({ snappy, cluster, replica, timestampMs }) =>
    samplesRecord(snappy, {
      pair: { cluster, replica },
      protocol: '1.0',
      samples: SAMPLES,
      span: { minTimestampMs: timestampMs, maxTimestampMs: timestampMs },
    }),
  );
  const roundBytes = bodies.reduce((sum, { snappy }) => sum + snappy.length, 0);
  const log = await openLogOf(dir);
  try {
    for (let bytes = 0; bytes < LARGE_LOG_GB * 1e9; bytes += roundBytes) await log.append(records);
  } finally {
    await log.close();
  }
}

/** Removes the log's files from the page cache, as a restart of the machine would. It needs GNU dd. */
export async function forgetPages(dir: string): Promise<void> {
  const path = join(dir, 'data', 'log');
  for (const file of await readdir(path)) {
    const args = [`of=${join(path, file)}`, 'oflag=nocache', 'conv=notrunc,fdatasync', 'count=0'];
    const { exit, output } = await runToEnd({ name: 'dd', command: 'dd', args });
    if (exit.code !== 0) throw new Error(`cannot remove "${file}" from the page cache: ${output}`);
  }
}
