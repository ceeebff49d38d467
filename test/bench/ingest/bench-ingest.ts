import { type KafkaProcess } from '@tandem/testing';
import { makeBodies, shapeOf } from '../bodies/bodies.ts';
import { describeEnvironment } from '../measure/environment.ts';
import { BROKER_JVM, withBroker } from './broker.ts';
import { describeRun } from './describe-run.ts';
import { CONNECTIONS, originOfNow, type IngestBenchOptions, type Origin } from './options.ts';
import { type IngestResult, type IngestRun } from './result.ts';
import { runOnce } from './run.ts';
import { type Subject, type SubjectDescription } from './subject.ts';
import { inTurn, startersOf, withSubjects } from './with-subjects.ts';
import { bodiesOf, WORKLOADS, type Workload } from './workloads.ts';

/** Benchmarks ingest on both logs and vmagent in the same rounds. */
export async function benchIngest(options: IngestBenchOptions): Promise<IngestResult> {
  const origin = originOfNow();
  const workloads = WORKLOADS.filter(({ id }) => options.select.workloads.includes(id));
  const subjects = new Map<string, SubjectDescription>();
  const runs: IngestRun[] = [];
  await withBroker(async (broker) => {
    for (const workload of workloads) {
      const measured = await measureWorkload(broker, workload, { ...options, ...origin });
      for (const description of measured.subjects) subjects.set(description.id, description);
      runs.push(...measured.runs);
    }
  });
  return {
    benchmark: 'ingest',
    environment: await describeEnvironment(),
    settings: { ...origin, rounds: options.rounds, samplesPerRun: options.samplesPerRun, connections: CONNECTIONS },
    bodies: workloads.map((workload) => {
      const spec = bodiesOf(workload, origin);
      return { workload: workload.id, count: spec.count, ...shapeOf(spec, makeBodies(spec)) };
    }),
    broker: { jvm: BROKER_JVM },
    subjects: [...subjects.values()],
    runs,
  };
}

type Measuring = IngestBenchOptions & Origin;

function measureWorkload(
  broker: KafkaProcess,
  workload: Workload,
  options: Measuring,
): Promise<{ readonly subjects: readonly SubjectDescription[]; readonly runs: readonly IngestRun[] }> {
  return withSubjects(startersOf(broker, workload, options.select.subjects), async (subjects) => ({
    subjects: subjects.map(({ description }) => description),
    runs: await measureRounds(subjects, workload, options),
  }));
}

/** Runs each subject in turn in every round. Round 0 is a warm-up. */
async function measureRounds(
  subjects: readonly Subject[],
  workload: Workload,
  options: Measuring,
): Promise<readonly IngestRun[]> {
  const { samplesPerRun: samples, seed, startMs, report } = options;
  const runs: IngestRun[] = [];
  for (let round = 0; round <= options.rounds; round++) {
    for (const subject of inTurn(subjects, round)) {
      const result = await runOnce(subject, { workload, samples, seed, startMs });
      report(`${round === 0 ? 'warm-up' : `round ${round}`}: ${describeRun(result)}`);
      if (round > 0) runs.push({ round, ...result });
    }
  }
  return runs;
}
