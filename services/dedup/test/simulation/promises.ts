// Applies the judges to every series and target of a world.
import type { Violation } from './invariants.ts';
import { type Delivery, type Emitted, judgeSeries, judgeTarget, UNDECIDED_MS } from './judge.ts';
import type { Output } from './output.ts';
import { askIncrease, askInstant, askLive, type TargetData } from './queries.ts';
import type { History } from './world/history.ts';
import { type Cluster, idOf, type Job, type Series, type World } from './world/world.ts';

/** The samples of each series, with the log time at which each came out. */
export type Stream = ReadonlyMap<string, readonly (Emitted & { readonly decidedMs: number })[]>;

/** The output of dedup, or that of the plain tracker. */
interface Judged extends Pick<Output, 'elections'> {
  readonly series: Stream;
}

export function* checkPromises(world: World, history: History, output: Judged): Iterable<Violation> {
  for (const [series, truth] of history.truths) {
    for (const breach of judgeSeries(truth, output.series.get(series) ?? [])) yield { ...breach, series };
  }
  for (const series of output.series.keys()) {
    if (!history.truths.has(series)) yield { rule: 'invented', detail: `no replica has the series ${series}` };
  }
  for (const cluster of world.clusters) {
    for (const job of cluster.jobs) {
      const up: Series = { name: 'up', cluster: cluster.name, job: job.name, absences: [] };
      const own = job.series.filter((series) => series.cluster === cluster.name);
      for (const target of isSkipped(job, cluster) ? [] : [[up], own])
        yield* checkScrapes(job, target, history, output);
      if (job.stamps === undefined) yield* checkQueries(world, cluster, own, history, output);
    }
  }
}

/** Scrapes that a live replica skips are not filled, and neither is a target that it never has. */
function isSkipped({ name }: Job, { replicas }: Cluster): boolean {
  return replicas.some(({ faults }) => faults.some(({ kind, job }) => kind === 'skipped' && job === name));
}

/** The promise of no gap. A target's scrapes are judged like the samples of a series, with the value of its counter. */
function* checkScrapes(job: Job, target: readonly Series[], history: History, output: Judged) {
  const ids = target.map(idOf);
  const [series = ''] = ids;
  const truth = history.truths.get(series);
  if (truth === undefined || !isFilled(job, target, truth.isCounter)) return;
  const tornMs = new Set(ids.flatMap((id) => history.lostMs.get(id) ?? []));
  const sent = ids.map((id) => history.truths.get(id)?.deliveries ?? []);
  const latestFirst = sent.flat().sort((x, y) => y.arrivedMs - x.arrivedMs);
  const beganMs = new Map(latestFirst.map((each) => [`${each.replica} ${each.timestampMs}`, each.arrivedMs]));
  const deliveries = scrapesOf(sent).map((each) => ({
    ...each,
    beganMs: beganMs.get(`${each.replica} ${each.timestampMs}`) ?? each.arrivedMs,
    isTorn: tornMs.has(each.timestampMs),
  }));
  const emitted = scrapesOf(ids.map((id) => output.series.get(id) ?? []));
  deliveries.sort((x, y) => x.arrivedMs - y.arrivedMs);
  for (const breach of judgeTarget({ ...truth, deliveries }, emitted)) yield { ...breach, series } satisfies Violation;
}

/**
 * Checks whether the promise of no gap holds for a target. It does not if its counters differ by replica, if the
 * replicas spell a bucket differently, or if a marker lies apart from a scrape with timestamps of its own.
 */
function isFilled(job: Job, target: readonly Series[], hasCounter: boolean): boolean {
  if ((job.isOwn === true && hasCounter) || target.some(({ only }) => only !== undefined)) return false;
  return job.stamps === undefined || target.every(({ absences }) => absences.length === 0);
}

/** Keeps one sample of each scrape, with the value of the first series: its first real one, or its earliest marker. */
function scrapesOf<
  Sample extends Pick<Delivery, 'replica' | 'timestampMs' | 'stale' | 'value'> & { arrivedMs?: number },
>(series: readonly (readonly Sample[])[]): Sample[] {
  const scrapes = new Map<string, Sample>();
  for (const [at, samples] of series.entries()) {
    for (const sample of samples) {
      const name = `${sample.replica} ${sample.timestampMs}`;
      const known = scrapes.get(name);
      const isBetter = known?.stale === true && (!sample.stale || (sample.arrivedMs ?? 0) < (known.arrivedMs ?? 0));
      if (known === undefined || isBetter) scrapes.set(name, at === 0 ? sample : { ...sample, value: NaN });
    }
  }
  return [...scrapes.values()];
}

function* checkQueries(world: World, cluster: Cluster, target: readonly Series[], history: History, output: Judged) {
  const [series = ''] = target.map(idOf);
  const interval = history.truths.get(series)?.interval;
  if (interval === undefined) return;
  const byName = <Sample>(of: (id: string) => readonly Sample[] | undefined): ReadonlyMap<string, readonly Sample[]> =>
    new Map(target.map((each) => [[each.name, each.variant ?? ''].join(' ').trim(), of(idOf(each)) ?? []]));
  const shifts = cluster.replicas.flatMap(({ faults }) => faults.filter(({ kind }) => kind === 'clock'));
  const data: TargetData = {
    interval,
    skewMs: shifts.reduce((sum, { byMs = 0 }) => sum + Math.abs(byMs), 0),
    sent: byName((id) => history.truths.get(id)?.deliveries),
    output: byName((id) => output.series.get(id)),
    untilMs: world.durationMs - UNDECIDED_MS,
    tornMs: target.flatMap((each) => history.lostMs.get(idOf(each)) ?? []),
  };
  const elected = output.elections.filter((each) => each.cluster === cluster.name).map(({ replica }) => replica);
  // If all replicas restart around a change of labels, none ends the old series, and a fill waits for an interval.
  const laterMs = world.stories.includes('roll') ? interval.longestMs : 0;
  const answers = [askInstant(data), askLive(data, laterMs), askIncrease(data, elected)];
  for (const wrong of answers) if (wrong !== undefined) yield { ...wrong, series } satisfies Violation;
}
