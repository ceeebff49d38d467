// Compares the values that Tandem has recorded, and the pages that it has sent, with Prometheus' answers.
import type { LogRecord } from '@tandem/log';
import { HEADER } from '@tandem/records';

import type { Post } from '../pager.ts';
import type { Points } from '../stage.ts';
import { type Edit, INTERVAL } from './rules.ts';
import { type Cluster, END, hasStopped, STEP } from './world.ts';

/** Recording rules may still wait for the samples of later times when the run ends. */
const LAST = END - 210;
/** The documented waits, in seconds: that of rules across clusters for a silent one, and that of a page. */
const PATIENCE = 120;
const PAGE_DELAY = 15;
/** The longest that a result depends on an earlier one. */
const RANGE = 60;

type Series = ReadonlyMap<string, Points>;

/** When both replicas die, dedup passes on the standby's last sample minutes later, and no rule waits for that. */
export function isInTime({ headers, timestampMs }: LogRecord): boolean {
  const ageMs = timestampMs - Number(headers[HEADER.receivedAtMs]);
  return ageMs <= PATIENCE * 1000;
}

/**
 * Returns the recorded values that are wrong or lacking.
 *
 * @param answers Prometheus' results from all samples, and from those that came in time
 */
export function wrongValues(
  recorded: Series,
  answers: readonly Series[],
  clusters: readonly Cluster[],
): readonly string[] {
  const all = [recorded, ...answers].flatMap((series) => [...series.keys()]);
  // Rules wait up to ten minutes for a cluster that falls ever further behind, which is beyond the end of the run.
  const lagsFrom = Math.min(LAST, ...clusters.flatMap(({ trouble, from }) => (trouble === 'lags' ? from : [])));
  const reached = Math.max(lagsFrom - RANGE, ...(recorded.get('fleet_sum')?.keys() ?? []));
  return [...new Set(all.filter((name) => /^(?:fleet|own)_/u.test(name)))].flatMap((name) => {
    const own = recorded.get(name) ?? new Map<number, number>();
    const last = lagsFrom < LAST && name.startsWith('fleet_') ? Math.min(LAST, reached) : LAST;
    return ticksUntil(last).flatMap((at) => {
      const found = queryAt(own, at);
      const wanted = answers.map((series) => series.get(name)?.get(at));
      const isRight = isAmong(found, wanted) && (found === undefined || own.has(at));
      if (isRight && found !== undefined && own.has(at - 0.001))
        return [`${name} has a stale marker just before ${at} s`];
      if (isRight || clusters.some((cluster) => isExcused(name, at, cluster))) return [];
      return [`${name} at ${at} s is ${own.has(at) ? found : 'lacking'}, and ${wanted[0]} in Prometheus`];
    });
  });
}

/** A sum over time may have a late sample in only some of its points. */
function isAmong(found: number | undefined, wanted: readonly (number | undefined)[]): boolean {
  const values = wanted.filter((value) => value !== undefined);
  return wanted.includes(found) || (found !== undefined && found > Math.min(...values) && found < Math.max(...values));
}

function isExcused(name: string, at: number, cluster: Cluster): boolean {
  const { trouble, from, length } = cluster;
  // A cluster's own rules wait for an hour, so those of a dead one have no later results.
  if (name.startsWith('own_'))
    return name.endsWith(` ${cluster.name}`) && hasStopped(cluster) && at > from - 2 * INTERVAL;
  const isTooLate = trouble === 'is cut off' && length > PATIENCE - 2 * INTERVAL;
  return isTooLate && at > from - INTERVAL && at < from + 1.2 * length + RANGE;
}

/** Returns what an instant query finds. */
function queryAt(points: Points, at: number): number | undefined {
  const last = Math.max(...[...points.keys()].filter((time) => time <= at && time > at - 300));
  const value = points.get(last);
  return Number.isNaN(value) ? undefined : value;
}

/** Returns the pages about live clusters that are lacking, late, doubled or made up. */
export function wrongPages(
  pages: readonly Post[],
  expected: Series,
  clusters: readonly Cluster[],
  edits: readonly Edit[],
): readonly string[] {
  const pauses = pausesOf(clusters, edits);
  const dueOf = (at: number): number => Math.max(at, ...pauses.flatMap(([from, to]) => (at >= from ? to : [])));
  const calm = clusters.filter(({ trouble }) => trouble === 'is calm').map(({ name }) => name);
  const alerts = [
    ...['Always', 'FromPast', 'FromSteps', 'Never'].map((name) => ({ name, cluster: undefined })),
    ...['Each', 'Own', 'OwnPast'].flatMap((name) => calm.map((cluster) => ({ name, cluster }))),
  ];
  return alerts.flatMap(({ name, cluster }) => {
    const firing = expected.get(['ALERTS', name, 'firing', ...(cluster === undefined ? [] : [cluster])].join(' '));
    const changes = ticksUntil(END - 2 * PAGE_DELAY).filter((at) => firing?.has(at) !== firing?.has(at - INTERVAL));
    const told = pages.filter((page) => page.name === name && page.cluster === cluster).map(({ at }) => at);
    const isPrompt = (at: number, index: number): boolean =>
      (told[index] ?? Infinity) >= at && (told[index] ?? Infinity) <= dueOf(at) + PAGE_DELAY + STEP;
    if (changes.every(isPrompt) && (told[changes.length] ?? END) > END - 2 * PAGE_DELAY) return [];
    return [
      `${name} ${cluster ?? ''} fires and resolves at ${told.join(', ')}, and in Prometheus at ${changes.join(', ')}`,
    ];
  });
}

/** Returns the times in which the manual allows pages to wait. */
function pausesOf(clusters: readonly Cluster[], edits: readonly Edit[]): readonly (readonly [number, number])[] {
  return edits.flatMap(({ at, by, what }, index) => {
    // A cluster that stops just before a restart cannot be told from one that has yet to try again.
    const isNear = ({ trouble, from }: Cluster): boolean => trouble !== 'is calm' && Math.abs(at - from) <= 30;
    if (by === 'restart') return clusters.some(isNear) ? [[at - INTERVAL, at + 45] as const] : [];
    const before = edits[index - 1];
    const isAgain =
      before !== undefined && at - before.at < 75 && [what, before.what].every((each) => each.startsWith('renames'));
    return isAgain ? [[before.at + 45, at + 75] as const] : [];
  });
}

function ticksUntil(last: number): readonly number[] {
  return Array.from({ length: Math.floor(last / INTERVAL) }, (_, tick) => (tick + 1) * INTERVAL);
}
