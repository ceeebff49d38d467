// A pair of Prometheus servers or vmagents, as far as their requests show. Times are seconds since the play began.
import { entryOf } from '@tandem/runtime/maps';

export type Labels = Readonly<Record<string, string>>;
export type Replica = 'a' | 'b';

/** One line of an exposition, or one result of a rule. `stampedAt` is a timestamp of its own. */
export type Line = readonly [name: string, labels: Labels, value: number, stampedAt?: number];

/** A scrape target, or a rule group. */
export interface Loop {
  readonly labels?: Labels;
  readonly every: number;
  readonly phases: Readonly<Record<Replica, number>>;
  /** A rule group has no `up`, and neither has a target with a keep-list. */
  readonly hasUp?: boolean;
  /** Returns `down` for a failed scrape, `skipped` for one that does not happen, and nothing without the target. */
  shows(replica: Replica, at: number): readonly Line[] | 'down' | 'skipped' | undefined;
}

export interface Pair {
  readonly seconds: number;
  readonly loops: readonly Loop[];
  /** The number of queues of each replica. Each sends what it has every five seconds. */
  readonly shards?: number;
  /** The replica reads new samples from its write-ahead log at this interval. By default it queues them at once. */
  readonly readsEvery?: number;
  /** vmagent promises no order, sends whatever timestamp an exporter shows, and ends a removed target at once. */
  readonly isVmagent?: boolean;
  /** The replica names of another pair, which sends a series under this cluster's name every five seconds. */
  readonly guests?: readonly [string, string];
  /** Whether the exporters set their own `cluster` label, so that ingest marks every request of the pair as a guest's. */
  readonly areGuests?: boolean;
  /** The time for which Tandem takes no requests. Replica b then delivers its backlog three seconds before a. */
  readonly outage?: readonly [from: number, until: number];
  /** The time for which a replica's process does not run. It loses its queues, and forgets the series that it had. */
  readonly stops?: Partial<Record<Replica, readonly [from: number, until: number]>>;
}

export interface Sample {
  /** The name and the labels as one text, which identifies the series. */
  readonly series: string;
  readonly labels: Labels;
  readonly at: number;
  readonly value: number | 'stale';
}

export type SeriesIdentity = Pick<Sample, 'series' | 'labels'>;

export interface Sent extends Sample {
  /** When the replica queued it. */
  readonly writtenAt: number;
  /** When its request arrived. */
  readonly arrivedAt: number;
}

export interface Request {
  readonly at: number;
  readonly replica: string;
  readonly samples: readonly Sent[];
  readonly isGuest?: true;
}

const DEADLINE = 5;
/** Prometheus ends a removed target this many intervals after the scrape that it would have had next. */
const REMOVAL_INTERVALS = 1.1;

export function seriesOf(labels: Labels): string {
  return JSON.stringify(Object.entries(labels).toSorted(([x], [y]) => (x < y ? -1 : 1)));
}

/** Returns the requests of both replicas in the order of their arrival. Replica a sends first, and so is elected. */
export function requestsOf(pair: Pair): readonly Request[] {
  const ofA = requestsOfReplica(pair, 'a');
  const ofB = requestsOfReplica(pair, 'b').filter(({ at }) => at > (ofA[0]?.at ?? 0));
  const guests = guestRequests(pair).filter(({ at }) => at > (ofA[0]?.at ?? 0));
  const own = [...ofA, ...ofB].map((request): Request =>
    pair.areGuests === true ? { ...request, isGuest: true } : request,
  );
  return [...own, ...guests].toSorted((x, y) => x.at - y.at);
}

function guestRequests({ seconds, guests }: Pair): readonly Request[] {
  if (guests === undefined) return [];
  const shows = (): Line[] => [['elections_total', {}, 1]];
  const loops = [
    { labels: { job: 'tandem', instance: 'host' }, every: 5, phases: { a: 1, b: 3 }, hasUp: false, shows },
  ];
  const requests = [...requestsOfReplica({ seconds, loops }, 'a'), ...requestsOfReplica({ seconds, loops }, 'b')];
  return requests.map((request) => ({ ...request, replica: guests[request.replica === 'a' ? 0 : 1], isGuest: true }));
}

function requestsOfReplica(pair: Pair, replica: Replica): readonly Request[] {
  const { shards = 1, readsEvery } = pair;
  const [stopsAt = Infinity, startsAt = Infinity] = pair.stops?.[replica] ?? [];
  const [downAt = Infinity, upAt = Infinity] = pair.outage ?? [];
  const backAt = upAt + (replica === 'a' ? 3 : 0);
  const batches = new Map<number, Sent[]>();
  for (const sample of pair.loops.flatMap((loop) => samplesOf(loop, replica, pair))) {
    const shard = shards === 1 ? 0 : hashOf(sample.series + replica) % shards;
    const phase = (shard * DEADLINE) / shards + (replica === 'a' ? 0.1 : 0.45);
    const readAt = readsEvery === undefined ? sample.writtenAt : Math.ceil(sample.writtenAt / readsEvery) * readsEvery;
    const sentAt = Math.floor((readAt - phase) / DEADLINE + 1) * DEADLINE + phase;
    // A backlog is sent thirty times as fast as it grew.
    const arrivedAt = rounded(sentAt >= downAt ? Math.max(sentAt, backAt + (sentAt - downAt) / 30) : sentAt);
    if (sample.writtenAt < startsAt && arrivedAt >= stopsAt) continue;
    const batch = batches.get(arrivedAt) ?? [];
    batches.set(arrivedAt, batch);
    batch.push({ arrivedAt, ...sample });
  }
  return [...batches]
    .toSorted(([x], [y]) => x - y)
    .map(([at, samples]) => ({ at, replica, samples: samples.toSorted((x, y) => x.writtenAt - y.writtenAt) }));
}

function samplesOf(loop: Loop, replica: Replica, pair: Pair): readonly Omit<Sent, 'arrivedAt'>[] {
  const { seconds, isVmagent = false } = pair;
  const [stopsAt = Infinity, startsAt = Infinity] = pair.stops?.[replica] ?? [];
  const samples: Omit<Sent, 'arrivedAt'>[] = [];
  const newest = new Map<string, number>();
  const identify = identifier(loop);
  let tracked = new Map<string, Labels>();
  let answered = tracked;
  for (let at = loop.phases[replica]; at < seconds; at = rounded(at + loop.every)) {
    if (at >= stopsAt && at - loop.every < startsAt) tracked = new Map();
    const shown = at >= stopsAt && at < startsAt ? 'skipped' : loop.shows(replica, at);
    if (shown === 'skipped') continue;
    // Prometheus stamps the markers of a removed target with the time at which its loop wakes, and not with a scrape's.
    const removedAt = rounded(isVmagent ? at - 0.9 * loop.every : at + 0.002);
    const removalWrittenAt = isVmagent ? removedAt : at + REMOVAL_INTERVALS * loop.every;
    const writtenAt = shown === undefined ? removalWrittenAt : at;
    // vmagent ends the series of a removed target again if its last scrape has failed.
    const before = shown === undefined && isVmagent ? new Map([...answered, ...tracked]) : tracked;
    const write = (series: string, labels: Labels, timestamp: number, value: Sample['value']): void => {
      const newestAt = newest.get(series) ?? -Infinity;
      if (timestamp <= newestAt && !isVmagent) return;
      newest.set(series, timestamp);
      samples.push({ series, labels, at: timestamp, value, writtenAt });
    };
    tracked = new Map();
    for (const [name, own, value, stampedAt] of linesOf(loop, shown)) {
      const { series, labels } = identify(name, own);
      write(series, labels, rounded(stampedAt ?? at), value);
      if (stampedAt === undefined || isVmagent) tracked.set(series, labels);
    }
    if (shown !== 'down') answered = tracked;
    // vmagent aligns the timestamps of samples, but gives stale markers the real time (lib/promscrape/scrapework.go).
    const endAt = shown === undefined ? removedAt : rounded(isVmagent ? at + 0.001 : at);
    for (const [series, labels] of before) if (!tracked.has(series)) write(series, labels, endAt, 'stale');
  }
  return samples;
}

/** Returns a function that gives a loop's line its series. It works that out once for all scrapes. */
function identifier(loop: Loop): (name: string, own: Labels) => SeriesIdentity {
  const known = new Map<string, SeriesIdentity>();
  return (name, own) =>
    entryOf(known, name + JSON.stringify(own), () => {
      const all = Object.entries({ ...loop.labels, ...own, __name__: name });
      const labels = Object.fromEntries(all.filter(([, text]) => text !== ''));
      return { series: seriesOf(labels), labels };
    });
}

function linesOf({ hasUp = true }: Loop, shown: readonly Line[] | 'down' | undefined): readonly Line[] {
  if (shown === undefined) return [];
  const lines = shown === 'down' ? [] : shown;
  if (!hasUp) return lines;
  return [...lines, ['up', {}, Number(shown !== 'down')], ['scrape_samples_scraped', {}, lines.length]];
}

function rounded(seconds: number): number {
  return Math.round(seconds * 1000) / 1000;
}

function hashOf(text: string): number {
  let hash = 0;
  for (let at = 0; at < text.length; at++) hash = (hash * 31 + text.charCodeAt(at)) % 65_521;
  return hash;
}
