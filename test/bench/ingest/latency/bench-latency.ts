import { openKafkaLog } from '@tandem/log/kafka';
import { type Log } from '@tandem/log';
import { createTopics, type KafkaProcess } from '@tandem/testing';
import { makeBodies } from '../../bodies/bodies.ts';
import { type Pace } from '../../load/job.ts';
import { describeEnvironment } from '../../measure/environment.ts';
import { type Percentiles } from '../../measure/statistics.ts';
import { syncDisk, timeSyncs } from '../../measure/sync-time.ts';
import { withBroker } from '../broker.ts';
import { describeRun } from '../describe-run.ts';
import { CONNECTIONS, originOfNow, type IngestBenchOptions, type Origin } from '../options.ts';
import { type IngestRun } from '../result.ts';
import { runOnce } from '../run.ts';
import { type Subject, type SubjectDescription, type SubjectId } from '../subject.ts';
import { kafkaConfiguration } from '../tandem-subject.ts';
import { inTurn, startersOf, withSubjects } from '../with-subjects.ts';
import { bodiesOf, WORKLOADS, type Workload } from '../workloads.ts';
import { appendAtPace, type MadeBodies } from './produce.ts';
import { type EqualLoad, type IngestLatencyResult, type LogRun } from './result.ts';

/** One vmagent is enough, because its outgoing encoding does not affect its response time. */
const SUBJECTS: readonly SubjectId[] = ['tandem-kafka', 'tandem-embedded', 'vmagent-zstd'];

/** The load as a share of the slowest program's maximum. */
const LOAD_SHARE = 0.5;
const SYNCS = 500;

/**
 * Measures latency below saturation, at the same request rate for all programs. The broker and the disk are measured
 * alone in the same rounds.
 */
export async function benchLatency(options: IngestBenchOptions): Promise<IngestLatencyResult> {
  const { rounds, samplesPerRun, select } = options;
  const chosen = SUBJECTS.filter((id) => select.subjects.includes(id));
  if (chosen.length === 0) throw new Error(`cannot compare latencies: choose at least one of ${SUBJECTS.join(', ')}`);
  const workloads = WORKLOADS.filter(({ id, protocol }) => protocol === 'v1' && select.workloads.includes(id));
  const measuring = { ...options, ...originOfNow(), select: { ...select, subjects: chosen } };
  const measured = await withBroker(async (broker) => {
    await createTopics(kafkaConfiguration(broker));
    const log = await openKafkaLog({ brokers: broker.brokers, clientId: 'bench-produce' });
    try {
      const found: Measured[] = [];
      for (const workload of workloads) found.push(await measureWorkload({ broker, log }, workload, measuring));
      return found;
    } finally {
      await log.close();
    }
  });
  return {
    benchmark: 'ingest-latency',
    environment: await describeEnvironment(),
    settings: { rounds, samplesPerRun, connections: CONNECTIONS },
    subjects: measured[0]?.subjects ?? [],
    loads: measured.map(({ load }) => load),
    runs: measured.flatMap(({ runs }) => runs),
    logs: measured.flatMap(({ logs }) => logs),
  };
}

type Measuring = IngestBenchOptions & Origin;

interface Measured {
  readonly subjects: readonly SubjectDescription[];
  readonly load: EqualLoad;
  readonly runs: readonly IngestRun[];
  readonly logs: readonly LogRun[];
}

function measureWorkload(
  { broker, log }: { readonly broker: KafkaProcess; readonly log: Log },
  workload: Workload,
  options: Measuring,
): Promise<Measured> {
  return withSubjects(startersOf(broker, workload, options.select.subjects), async (subjects) => {
    const load = await findLoad(subjects, workload, options);
    const { requestsPerSecond } = load;
    const until = { requests: Math.ceil(options.samplesPerRun / workload.samples) };
    const spec = bodiesOf(workload, options);
    const made = { spec, bodies: makeBodies(spec) };
    // The driver gets a warm-up, like the other subjects.
    await appendAtPace(log, made, { until });
    const runs: IngestRun[] = [];
    const logs: LogRun[] = [];
    for (let round = 1; round <= options.rounds; round++) {
      for (const subject of inTurn(subjects, round)) {
        const samples = options.samplesPerRun;
        const result = await runOnce(subject, { ...options, workload, samples, requestsPerSecond });
        options.report(`round ${round}: ${describeRun(result)}`);
        runs.push({ round, ...result });
      }
      const ofLogs = await measureLogs(log, made, { until, requestsPerSecond });
      options.report(`round ${round}: ${workload.id}, ${describeLogs(ofLogs)}`);
      logs.push({ round, workload: workload.id, ...ofLogs });
    }
    return { subjects: subjects.map(({ description }) => description), load, runs, logs };
  });
}

/** Finds the common request rate by saturating each subject, which also warms it up. */
async function findLoad(subjects: readonly Subject[], workload: Workload, options: Measuring): Promise<EqualLoad> {
  const saturated: { subject: string; samplesPerSecond: number }[] = [];
  for (const subject of subjects) {
    const { load } = await runOnce(subject, { ...options, workload, samples: options.samplesPerRun });
    saturated.push({ subject: subject.description.id, samplesPerSecond: load.samples / load.wallSeconds });
  }
  const slowest = Math.min(...saturated.map(({ samplesPerSecond }) => samplesPerSecond));
  const requestsPerSecond = Math.max(1, Math.floor((slowest * LOAD_SHARE) / workload.samples));
  options.report(`${workload.id}: ${requestsPerSecond} requests a second for everybody`);
  return { workload: workload.id, requestsPerSecond, saturated };
}

async function measureLogs(log: Log, made: MadeBodies, pace: Pace): Promise<Pick<LogRun, 'produce' | 'syncMs'>> {
  await syncDisk();
  const produce = await appendAtPace(log, made, pace);
  await syncDisk();
  const syncMs = await timeSyncs(
    made.bodies.map(({ snappy }) => snappy),
    SYNCS,
  );
  return { produce, syncMs };
}

function describeLogs({ produce, syncMs }: Pick<LogRun, 'produce' | 'syncMs'>): string {
  const text = ({ p50, p99 }: Percentiles): string => `p50 ${p50.toFixed(1)} ms, p99 ${p99.toFixed(1)} ms`;
  return `Kafka alone ${text(produce.latencyMs)}; a sync ${text(syncMs)}`;
}
