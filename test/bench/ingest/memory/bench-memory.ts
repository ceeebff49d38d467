import { describeEnvironment } from '../../measure/environment.ts';
import { fifthsOf, watchMemory } from '../../measure/memory-watch.ts';
import { withBroker } from '../broker.ts';
import { CONNECTIONS, originOfNow, type IngestBenchOptions, type Origin } from '../options.ts';
import { expectArrived, send } from '../run.ts';
import { type Subject, type SubjectDescription } from '../subject.ts';
import { tandemEmbedded, tandemOnKafka } from '../tandem-subject.ts';
import { withSubjects, type Starter } from '../with-subjects.ts';
import { mainWorkload, type Workload } from '../workloads.ts';
import { type IngestMemoryResult, type MemoryRun } from './result.ts';

const MIB = 1_048_576;

/** Retention per partition. Keeping ten minutes of load would take tens of gigabytes. */
const RETENTION = '256MiB';

/** Saturates ingest on each log in turn and reads its memory every second. */
export async function benchMemory(options: IngestBenchOptions): Promise<IngestMemoryResult> {
  const { minutes, select } = options;
  const measuring = { ...options, ...originOfNow() };
  const workload = mainWorkload(select.workloads);
  const subjects: SubjectDescription[] = [];
  const runs: MemoryRun[] = [];
  const run = (start: Starter): Promise<void> =>
    withSubjects([start], async (started) => {
      for (const subject of started) {
        subjects.push(subject.description);
        runs.push(await saturate(subject, workload, measuring));
      }
    });
  if (select.subjects.includes('tandem-kafka')) {
    await withBroker((broker) => run(() => tandemOnKafka(broker, { retention: RETENTION })));
  }
  if (select.subjects.includes('tandem-embedded')) await run(() => tandemEmbedded({ retention: RETENTION }));
  return {
    benchmark: 'ingest-memory',
    environment: await describeEnvironment(),
    settings: { minutes, connections: CONNECTIONS },
    subjects,
    runs,
  };
}

async function saturate(
  subject: Subject,
  workload: Workload,
  options: IngestBenchOptions & Origin,
): Promise<MemoryRun> {
  const [pid] = subject.pids;
  if (pid === undefined) throw new Error('cannot look at the memory of no process');
  const arrival = await subject.begin();
  const watch = watchMemory(pid);
  const load = await send(subject, { ...options, workload }, { until: { seconds: options.minutes * 60 } });
  const seen = await watch.end();
  expectArrived(subject, [load], await arrival.count());
  const run = {
    subject: subject.description.id,
    workload: workload.id,
    wallSeconds: load.wallSeconds,
    samples: load.samples,
    peakBytes: Math.max(...seen),
    fifthsBytes: fifthsOf(seen),
  };
  const fifths = run.fifthsBytes.map((bytes) => (bytes / MIB).toFixed(0)).join(', ');
  options.report(
    `${run.subject} ${run.workload}: at most ${(run.peakBytes / MIB).toFixed(0)} MiB; by fifths ${fifths}`,
  );
  return run;
}
