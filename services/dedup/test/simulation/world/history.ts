import type { Delivery, SeriesTruth } from '../judge.ts';
import { shownMs } from './jump.ts';
import { type Request, send } from './queues.ts';
import { Random } from './random.ts';
import { scrapeCluster, type Scraped } from './scrapes.ts';
import { idOf, type Series, type World } from './world.ts';

const QUEUES_APART_MS = 30_000;
/** A replica that is cut off for this long counts as stopped, so the rest of its last scrape is not waited for. */
const STOPPED_MS = 10_000;

/** The default of `ingest.max_future`. A Prometheus behind a tracker has the same limit. */
const MAX_FUTURE_MS = 600_000;

/** Everything that the senders of a world did. */
export interface History {
  /** The requests in the order of their arrival. */
  readonly requests: readonly Request[];
  /** What the judge knows about each series, by its ID. */
  readonly truths: ReadonlyMap<string, SeriesTruth>;
  /** The timestamps of each series that came long after the rest of their scrape, or never. */
  readonly lostMs: ReadonlyMap<string, readonly number[]>;
}

export function historyOf(world: World): History {
  const random = new Random(world.seed ^ 0x5eed);
  const truths = new Map<string, SeriesTruth>();
  const lostMs = new Map<string, number[]>();
  const all = world.clusters.flatMap((cluster) => {
    const { samples, intervals } = scrapeCluster(cluster, world.durationMs, random);
    const tried = [...samples].flatMap(([replica, scraped]) => send(world, cluster, replica, scraped, random));
    const requests = tried.flatMap((request) => withoutFarFuture(request, world));
    requests.sort((x, y) => x.atMs - y.atMs);
    const deliveries = new Map<Series, Delivery[]>(Array.from(intervals.keys(), (series) => [series, []]));
    const heardMs = new Map<string, number[]>(cluster.replicas.map(({ name }) => [name, []]));
    for (const { atMs, replica, samples: sent } of requests) {
      heardMs.get(replica.name)?.push(atMs);
      for (const sample of sent)
        deliveries.get(sample.series)?.push({ ...sample, replica: replica.name, arrivedMs: atMs });
    }
    const arrivals = new Map(
      requests.toReversed().flatMap(({ atMs, samples: sent }) => sent.map((each) => [each, atMs] as const)),
    );
    for (const [{ faults }, scraped] of samples) {
      const firstMs = new Map<number, number>();
      const arrivalOf = (each: Scraped): number => arrivals.get(each) ?? Infinity;
      for (const each of scraped)
        firstMs.set(each.scrapedMs, Math.min(firstMs.get(each.scrapedMs) ?? Infinity, arrivalOf(each)));
      const isLost = (each: Scraped): boolean => {
        const beganMs = firstMs.get(each.scrapedMs) ?? 0;
        const isCut = faults.some(
          ({ kind, fromMs }) => kind === 'cut' && fromMs >= beganMs && fromMs < arrivalOf(each),
        );
        return arrivalOf(each) > beganMs + (isCut ? STOPPED_MS : QUEUES_APART_MS);
      };
      for (const { series, timestampMs } of scraped.filter(isLost)) {
        lostMs.set(idOf(series), [...(lostMs.get(idOf(series)) ?? []), timestampMs]);
      }
    }
    for (const [series, interval] of intervals) {
      truths.set(idOf(series), {
        interval,
        isCounter: /_(?:total|bucket)$/u.test(series.name),
        hasOwnStamps: cluster.jobs.some((job) => job.stamps !== undefined && job.series.includes(series)),
        deliveries: deliveries.get(series) ?? [],
        heardMs,
        endMs: world.durationMs,
      });
    }
    return requests;
  });
  return { requests: all.sort((x, y) => x.atMs - y.atMs), truths, lostMs };
}

/** Leaves out the samples that both ingest and the tracker's store refuse. */
function withoutFarFuture(request: Request, { jump }: World): Request | readonly Request[] {
  const nowMs = Math.max(request.atMs, shownMs(jump, 'ingest', request.atMs));
  const samples = request.samples.filter(({ timestampMs }) => timestampMs <= nowMs + MAX_FUTURE_MS);
  return samples.length === 0 ? [] : { ...request, samples };
}
