import { T0 } from '../support/pipeline.ts';
import type { Violation } from './invariants.ts';
import { text } from './judge.ts';
import type { OutputSample } from './output.ts';
import type { Simulation } from './simulation.ts';
import type { Cluster, Fault, Job, Jump, Replica, TimeRange } from './world/world.ts';

const MAX_VIOLATIONS = 5;
/** A trace shows this many timestamps before a violation, and `lines` in all. */
const LINES_BEFORE = 8;

/** Describes a world, its violations, and the samples of one series around the first of them. Times are in seconds. */
export function traceOf(simulation: Simulation, lines = 30, series?: string): string {
  const { world, consumer, output } = simulation;
  const violations = [...simulation.violations, ...simulation.lapses];
  const first = violations.find(({ series }) => series !== undefined);
  const deaths = consumer.deaths.map(({ atMs }) => (atMs - T0) / 1000).join(', ');
  return [
    `seed ${world.seed}: ${world.stories.join(', ') || 'healthy'}; ${world.twist ?? 'no twist'}; ${world.durationMs / 1000} s`,
    ...world.outages.map((outage) => `  outage ${rangeText(outage)}`),
    ...(world.jump === undefined ? [] : [jumpText(world.jump)]),
    ...world.clusters.flatMap(clusterLines),
    `  dedup crashes near ${deaths}`,
    ...output.elections.map(
      ({ cluster, epoch, replica, reason, electedAtMs }) =>
        `  epoch ${epoch} of ${cluster} at ${(electedAtMs - T0) / 1000}: ${replica} (${reason})`,
    ),
    ...violations.slice(0, MAX_VIOLATIONS).map(violationText),
    ...(first === undefined ? [] : seriesLines(simulation, { ...first, ...(series && { series }) }, lines)),
  ].join('\n');
}

export function violationText({ rule, series, detail }: Violation): string {
  return `${rule}${series === undefined ? '' : ` in ${series}`}: ${detail}`;
}

export function jumpText(jump: Jump): string {
  const { clock, byMs, isRestarted } = jump;
  return `  clock of ${clock} off by ${byMs / 1000} ${rangeText(jump)}${isRestarted ? ', with restarts' : ''}`;
}

function clusterLines({ name, shards, allowsOutOfOrder, jobs, replicas, commands }: Cluster): readonly string[] {
  return [
    `  cluster ${name}${shards > 1 ? `, ${shards} shards` : ''}${allowsOutOfOrder ? ', out of order allowed' : ''}`,
    ...jobs.map(jobText),
    ...replicas.map(replicaText),
    ...commands.map(({ command, replica, atMs }) => `    ${command} ${replica ?? ''} at ${atMs / 1000}`),
  ];
}

function jobText({ name, intervalMs, stamps, series }: Job): string {
  const absences = series.flatMap((each) => each.absences.map((range) => `, no ${each.name} ${rangeText(range)}`));
  const own = stamps === undefined ? '' : `, own timestamps ${JSON.stringify(stamps)}`;
  return `    ${name} every ${intervalMs / 1000}${own}${absences.join('')}`;
}

function replicaText({ name, agent, queues, sharesBacklog, hasDelayedQueue, faults }: Replica): string {
  return `    ${name || 'sender'}: ${agent}, ${queues}${hasDelayedQueue ? '+1' : ''} queues${sharesBacklog ? ' with one backlog' : ''}, ${faults.map(faultText).join(', ')}`;
}

function faultText(fault: Fault): string {
  const { kind, job, byMs } = fault;
  return [kind, job, byMs === undefined ? undefined : `by ${byMs / 1000}`, rangeText(fault)].filter(Boolean).join(' ');
}

function rangeText({ fromMs, untilMs }: TimeRange): string {
  return `${fromMs / 1000}..${untilMs === Infinity ? '' : untilMs / 1000}`;
}

/** Lists each delivered or emitted sample by timestamp, with its arrivals and its place in the output. */
function seriesLines({ history, output }: Simulation, violation: Violation, lines: number): readonly string[] {
  const { series = '', timestampMs = 0 } = violation;
  const rows = new Map<string, { readonly timestampMs: number; arrivals: string; out: string }>();
  const rowOf = (sample: Parameters<typeof text>[0]) => {
    const row = rows.get(text(sample)) ?? { timestampMs: sample.timestampMs, arrivals: '', out: '' };
    rows.set(text(sample), row);
    return row;
  };
  for (const each of history.truths.get(series)?.deliveries ?? []) rowOf(each).arrivals += ` ${each.arrivedMs / 1000}`;
  for (const [i, each] of (output.series.get(series) ?? []).entries()) rowOf(each).out += outText(each, i);
  const sorted = [...rows].sort(([, x], [, y]) => x.timestampMs - y.timestampMs);
  const from = Math.max(0, sorted.findIndex(([, row]) => row.timestampMs >= timestampMs) - LINES_BEFORE);
  const shown = sorted.slice(from, from + lines);
  return [
    `${series}: sample, arrivals, output`,
    ...shown.map(([name, { arrivals, out }]) => `  ${name.padEnd(22)}${arrivals.padEnd(18)}${out}`.trimEnd()),
  ];
}

function outText({ epoch, reason, decidedMs, outOfOrder }: OutputSample, index: number): string {
  return ` #${index} in epoch ${epoch ?? '-'}${reason === undefined ? '' : `, ${reason} at ${decidedMs / 1000}`}${outOfOrder ? ', out of order' : ''}`;
}
