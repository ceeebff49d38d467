import { partitionOf } from '@tandem/log';
import { shardKey } from '@tandem/records';

import { SETTINGS } from '../../support/pipeline.ts';
import type { SimulatedStorage } from '../../support/simulated-log.ts';
import { isStored } from '../checks/elections.ts';
import type { Findings } from '../checks/findings.ts';
import { checkWrongClock, hasWrongClock } from '../checks/samples.ts';
import { checkKey } from '../checks/seams.ts';
import type { CameLate } from '../checks/watermarks.ts';
import { type TermView, viewsOf } from '../model/term-view.ts';
import type { Term } from '../model/terms.ts';
import { type EmittedSample, keyTextOf, type Output } from '../output.ts';
import type { Entry } from '../world/records.ts';
import { type Cluster, faultsOf, TENANT } from '../world/world.ts';
import { type BarrierEntry, barriersOf, termsOfShard } from './barriers.ts';
import type { SpreadWorld } from './spread-world.ts';

/** The watermark waits this long for a silent key. */
const WATERMARK_TIMEOUT_MS = SETTINGS.watermark.timeoutMs;

interface ShardRun {
  readonly key: string;
  readonly cluster: Cluster;
  readonly shard: number;
  readonly barriers: readonly BarrierEntry[];
  readonly entries: readonly Entry[];
  readonly terms: readonly Term[];
  readonly views: readonly TermView[];
}

export interface SpreadRun {
  readonly world: SpreadWorld;
  readonly storage: SimulatedStorage;
  readonly entries: readonly Entry[];
  readonly output: Output;
}

export function shardRuns(cluster: Cluster, { storage, entries, output }: SpreadRun): readonly ShardRun[] {
  const { name = '', shards = 1 } = cluster;
  return Array.from({ length: shards }, (_, shard) => {
    const bytes = shardKey(TENANT, name, shard);
    const key = keyTextOf(bytes);
    const partition = partitionOf(bytes, storage.partitions);
    const own = entries.filter((entry) => entry.cluster === cluster && entry.clusterShard === shard);
    const barriers = barriersOf(storage, { cluster: name, shard, partition });
    const terms = termsOfShard(barriers, own);
    const views = viewsOf(terms, own, output.samples.get(key) ?? []);
    return { key, cluster, shard, barriers, entries: own, terms, views };
  });
}

/** P3, P4: Each shard passes the checks of an ordinary cluster, and all shards follow the same elections. */
export function checkShards(cluster: Cluster, run: SpreadRun, findings: Findings): void {
  const shards = shardRuns(cluster, run);
  const epochs = new Set(run.output.elections.get(`${TENANT}/${cluster.name ?? ''}`)?.map(({ epoch }) => epoch));
  for (const shard of shards) {
    const emitted = run.output.samples.get(shard.key) ?? [];
    const check = hasWrongClock(cluster) ? checkWrongClock : checkKey;
    check({ ...shard, emitted }, run.world, findings);
    checkBarriers(shard, run, findings);
    findings.count('records of shards', shard.entries.length);
    findings.count('samples out of shards', emitted.length);
  }
  findings.count('elections of spread clusters', epochs.size);
  if (hasWrongClock(cluster)) return;
  checkSameScrape(cluster, shards, findings);
  countFillSwitches(cluster, shards, findings);
}

/** P1, P6: Each election has exactly one barrier, in epoch order, and nothing is emitted without one. */
function checkBarriers(shard: ShardRun, { output, storage }: SpreadRun, findings: Findings): void {
  const { key, cluster, barriers, views } = shard;
  const elections = output.elections.get(`${TENANT}/${cluster.name ?? ''}`) ?? [];
  const decided = elections.map(({ epoch, replica, reason }) => `${epoch} ${replica} ${reason}`);
  const delivered = barriers
    .filter(({ barrier }) => barrier.replica !== null)
    .map(({ barrier: { epoch, replica, reason } }) => `${epoch} ${replica ?? ''} ${reason}`);
  if (delivered.join() !== decided.join()) {
    findings.violate('P1', key, `the barriers are ${delivered.join(', ')}, the elections ${decided.join(', ')}`);
  }
  if (isForgotten(shard) && isStored(storage, partitionOf(Buffer.from(key), storage.partitions), key) !== false) {
    findings.violate('P11', key, 'it is forgotten, and stands in clusters');
  }
  const emitted = output.samples.get(key) ?? [];
  const known = new Set(views.map(({ term }) => term.epoch));
  const stray = emitted.find(({ epoch }) => !known.has(epoch));
  if (stray !== undefined) findings.violate('P2', key, `samples come out under epoch ${stray.epoch}`);
}

/** Checks whether the cluster is forgotten and the shard has received nothing since the vacancy. */
function isForgotten({ barriers, entries }: ShardRun): boolean {
  const last = barriers.at(-1);
  const end = barriers.findLast(({ barrier }) => barrier.reason === 'idle');
  if (last?.barrier.reason !== 'forgotten' || end === undefined) return false;
  return !entries.some(({ offset }) => offset > end.offset);
}

/**
 * P4: A target's series that end at the same scrape continue at the same scrape of the successor, in all shards. This
 * covers only series that are in every scrape and are never held back.
 */
function checkSameScrape(cluster: Cluster, shards: readonly ShardRun[], findings: Findings): void {
  const epochs = new Set(shards.flatMap(({ terms }) => terms.map(({ epoch }) => epoch)));
  for (const epoch of epochs) {
    for (const { name } of cluster.targets) {
      const cuts = shards.flatMap((shard) => cutsOf(shard, epoch, name));
      const lasts = new Set(cuts.map(({ lastMs }) => lastMs));
      const intervals = new Set(cuts.map(({ intervalMs }) => intervalMs));
      if (cuts.length < 2 || lasts.size !== 1 || intervals.size !== 1) continue;
      findings.count('targets cut at one place in all shards');
      const firsts = new Set(cuts.map(({ firstMs }) => firstMs));
      if (firsts.size === 1) continue;
      const detail = cuts.map(({ series, firstMs }) => `${series} at ${firstMs / 1000}`).join(', ');
      findings.violate('P4', shards[0]?.key ?? '', `epoch ${epoch} begins at different scrapes: ${detail}`);
    }
  }
}

/** Checks whether a replica ever fails to scrape the target, in which case some scrapes lack series. */
function loses({ replicas }: Cluster, name: string, target: string): boolean {
  const replica = replicas.find((each) => each.name === name);
  return replica !== undefined && faultsOf(replica, 'lost-target').some((fault) => fault.target === target);
}

interface Cut {
  readonly series: string;
  readonly lastMs: number;
  readonly intervalMs: number;
  readonly firstMs: number;
}

/** Returns where a target's steady series switched to the given epoch in one shard. */
function cutsOf({ cluster, views }: ShardRun, epoch: number, target: string): readonly Cut[] {
  const view = views.find(({ term }) => term.epoch === epoch);
  if (view?.term.previous === undefined || loses(cluster, view.term.replica, target)) return [];
  return [`up{${target}}`, `temperature{${target}}`].flatMap((series) => {
    const known = view.known.get(series);
    const first = view.emitted.find((out) => out.series === series);
    const isMarked = known?.last.stale === true || first?.stale === true;
    if (known?.intervalMs === undefined || first === undefined || isMarked) return [];
    // All scrapes up to the switch must have arrived while the seam was open.
    const scraped = view.candidates.filter(({ sample }) => sample.series === series);
    const inTime = scraped.every(
      ({ entry, sample }) => entry.offset <= view.seamEndOffset || sample.timestampMs > first.timestampMs,
    );
    return inTime
      ? [{ series, lastMs: known.last.timestampMs, intervalMs: known.intervalMs, firstMs: first.timestampMs }]
      : [];
  });
}

/**
 * Finds the barriers that arrived after the watermark had stopped waiting. Their epochs may emit late samples (W2).
 */
export function lateBarriers(run: SpreadRun): CameLate | undefined {
  const late = new Set<string>();
  const spread = run.world.clusters.filter(({ shards }) => shards !== undefined);
  for (const { key, entries, terms } of spread.flatMap((cluster) => shardRuns(cluster, run))) {
    for (const term of terms) {
      const { epoch, offset, electedAtMs, previous, fromOffset } = term;
      const seen = entries.filter((entry) => entry.offset < offset && entry.replica.name === previous?.replica);
      const since = fromOffset === undefined ? seen.at(-1) : entries.find((entry) => entry.offset === fromOffset);
      if (electedAtMs - (since?.atMs ?? -Infinity) >= WATERMARK_TIMEOUT_MS) late.add(`${key} ${epoch}`);
    }
  }
  return late.size === 0 ? undefined : (key, epoch) => late.has(`${key} ${epoch}`);
}

/** A switch of one series to the standby or back. */
interface Crossing {
  readonly target: string;
  readonly fromMs: number;
  readonly toMs: number;
}

/**
 * P14: A target's series that leave one replica at the same scrape continue at the same scrape of the other.
 * Deviations are only counted, because queue shards may be seconds apart and counters may be held back.
 */
function countFillSwitches({ name = '' }: Cluster, shards: readonly ShardRun[], findings: Findings): void {
  const places = new Map<string, { readonly toMs: Set<number>; readonly shards: Set<number> }>();
  for (const { shard, views } of shards) {
    for (const { target, fromMs, toMs } of views.flatMap(({ emitted }) => crossingsOf(emitted))) {
      const place = `${name} ${target} ${fromMs}`;
      const known = places.get(place) ?? { toMs: new Set(), shards: new Set() };
      known.toMs.add(toMs);
      known.shards.add(shard);
      places.set(place, known);
    }
  }
  for (const { toMs, shards: involved } of places.values()) {
    const where = toMs.size === 1 ? 'one scrape' : 'different scrapes';
    if (involved.size > 1) findings.count(`targets that are filled, over in several shards at ${where}`);
  }
}

function crossingsOf(emitted: readonly EmittedSample[]): readonly Crossing[] {
  const last = new Map<string, EmittedSample>();
  return emitted.flatMap((out) => {
    const before = last.get(out.series);
    last.set(out.series, out);
    const isCrossing = before !== undefined && (before.fill === undefined) !== (out.fill === undefined);
    if (!isCrossing || before.stale || out.stale) return [];
    const target = out.series.slice(out.series.indexOf('{'));
    return [{ target, fromMs: before.timestampMs, toMs: out.timestampMs }];
  });
}
