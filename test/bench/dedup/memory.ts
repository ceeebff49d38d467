import { delay, tempDir } from '@tandem/testing';
import { type WorkloadId } from '../ingest/workloads.ts';
import { anonymousMemoryOf } from '../measure/process-usage.ts';
import { launchDedup, metricOf, openLogOf, untilCommitted } from './dedup-process.ts';
import { fill, timesOf } from './fill.ts';
import { type Recording } from './record-bodies.ts';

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

export async function runMemory(recording: Recording, workload: WorkloadId, clusters: number): Promise<MemoryRun> {
  const dir = tempDir('bench-dedup-memory');
  const startMs = Date.now() - 2 * 3_600_000;
  let nowMs = startMs;
  const log = await openLogOf(dir.path, () => nowMs);
  try {
    const peer = await launchDedup(dir.path);
    try {
      await delay(SETTLE_MS);
      const idleBytes = await anonymousMemoryOf(peer.process.pid);
      const bodies = recording.bodies(workload);
      const timeOf = timesOf(bodies, recording, { fromMs: startMs, intervalMs: INTERVAL_MS }, 0);
      const plan = { workload, bodies, clusters, replicas: ['a', 'b'], timeOf };
      const { records } = await fill(log, plan, (ms) => (nowMs = Math.max(nowMs, ms)));
      await untilCommitted(peer, log, records);
      await delay(SETTLE_MS);
      return {
        workload,
        series: await metricOf(peer, 'tandem_dedup_series'),
        idleBytes,
        loadedBytes: await anonymousMemoryOf(peer.process.pid),
        tableBytes: await metricOf(peer, 'tandem_dedup_series_bytes'),
      };
    } finally {
      await peer.stop();
    }
  } finally {
    await log.close();
    await dir.remove();
  }
}
