import type { Environment } from '@tandem/system-tests/harness/measure/machine';
import type { Percentiles } from '@tandem/system-tests/harness/measure/statistics';
import { mebibytes, table } from '@tandem/system-tests/harness/report/markdown';
import type { WorkCounts } from '@tandem/system-tests/harness/stage/work-counts';

import type { SubjectId } from '../ingest/subject.ts';
import { DEDUPLICATING, type Encoding, type RouteId } from '../path/relays.ts';
import { workTable } from '../work-table.ts';
import { type Load, PAIRS } from './senders.ts';

export const OTHER_BUILD = 'other build';

export interface PacedRun extends Load {
  readonly subject: SubjectId;
  readonly variant?: string | undefined;
  readonly route: RouteId;
  readonly encoding: Encoding;
  readonly version: string;
  readonly cores: number;
  /** Resident memory without mapped files. */
  readonly peakMemoryBytes: number;
  /** The bytes are per second. */
  readonly broker?: { readonly cores: number; readonly inBytes: number; readonly outBytes: number };
  /** Per delivered sample. */
  readonly logBytesPerSample?: number;
  readonly sentBytesPerSample?: number;
  /** For each request that came in. */
  readonly work?: WorkCounts | undefined;
  readonly delayMs?: Percentiles;
}

export interface Times {
  readonly warmUpSeconds: number;
  readonly seconds: number;
}

/** The contents of `results/at-a-sender-s-pace.json`. */
export interface PacedResult {
  readonly benchmark: 'paced';
  readonly environment: Environment;
  readonly times: Readonly<Record<Load['kind'], Times>>;
  /** In the order of their stages. Each vmagent follows the Tandems that ran beside it. */
  readonly runs: readonly PacedRun[];
  /** The broker without any client. */
  readonly idleBrokerCores: number | undefined;
}

const percent = (cores: number): string => (cores * 100).toFixed(1);
const megabytes = (bytes: number): string => (bytes / 1e6).toFixed(2);

function nameOf({ subject, route, encoding, variant }: PacedRun): string {
  if (subject.startsWith('vmagent')) return subject;
  if (variant === 'floor') return variant;
  const log = subject === 'tandem-kafka' ? 'Kafka' : 'embedded';
  return [log, route !== '1.0' && route, encoding === 'compact' && encoding, variant].filter(Boolean).join(', ');
}

function titleOf(run: PacedRun): string {
  return `${run.series.toLocaleString('en')} ${run.kind}: ${nameOf(run)}`;
}

/** Returns the vmagents that ran beside a program. The one that relays is the last run of its stage. */
function peersOf(run: PacedRun, runs: readonly PacedRun[]): readonly PacedRun[] {
  const later = runs
    .slice(runs.indexOf(run))
    .filter(({ subject, series }) => subject === 'vmagent-zstd' && series === run.series);
  return later.slice(0, later[0]?.variant === DEDUPLICATING ? 2 : 1).toReversed();
}

/** Gives each run a row. vmagent is shown in the rows of the programs that ran beside it. */
export function pacedTable(runs: readonly PacedRun[]): string {
  const isPeer = ({ subject }: PacedRun): boolean => subject === 'vmagent-zstd';
  const shown = runs.every(isPeer) ? runs : runs.filter((run) => !isPeer(run));
  const rows = shown
    .toSorted((a, b) => a.kind.localeCompare(b.kind) || a.series - b.series || a.subject.localeCompare(b.subject))
    .map((run) => {
      const { series, cores, broker, logBytesPerSample, delayMs } = run;
      const peers = peersOf(run, runs);
      const ratios = peers.map((peer) => (peer.cores / (cores + (broker?.cores ?? 0))).toFixed(2));
      return [
        titleOf(run),
        percent(cores) + (broker ? ` + ${percent(broker.cores)}` : ''),
        peers.map((peer) => percent(peer.cores)).join(' / '),
        series > 0 ? ratios.join(' / ') : '',
        [run, ...peers].map(({ peakMemoryBytes }) => mebibytes(peakMemoryBytes)).join(' / '),
        logBytesPerSample?.toFixed(0) ?? '',
        broker && series > 0 ? `${megabytes(broker.inBytes)} / ${megabytes(broker.outBytes)}` : '',
        delayMs ? `${delayMs.p50} / ${delayMs.p99}` : '',
      ];
    });
  return table(['series', 'CPU %', 'vmagent', 'ratio', 'MiB', 'log B', 'Kafka MB/s', 'delay ms'], rows);
}

/** Returns the text that `bench -- paced` prints, and that `bench -- all` writes into the benchmarks page. */
export function renderPaced({ runs, times, idleBrokerCores }: PacedResult): readonly string[] {
  const version = runs.find(({ subject }) => subject.startsWith('vmagent'))?.version;
  const measured = ({ seconds, warmUpSeconds }: Times): string => `measured for ${seconds} s after ${warmUpSeconds} s`;
  const idle = idleBrokerCores === undefined ? '' : ` Without a client the broker took ${percent(idleBrokerCores)} %.`;
  return [
    `${PAIRS} pairs share the series. \`tandem up\` stores both copies before it responds, and delivers one.
vmagent${version === undefined ? '' : ` ${version}`} responds from memory, and delivers both. They run side by side.
A second figure for vmagent is of one that deduplicates, with \`-streamAggr.dedupInterval=15s\`.`,
    pacedTable(runs),
    `- **Real** series come from exporters, every 15 or 30 s, with metadata and churn. They are ${measured(times.real)}.
- **Steady** ones are generated, come every 15 s and are still new. They are ${measured(times.steady)}.
- The **floor** is a Node process that only appends each body, syncs, and posts half of them on.
- **CPU %** is of one core, for Tandem + its broker. **Ratio** is vmagent's CPU divided by that sum.${idle}
- **MiB** is the peak of Tandem / vmagent.
- **Log B** is the growth of the log per delivered sample, and **Kafka MB/s** what Tandem writes / reads.
- **Delay** is the median / 99th percentile from the scrape to the store. Real senders hold samples for up to 5 s.`,
    workTable(
      'for each request',
      runs.map((run) => ({ name: titleOf(run), work: run.work })),
    ),
  ];
}

/** Lists what a store gets from each program. */
export function sentTable(runs: readonly PacedRun[]): string {
  const rows = runs.flatMap((run) =>
    run.sentBytesPerSample === undefined ? [] : [[nameOf(run), run.sentBytesPerSample.toFixed(1), percent(run.cores)]],
  );
  return table(['', 'bytes per delivered sample', 'CPU %'], rows);
}
