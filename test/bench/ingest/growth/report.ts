import { cpuSeconds } from '../../measure/process-usage.ts';
import { spreadOf, type Spread } from '../../measure/statistics.ts';
import { spreadText, table } from '../../report/markdown.ts';
import { behindCpuPerMillion, cpuPerMillion } from '../figures.ts';
import { titleOf } from '../report.ts';
import { type ClustersRun, type IngestGrowthResult, type ProcessesRun } from './result.ts';

const MIB = 1_048_576;

export function renderIngestGrowth(result: IngestGrowthResult): string {
  const { settings, environment } = result;
  return [
    '## Ingest: growth',
    `\`tandem ingest\` on Kafka. Rounds: ${settings.rounds}; figures are \`median [min–max]\` of the rounds.`,
    '### With processes',
    processes(result),
    `Remote write ${titleOf(settings.workload)}; ${settings.samplesPerRun / 1e6} million for each process, one broker, ${settings.connections} connections in all. There were ${environment.cores} cores: ` +
      'each process has one, and the broker and the load generator run wherever there is room, with few cores on those of ingest. `cores` is how many ingest itself kept busy.',
    '### With clusters',
    clusters(result),
    `Anonymous memory of a new process, MiB, before and after ${settings.samplesPerRun / 1e6} million samples at saturation, in requests of ${settings.samplesPerBody} samples, two replicas a cluster. ` +
      '`settled` is five seconds after the last one, garbage included.',
  ].join('\n\n');
}

function processes({ processes: runs }: IngestGrowthResult): string {
  const rows = groupsOf(runs, (run) => run.processes).map(([count, group]) => {
    const spread = (value: (run: ProcessesRun) => number): Spread => spreadOf(group.map(value));
    return [
      String(count),
      spreadText(
        spread(({ load }) => load.samples / load.wallSeconds / 1e6),
        2,
      ),
      spreadText(
        spread(({ cpu, load }) => cpuSeconds(cpu) / load.wallSeconds),
        2,
      ),
      spreadText(spread(cpuPerMillion), 3),
      spreadText(spread(behindCpuPerMillion), 3),
    ];
  });
  return table(['processes', 'M/s', 'cores', 'CPU s/M', 'behind'], rows);
}

function clusters({ clusters: runs }: IngestGrowthResult): string {
  const rows = groupsOf(runs, (run) => run.clusters).map(([count, group]) => {
    const cell = (value: (run: ClustersRun) => number): string =>
      spreadText(spreadOf(group.map((run) => value(run) / MIB)), 0);
    return [
      String(count),
      cell(({ idleBytes }) => idleBytes),
      cell(({ peakBytes }) => peakBytes),
      cell(({ settledBytes }) => settledBytes),
    ];
  });
  return table(['clusters', 'idle', 'peak', 'settled'], rows);
}

/** Groups runs by a numeric key, in ascending order. */
function groupsOf<Run>(runs: readonly Run[], of: (run: Run) => number): readonly (readonly [number, readonly Run[]])[] {
  const numbers = [...new Set(runs.map(of))].toSorted((a, b) => a - b);
  return numbers.map((number) => [number, runs.filter((run) => of(run) === number)]);
}
