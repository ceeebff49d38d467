import type { Environment } from '@tandem/system-tests/harness/measure/machine';
import { cpuSeconds, type CpuUsage, MIB } from '@tandem/system-tests/harness/measure/process-usage';
import { cell, mebibytes, table } from '@tandem/system-tests/harness/report/markdown';
import { type SubjectId, SUBJECTS } from '../ingest/subject.ts';
import type { Load } from '../paced/senders.ts';
import { type PairsShape, seriesPerPair } from './pairs.ts';
import { ROUTE_IDS, type RouteId } from './relays.ts';

export interface PathRun {
  /** Rounds count from 1. */
  readonly round: number;
  readonly subject: SubjectId;
  readonly variant?: string | undefined;
  readonly route: RouteId;
  readonly version: string;
  /** The requests, samples and compressed bytes received from both replicas. */
  readonly requests: number;
  readonly samples: number;
  readonly bytes: number;
  readonly cpu: CpuUsage;
  /** The CPU time of the thread that took most. */
  readonly busiestSeconds?: number;
  readonly brokerCpu?: CpuUsage;
  /** Resident memory without mapped files. */
  readonly peakMemoryBytes: number;
}

/** The contents of `results/path.json`. */
export interface PathResult {
  readonly benchmark: 'path';
  readonly environment: Environment;
  readonly rounds: number;
  readonly load: Load['kind'];
  readonly shape: PairsShape;
  readonly runs: readonly PathRun[];
}

/** In CPU seconds per million samples, as is the broker's cost. */
export function ownCost({ cpu, samples }: PathRun): number {
  return (cpuSeconds(cpu) * 1e6) / samples;
}

export function brokerCost({ brokerCpu, samples }: PathRun): number {
  return brokerCpu === undefined ? 0 : (cpuSeconds(brokerCpu) * 1e6) / samples;
}

export function describeRun(run: PathRun): string {
  return [
    `${run.subject} ${run.variant ?? run.route}`,
    `${ownCost(run).toFixed(3)} cpu-s/M`,
    `${((run.cpu.systemSeconds * 1e6) / run.samples).toFixed(3)} of it in the kernel`,
    ...(run.brokerCpu === undefined ? [] : [`${brokerCost(run).toFixed(3)} in the broker`]),
    `${mebibytes(run.peakMemoryBytes)} MiB`,
  ].join(', ');
}

/** Returns the table of costs, and that of ratios if both Tandem and vmagent ran. */
export function pathTables(runs: readonly PathRun[]): readonly string[] {
  const rows = ROUTE_IDS.flatMap((route) =>
    SUBJECTS.map((subject) => ({
      subject,
      title: `${route}, ${subject}`,
      own: runs.filter((run) => run.subject === subject && run.route === route),
    })),
  ).filter(({ own }) => own.length > 0);
  const costs = table(
    ['', 'CPU s/M', 'broker CPU s/M', 'peak MiB', 'bytes/sample'],
    rows.map(({ title, own }) => [
      title,
      cell(own, ownCost, 2),
      own[0]?.brokerCpu ? cell(own, brokerCost, 2) : '',
      cell(own, (run) => run.peakMemoryBytes / MIB, 0),
      (own.reduce((sum, run) => sum + run.bytes / run.samples, 0) / own.length).toFixed(0),
    ]),
  );
  const peers = rows.filter(({ subject }) => subject.startsWith('vmagent'));
  const ratios = rows
    .filter((row) => !peers.includes(row))
    .map(({ title, own }) => [title, ...peers.map((peer) => cell(own, (run) => ratioOf(peer.own, run), 2))]);
  if (peers.length === 0 || ratios.length === 0) return [costs];
  return [
    costs,
    "The next table divides vmagent's CPU by that of Tandem and its broker in the same round. Above 1, Tandem needs less.",
    table(['', ...peers.map(({ subject }) => subject)], ratios),
  ];
}

function ratioOf(peerRuns: readonly PathRun[], run: PathRun): number {
  const peer = peerRuns.find(({ round }) => round === run.round);
  return peer === undefined ? NaN : ownCost(peer) / (ownCost(run) + brokerCost(run));
}

/** Returns the table of runs with different numbers of threads. A pace is bound by the busiest thread and by the cores. */
export function threadsTable(runs: readonly PathRun[], cores: number): string {
  const busiest = (run: PathRun): number => ((run.busiestSeconds ?? NaN) * 1e6) / run.samples;
  const [first] = runs.map(({ variant }) => variant).toSorted();
  const gain = (run: PathRun): number => {
    const alone = runs.find(({ round, variant }) => round === run.round && variant === first);
    return run === alone ? 1 : (alone ? ownCost(alone) : NaN) / Math.max(busiest(run), ownCost(run) / cores);
  };
  const rows = [...new Set(runs.map(({ variant = '' }) => variant))].toSorted().map((variant) => {
    const own = runs.filter((run) => run.variant === variant);
    const memory = cell(own, (run) => run.peakMemoryBytes / MIB, 0);
    return [variant, cell(own, ownCost, 2), cell(own, busiest, 2), cell(own, gain, 2), memory];
  });
  return table(['', 'CPU s/M', 'busiest thread', 'pace ÷ one core', 'peak MiB'], rows);
}

export function renderPath({ rounds, load, shape, runs, environment }: PathResult): readonly string[] {
  const version = runs.find(({ subject }) => subject.startsWith('vmagent'))?.version ?? '';
  const steady = `Each of ${shape.pairs} pairs has ${seriesPerPair(shape)} generated Kubernetes series that never change, and a replica sends
over ${shape.shards} connections.`;
  const method = `\`npm run bench -- path\` measures the CPU from the first request of HA pairs until a sink has everything, per million
samples received from both replicas. They send as fast as it is accepted. In each of ${rounds} rounds after a warm-up, the
programs take turns with the same ${((runs[0]?.samples ?? 0) / 1e6).toFixed(1)} million samples. ${load === 'real' ? 'The load is the real one of `paced`.' : steady}`;
  if (runs.some(({ variant }) => variant !== undefined)) return [method, threadsTable(runs, environment.cores)];
  return [
    method,
    `The programs do different work. \`tandem up\`, with its defaults, stores both copies before it responds and delivers
one. vmagent ${version} responds from memory and delivers both, with zstd by default or with snappy as other stores
need. It does not accept 2.0, so all ratios use its cost for 1.0. In \`2.0-to-1.0\` the pairs send 2.0 and the sink
receives 1.0. Memory excludes mapped files and the broker. The single, unpinned broker also serves the two Tandems that
are waiting for their turn.`,
    ...pathTables(runs),
  ];
}
