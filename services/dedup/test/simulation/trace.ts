import type { Findings } from './checks/findings.ts';
import { successionsOf, type Term, termsOf } from './model/terms.ts';
import { type EmittedSample, keyTextOf } from './output.ts';
import type { Simulation } from './simulation.ts';
import { sampleText } from './world/prometheus.ts';
import { type Entry, keyOf } from './world/records.ts';
import type { Cluster, Replica, World } from './world/world.ts';

/** The maximum number of event lines per key. */
const MAX_EVENTS = 400;

/**
 * Formats a run's world and violations, and the records and output of the affected clusters. Times are seconds since
 * the world began.
 */
export function traceOf(simulation: Simulation): string {
  const { world, findings, consumer } = simulation;
  const lines = [...worldLines(world), `  consumer ${JSON.stringify(consumer)}`, ...findings.lines()];
  const affected = new Set(findings.violations.map(({ cluster }) => cluster));
  for (const cluster of world.clusters) {
    const key = keyTextOf(keyOf(cluster));
    if (affected.has(key)) lines.push(`events of ${key}:`, ...eventLines(eventsOf(simulation, cluster), findings));
  }
  return lines.join('\n');
}

export function worldLines(world: World): readonly string[] {
  return [
    `seed ${world.seed}: ${world.scenario}, ${world.durationMs / 1000} s, ${world.partitions} partitions, idle timeout ${world.idleTimeoutMs / 1000} s, forgotten after ${world.forgetAfterMs / 1000} s`,
    ...world.outages.map(({ fromMs, untilMs }) => `  ingest is down ${fromMs / 1000}–${untilMs / 1000}`),
    ...world.clusters.flatMap(clusterLines),
  ];
}

function clusterLines({ name, partition, shards, targets, replicas }: Cluster): readonly string[] {
  const scraped = targets.map((target) => {
    const series = target.series.map((truth) => truth.name).join(' ');
    return `${target.name} (every ${target.intervalMs / 1000} s: ${series})`;
  });
  const place = shards === undefined ? `in partition ${partition}` : `in ${shards} shards, elected in ${partition}`;
  return [`  ${name ?? 'no pair'} ${place}: ${scraped.join(', ')}`, ...replicas.map(replicaLine)];
}

function replicaLine({ name, phases, faults, ...settings }: Replica): string {
  const happens = faults.map(({ kind, fromMs, untilMs, ...more }) =>
    [kind, `${fromMs / 1000}–${untilMs / 1000}`, ...Object.values(more).map(String)].join(' '),
  );
  const shown = Object.entries(settings).map(([setting, value]) => `${setting} ${JSON.stringify(value)}`);
  return `    ${name}: ${shown.join(', ')}, phases ${[...phases.values()].join(' ')}; ${happens.join(', ') || 'nothing happens'}`;
}

interface KeyEvents {
  readonly key: string;
  readonly entries: readonly Entry[];
  readonly terms: readonly Term[];
  readonly emitted: readonly EmittedSample[];
}

function eventsOf({ world, history, output }: Simulation, cluster: Cluster): KeyEvents {
  const key = keyTextOf(keyOf(cluster));
  const entries = history.filter((entry) => entry.cluster === cluster);
  const successions = successionsOf(cluster, world, output);
  const { terms } =
    cluster.name === undefined ? { terms: [] } : termsOf(history, cluster, { ...world, ...successions });
  return { key, entries, terms, emitted: output.samples.get(key) ?? [] };
}

/** Lists the records of the series that the violations mention. */
export function eventLines({ key, entries, terms, emitted }: KeyEvents, findings: Findings): readonly string[] {
  const affected = findings.violations
    .filter((violation) => violation.cluster === key)
    .flatMap(({ detail }) => detail.match(/\w+\{[^}]*\}/g) ?? []);
  const series = new Set(affected);
  const wanted = (name: string): boolean => series.size === 0 || series.has(name);
  const lines = entries.flatMap((entry) => entryLines(entry, terms, emitted, wanted));
  const surplus = lines.length - MAX_EVENTS;
  if (surplus <= 0) return lines;
  // Most failures are near a seam, so the excerpt is centred on the first one.
  const at = lines.findIndex((line) => line.includes('is elected with epoch 2'));
  const from = Math.max(0, Math.min(at - MAX_EVENTS / 2, surplus));
  return [`  … ${from} lines`, ...lines.slice(from, from + MAX_EVENTS), `  … ${surplus - from} lines`];
}

function entryLines(
  entry: Entry,
  terms: readonly Term[],
  emitted: readonly EmittedSample[],
  wanted: (series: string) => boolean,
): readonly string[] {
  const { offset, atMs, replica, shard, attempt } = entry;
  const samples = entry.samples.filter(({ series }) => wanted(series));
  const came = emitted.filter((out) => out.sourceOffset === offset && wanted(out.series));
  const elected = terms.filter((term) => term.offset === offset);
  if (samples.length + came.length + elected.length === 0) return [];
  const head = `  ${offset} at ${atMs / 1000} ${replica.name}/${shard}${attempt > 1 ? ` again (${attempt})` : ''}`;
  return [
    ...elected.map(({ epoch }) => `${head}: ${replica.name} is elected with epoch ${epoch}`),
    `${head}: ${samples.map((sample) => `${sampleText(sample)}=${valueText(sample)}`).join(' ')}`,
    ...(came.length === 0 ? [] : [`      out in epoch ${came[0]?.epoch ?? 0}: ${came.map(outText).join(' ')}`]),
  ];
}

function outText(out: EmittedSample): string {
  return `${sampleText(out)}${out.stale ? '=stale' : ''}`;
}

function valueText({ value, stale }: { readonly value: number; readonly stale: boolean }): string {
  return stale ? 'stale' : String(Math.round(value * 100) / 100);
}
