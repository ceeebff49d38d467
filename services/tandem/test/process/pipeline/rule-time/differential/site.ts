// One more cluster, whose requests go through ingest. Its senders change their labels, or send series of other names.
import type { SeriesInput } from '@tandem/remote-write';
import type { Random } from '@tandem/testing';

import { type Agent, homeOf, type Labels, SCRAPE_INTERVAL, scraped } from '../agents.ts';
import type { Cluster } from './world.ts';

export const SITE_EVENTS = [
  'gains its replica label',
  'loses its replica label',
  'has guests that come and end',
  'has a scrape target of another name that comes and ends',
  'monitors the others and dies',
] as const;

/** Lower seeds have no site. From this one on, the events take turns. */
export const FIRST_SITE_SEED = 100_000;

const NAME = 'site';
/** No sender calls itself by this name. */
const GUEST = 'db';
const JOB = 'node';
const STANDBY_OFFSET = 9;

export interface Site extends Cluster {
  readonly event: (typeof SITE_EVENTS)[number];
}

export function siteOf(seed: number, random: Random): Site | undefined {
  const event = SITE_EVENTS[seed % SITE_EVENTS.length];
  if (seed < FIRST_SITE_SEED || event === undefined) return undefined;
  return {
    event,
    name: NAME,
    partition: homeOf(NAME),
    trouble: event === 'monitors the others and dies' ? 'dies' : 'is calm',
    from: random.between(100, 250),
    length: random.between(45, 150),
    offsets: [random.between(0, 13)],
  };
}

export function sendersOf(site: Site, others: readonly Cluster[]): readonly Agent[] {
  return ['a', 'b'].map((replica) => ({
    from: 1 + (site.offsets[0] ?? 0) + (replica === 'a' ? 0 : STANDBY_OFFSET),
    scrape: (at) => {
      const labels = externalLabelsOf(site, replica, at);
      if (labels === undefined) return [];
      const own = ['a', 'b', 'c'].flatMap((instance) => scraped(at, { ...labels, job: JOB, instance }, ['up', 'x']));
      return [[...own, ...guestsOf(site, others, labels, at)]];
    },
  }));
}

/** Returns `undefined` while a replica does not run. The standby stops first, so it has nothing to add at the end. */
function externalLabelsOf({ event, trouble, from }: Site, replica: string, at: number): Labels | undefined {
  const paired = { cluster: NAME, __replica__: replica };
  const single = replica === 'a' ? { cluster: NAME } : undefined;
  const hasChanged = at >= (replica === 'a' ? from : from - SCRAPE_INTERVAL);
  if (event === 'gains its replica label')
    return at >= (replica === 'a' ? from : from + SCRAPE_INTERVAL) ? paired : single;
  if (event === 'loses its replica label') return hasChanged ? single : paired;
  return trouble === 'dies' && hasChanged ? undefined : paired;
}

function guestsOf(site: Site, others: readonly Cluster[], labels: Labels, at: number): readonly SeriesInput[] {
  const { event, from, length } = site;
  const guest = { ...labels, cluster: GUEST, job: JOB, instance: 'a' };
  if (event === 'monitors the others and dies') {
    const watched = others.flatMap(({ name }) => scraped(at, { ...guest, cluster: name }, ['watched']));
    return [...watched, ...scraped(at, guest, ['x'])];
  }
  if (at < from || at >= from + length + SCRAPE_INTERVAL) return [];
  const isStale = at >= from + length;
  if (event === 'has guests that come and end') return scraped(at, guest, ['x'], isStale);
  if (event === 'has a scrape target of another name that comes and ends')
    return scraped(at, { ...guest, instance: 'd' }, ['up', 'x'], isStale);
  return [];
}
