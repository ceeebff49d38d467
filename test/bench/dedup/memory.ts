import { delay } from '@tandem/testing';

import { anonymousMemoryOf } from '../../harness/measure/process-usage.ts';
import { metric } from '../../harness/stage/tandem-api.ts';
import type { WorkloadId } from '../workloads.ts';
import { untilCommitted, withDedup } from './dedup-process.ts';
import type { RecordedBodies } from './record-bodies.ts';
import { fill, timesOf } from './replay.ts';

export interface MemoryRun {
  readonly workload: WorkloadId;
  readonly series: number;
  /** Anonymous memory of the idle process. */
  readonly idleBytes: number;
  /** Anonymous memory once all series have been seen. */
  readonly loadedBytes: number;
  /** The share taken by the table of newest samples. */
  readonly tableBytes: number;
}

const INTERVAL_MS = 15_000;
/** Temporary allocations have been released after this time. */
const SETTLE_MS = 3000;

export async function runMemory(recording: RecordedBodies, workload: WorkloadId, clusters: number): Promise<MemoryRun> {
  return withDedup('', async ({ peer, log, startMs, setNow }) => {
    await delay(SETTLE_MS);
    const idleBytes = await anonymousMemoryOf(peer.process.pid);
    const bodies = recording.bodies(workload);
    const timeOf = timesOf(bodies, recording, { fromMs: startMs, intervalMs: INTERVAL_MS }, 0);
    const plan = { workload, bodies, clusters, replicas: ['a', 'b'], timeOf };
    const { records } = await fill(log, plan, setNow);
    await untilCommitted(peer, log, records);
    await delay(SETTLE_MS);
    return {
      workload,
      series: await metric(peer.url, 'tandem_dedup_series'),
      idleBytes,
      loadedBytes: await anonymousMemoryOf(peer.process.pid),
      tableBytes: await metric(peer.url, 'tandem_dedup_series_bytes'),
    };
  });
}
