import type { Log, OutgoingRecord } from '@tandem/log';

import type { EncodedBody, TimedBody } from '../../harness/data/timed-body.ts';
import { samplesRecord } from '../log.ts';
import type { WorkloadId } from '../workloads.ts';

/** The records of one append share an append time, so their newest samples may be at most this far apart. */
const APPEND_SPAN_MS = 2000;

/** Replays the bodies of one recording as if many clusters had sent them. */
interface FillPlan {
  readonly workload: WorkloadId;
  readonly bodies: readonly TimedBody[];
  readonly clusters: number;
  readonly replicas: readonly string[];
  /** Maps a recorded timestamp to the one written to the log. */
  readonly timeOf: (recordedMs: number) => number;
}

/** Totals over all replicas. */
export interface Filled {
  readonly records: number;
  readonly samples: number;
}

/** Appends every body once for each replica of each cluster, alternating between replicas. */
export async function fill(log: Log, plan: FillPlan, setNow: (ms: number) => void): Promise<Filled> {
  let waiting: OutgoingRecord[] = [];
  let samples = 0;
  let records = 0;
  let waitingSinceMs = -Infinity;
  const flush = async (): Promise<void> => {
    if (waiting.length > 0) await log.append(waiting);
    records += waiting.length;
    waiting = [];
  };
  for (const body of plan.bodies) {
    const stamped = body.withTimestamps(plan.timeOf);
    if (stamped.maxTimestampMs > waitingSinceMs + APPEND_SPAN_MS) {
      await flush();
      waitingSinceMs = stamped.maxTimestampMs;
      setNow(stamped.maxTimestampMs);
    }
    for (let cluster = 0; cluster < plan.clusters; cluster++) {
      for (const replica of plan.replicas) waiting.push(recordOf(plan, stamped, `bench-${cluster}`, replica));
    }
    samples += stamped.samples * plan.clusters * plan.replicas.length;
  }
  await flush();
  return { records, samples };
}

function recordOf(plan: FillPlan, body: EncodedBody, cluster: string, replica: string): OutgoingRecord {
  const { value, samples, minTimestampMs, maxTimestampMs } = body;
  return samplesRecord(value, {
    pair: { cluster, replica },
    protocol: plan.workload.startsWith('1.0') ? '1.0' : '2.0',
    samples,
    span: { minTimestampMs, maxTimestampMs },
  });
}

interface Schedule {
  readonly fromMs: number;
  readonly intervalMs: number;
}

/** Maps the timestamps of a recording to its repetition number `index`, scaled to the new scrape interval. */
export function timesOf(
  bodies: readonly TimedBody[],
  recorded: { readonly intervalMs: number; readonly scrapes: number },
  schedule: Schedule,
  index: number,
): (recordedMs: number) => number {
  const firstMs = bodies.reduce((least, { fromMs }) => Math.min(least, fromMs), Infinity);
  const lastMs = bodies.reduce((most, { toMs }) => Math.max(most, toMs), -Infinity);
  const factor = schedule.intervalMs / recorded.intervalMs;
  const periodMs = (lastMs - firstMs + recorded.intervalMs) * factor;
  return (recordedMs) => Math.round(schedule.fromMs + index * periodMs + (recordedMs - firstMs) * factor);
}
