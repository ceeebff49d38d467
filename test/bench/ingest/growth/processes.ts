import { type KafkaProcess } from '@tandem/testing';
import { AVAILABLE_CORES } from '../../measure/pin.ts';
import { describeRun } from '../describe-run.ts';
import { type IngestBenchOptions, type Origin } from '../options.ts';
import { runOnce } from '../run.ts';
import { tandemOnKafka } from '../tandem-subject.ts';
import { inTurn, withSubjects } from '../with-subjects.ts';
import { type Workload } from '../workloads.ts';
import { type IngestGrowthResult, type ProcessesRun } from './result.ts';

const PROCESSES = [1, 2, 4];

/**
 * Loads one, two and four ingest processes, as far as each can have a core. The load generator is not pinned and may
 * compete with them.
 */
export function growProcesses(
  broker: KafkaProcess,
  workload: Workload,
  options: IngestBenchOptions & Origin,
): Promise<Pick<IngestGrowthResult, 'subjects' | 'processes'>> {
  const counts = PROCESSES.filter((count) => count <= AVAILABLE_CORES);
  const starters = counts.map((processes) => () => tandemOnKafka(broker, { processes }));
  return withSubjects(starters, async (subjects) => {
    const runs: ProcessesRun[] = [];
    for (let round = 0; round <= options.rounds; round++) {
      for (const subject of inTurn(subjects, round)) {
        const processes = subject.pids.length;
        const samples = options.samplesPerRun * processes;
        const result = await runOnce(subject, { ...options, workload, samples, place: 'anywhere' });
        options.report(`${round === 0 ? 'warm-up' : `round ${round}`}: ${processes} × ${describeRun(result)}`);
        if (round > 0) runs.push({ round, processes, ...result });
      }
    }
    return { subjects: subjects.slice(0, 1).map(({ description }) => description), processes: runs };
  });
}
