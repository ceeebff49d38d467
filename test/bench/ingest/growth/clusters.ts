import { delay, type KafkaProcess } from '@tandem/testing';
import { watchMemory } from '../../measure/memory-watch.ts';
import { anonymousMemoryOf } from '../../measure/process-usage.ts';
import { type IngestBenchOptions, type Origin } from '../options.ts';
import { expectArrived, send } from '../run.ts';
import { type Subject } from '../subject.ts';
import { tandemOnKafka } from '../tandem-subject.ts';
import { inTurn, withSubjects } from '../with-subjects.ts';
import { type Workload } from '../workloads.ts';
import { type ClustersRun } from './result.ts';

const CLUSTERS = [1, 1000];
const REPLICAS = 2;
const MIN_BODIES = 64;

/** Bodies are small, because every replica needs its own. */
export const SAMPLES_PER_BODY = 100;

/** Temporary allocations have been released after this time. */
const SETTLE_MS = 5000;

/** Compares the memory of a new process when the same load comes from one cluster and from a thousand. */
export async function growClusters(
  broker: KafkaProcess,
  options: IngestBenchOptions & Origin,
): Promise<readonly ClustersRun[]> {
  const runs: ClustersRun[] = [];
  for (let round = 1; round <= options.rounds; round++) {
    for (const clusters of inTurn(CLUSTERS, round)) {
      const run = await withSubjects([() => tandemOnKafka(broker)], ([subject]) => measure(subject, clusters, options));
      options.report(`round ${round}: ${clusters} clusters, ${(run.settledBytes / 1_048_576).toFixed(0)} MiB`);
      runs.push({ round, clusters, ...run });
    }
  }
  return runs;
}

async function measure(
  subject: Subject | undefined,
  clusters: number,
  options: IngestBenchOptions & Origin,
): Promise<Omit<ClustersRun, 'round' | 'clusters'>> {
  const [pid] = subject?.pids ?? [];
  if (subject === undefined || pid === undefined) throw new Error('cannot look at the memory of no process');
  await delay(SETTLE_MS);
  const idleBytes = await anonymousMemoryOf(pid);
  const workload: Workload = {
    id: `1.0/${SAMPLES_PER_BODY}`,
    protocol: 'v1',
    samples: SAMPLES_PER_BODY,
    clusters,
    bodies: Math.max(MIN_BODIES, clusters * REPLICAS),
  };
  const arrival = await subject.begin();
  const watch = watchMemory(pid);
  const requests = Math.ceil(options.samplesPerRun / SAMPLES_PER_BODY);
  const load = await send(subject, { ...options, workload }, { until: { requests } });
  await delay(SETTLE_MS);
  const seen = await watch.end();
  const settledBytes = await anonymousMemoryOf(pid);
  expectArrived(subject, [load], await arrival.count());
  return { samples: load.samples, idleBytes, peakBytes: Math.max(...seen, settledBytes), settledBytes };
}
