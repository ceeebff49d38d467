import { type LoadResult } from '../../load/job.ts';
import { spreadOf, type Percentiles, type Spread } from '../../measure/statistics.ts';
import { spreadText, table } from '../../report/markdown.ts';
import { titleOf } from '../report.ts';
import { type EqualLoad, type IngestLatencyResult } from './result.ts';

/** Ingest is compared with vmagent in its default configuration. */
const PEER = 'vmagent-zstd';

export function renderIngestLatency(result: IngestLatencyResult): string {
  return [
    '## Ingest: latency at equal load',
    introduction(result),
    ...result.loads.flatMap((load) => [
      `**Remote write ${titleOf(load.workload)}, ${load.requestsPerSecond} requests a second**`,
      latencies(result, load.workload),
    ]),
    'Latency counts from when a request was due, not from when it was sent: who keeps others waiting is charged for it. `Kafka alone`: the same bodies at the same pace, ' +
      'appended by the log’s driver with nothing before it, until `acks=all`. `a sync`: one body appended to a file, until `fdatasync` returns, on the disk of the embedded log. ' +
      '`beyond` is the p99 of ingest less that of vmagent (its default) and less that of its log alone, in the same round; below 0, ingest is within the two together.',
    load(result),
  ].join('\n\n');
}

function introduction({ settings }: IngestLatencyResult): string {
  return [
    `All programs get the same requests a second, half of what the slowest one takes at most. Rounds: ${settings.rounds} after a warm-up; each sends`,
    `${settings.samplesPerRun / 1e6} million samples to each program in turn, over ${settings.connections} connections. Figures are \`median [min–max]\` of the rounds, ms.`,
  ].join('\n');
}

interface Row {
  readonly title: string;
  readonly latencies: readonly Percentiles[];
  readonly beyond?: Spread;
}

function latencies(result: IngestLatencyResult, workload: string): string {
  const logs = result.logs.filter((log) => log.workload === workload);
  const rows: readonly Row[] = [
    ...result.subjects.map(({ id, title }) => {
      const beyond = beyondPeerAndLog(result, id, workload);
      const latenciesOf = loadsOf(result, id, workload).map(({ latencyMs }) => latencyMs);
      return { title, latencies: latenciesOf, ...(beyond === undefined ? {} : { beyond }) };
    }),
    { title: 'Kafka alone', latencies: logs.map(({ produce }) => produce.latencyMs) },
    { title: 'a sync', latencies: logs.map(({ syncMs }) => syncMs) },
  ];
  return table(
    ['', 'p50', 'p99', 'beyond'],
    rows.map(({ title, latencies: found, beyond }) => [
      title,
      spreadText(spreadOf(found.map(({ p50 }) => p50)), 1),
      spreadText(spreadOf(found.map(({ p99 }) => p99)), 1),
      beyond === undefined ? '' : spreadText(beyond, 1),
    ]),
  );
}

function loadsOf(result: IngestLatencyResult, subject: string, workload: string): readonly LoadResult[] {
  return result.runs.filter((run) => run.subject === subject && run.workload === workload).map((run) => run.load);
}

/**
 * Returns ingest's p99 minus the p99s of vmagent and of the log, in ms, round by round. Returns undefined for other
 * subjects or if a figure is missing.
 */
export function beyondPeerAndLog(
  result: Pick<IngestLatencyResult, 'runs' | 'logs'>,
  subject: string,
  workload: string,
): Spread | undefined {
  if (!subject.startsWith('tandem')) return undefined;
  const differences = result.runs.flatMap((run) => {
    if (run.subject !== subject || run.workload !== workload) return [];
    const isSame = (other: { readonly round: number; readonly workload: string }): boolean =>
      other.round === run.round && other.workload === workload;
    const peer = result.runs.find((other) => other.subject === PEER && isSame(other));
    const log = result.logs.find(isSame);
    if (peer === undefined || log === undefined) return [];
    const ofLog = subject === 'tandem-kafka' ? log.produce.latencyMs : log.syncMs;
    return [run.load.latencyMs.p99 - peer.load.latencyMs.p99 - ofLog.p99];
  });
  return differences.length === 0 ? undefined : spreadOf(differences);
}

/** Reports the load generator's own delay and each program's maximum rate. */
function load(result: IngestLatencyResult): string {
  const late = result.runs.flatMap((run) => (run.load.lateMs === undefined ? [] : [run.load.lateMs.p99]));
  const saturated = result.loads.map(
    ({ workload, saturated: rates }: EqualLoad) =>
      `- ${titleOf(workload)}: at most ${rates.map((each) => `${(each.samplesPerSecond / 1e6).toFixed(2)} M/s (\`${each.subject}\`)`).join(', ')}`,
  );
  return [
    `- The load generator was late by ${spreadText(spreadOf(late), 1)} ms (p99 of each run), which is in all latencies but that of a sync.`,
    ...saturated,
  ].join('\n');
}
