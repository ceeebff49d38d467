import { describeEnvironment } from '../../measure/environment.ts';
import { withBroker } from '../broker.ts';
import { CONNECTIONS, originOfNow, type IngestBenchOptions } from '../options.ts';
import { mainWorkload } from '../workloads.ts';
import { growClusters, SAMPLES_PER_BODY } from './clusters.ts';
import { growProcesses } from './processes.ts';
import { type IngestGrowthResult } from './result.ts';

/** Measures how ingest on Kafka scales with processes, and its memory with clusters. */
export async function benchGrowth(options: IngestBenchOptions): Promise<IngestGrowthResult> {
  const { rounds, samplesPerRun, select } = options;
  const measuring = { ...options, ...originOfNow() };
  const workload = mainWorkload(select.workloads);
  const measured = await withBroker(async (broker) => ({
    ...(await growProcesses(broker, workload, measuring)),
    clusters: await growClusters(broker, measuring),
  }));
  return {
    benchmark: 'ingest-growth',
    environment: await describeEnvironment(),
    settings: {
      rounds,
      samplesPerRun,
      connections: CONNECTIONS,
      workload: workload.id,
      samplesPerBody: SAMPLES_PER_BODY,
    },
    ...measured,
  };
}
