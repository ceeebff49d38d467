// States the promises of rules as a user sees them: the values in the store, and the pages.
import type { LogRecord } from '@tandem/log';
import { HEADER } from '@tandem/records';

import type { Post } from '../pager.ts';
import type { Points } from '../stage.ts';
import { INTERVAL } from './rules.ts';
import { type Cluster, END, hasStopped, STEP } from './world.ts';

/** Recording rules may still wait for the samples of later times when the run ends. */
const LAST = END - 210;
/** The documented waits, in seconds: that of rules across clusters for a silent one, and that of a page. */
const PATIENCE = 120;
const PAGE_DELAY = 15;
/** The longest that a result depends on an earlier one. */
const RANGE = 60;

type Series = ReadonlyMap<string, Points>;

/** When both replicas die, dedup passes on the standby's last sample minutes later, and no rule waits that long. */
export function isInTime({ headers, timestampMs }: LogRecord): boolean {
  const ageMs = timestampMs - Number(headers[HEADER.receivedAtMs]);
  return ageMs <= PATIENCE * 1000;
}

/** Returns the recorded values that are wrong or lacking. */
export function wrongValues(recorded: Series, expected: Series, clusters: readonly Cluster[]): readonly string[] {
  const names = new Set([...recorded.keys(), ...expected.keys()].filter((name) => /^(?:fleet|own)_/u.test(name)));
  return [...names].flatMap((name) => {
    const own = recorded.get(name) ?? new Map<number, number>();
    return ticksUntil(LAST).flatMap((at) => {
      const [found, wanted] = [queryAt(own, at), expected.get(name)?.get(at)];
      const isLacking = wanted !== undefined && !own.has(at);
      if ((found === wanted && !isLacking) || clusters.some((cluster) => isExcused(name, at, cluster))) return [];
      return [`${name} at ${at} s is ${isLacking ? 'lacking' : found}, and ${wanted} in Prometheus`];
    });
  });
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
export function wrongPages(pages: readonly Post[], expected: Series, clusters: readonly Cluster[]): readonly string[] {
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
      (told[index] ?? Infinity) >= at && (told[index] ?? Infinity) <= at + PAGE_DELAY + STEP;
    if (changes.every(isPrompt) && (told[changes.length] ?? END) > END - 2 * PAGE_DELAY) return [];
    return [
      `${name} ${cluster ?? ''} fires and resolves at ${told.join(', ')}, and in Prometheus at ${changes.join(', ')}`,
    ];
  });
}

function ticksUntil(last: number): readonly number[] {
  return Array.from({ length: last / INTERVAL }, (_, tick) => (tick + 1) * INTERVAL);
}
