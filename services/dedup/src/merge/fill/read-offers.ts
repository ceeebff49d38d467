// Reads from the log what a standby has of some targets.
import { isUpKey, upKeyOf } from '@tandem/remote-write';
import { entryOf } from '@tandem/runtime/maps';
import { inTurn } from '@tandem/runtime/time';

import { fetchEntries } from '../../input/fetch-records.ts';
import { counterFlags, walkBody } from '../../output/bodies.ts';
import { BodySamples } from '../../output/body-samples.ts';
import { bodyOf, type OutputOptions } from '../../output/deduped-output.ts';
import type { ReplicaRecord } from '../../replica-record.ts';
import type { OfferedSample, OfferedSeries, OfferedTarget } from './offered.ts';
import type { OutputView } from './output-view.ts';
import type { ListedRecord, RecentRecords, Run } from './recent-records.ts';
import { wasSkipped } from './rules.ts';

/** The runs of a target that are to be read, and its series in the output. */
export interface WantedTarget {
  readonly key: number;
  readonly rows: readonly number[];
  readonly runs: readonly Run[];
}

export interface Standby {
  readonly replica: string;
  /** The log time until which it has been a standby, Unix ms. */
  readonly untilMs: number;
  /** When the replica that it stands in for was last heard. */
  readonly leftAtMs: number;
  /** Returns the timestamp from which a series has to leave room for samples that wait. */
  waitingMs(high: number, low: number): number;
}

export interface OfferContext {
  readonly options: OutputOptions;
  readonly view: OutputView;
  readonly recent: RecentRecords;
  readonly standby: Standby;
}

export interface Offers {
  /** In the order in which they were wanted. */
  readonly targets: readonly OfferedTarget[];
  /** The records that could be read, by ascending offset. */
  readonly entries: ReadonlyMap<number, ReplicaRecord>;
}

interface OpenSeries extends OfferedSeries {
  readonly samples: OfferedSample[];
  intervalMs: number;
}

/** The series of a target by their rows, or by their fingerprints if the output lacks them. */
type SeriesById = Map<number | string, OpenSeries>;

export async function readOffers(context: OfferContext, wanted: readonly WantedTarget[]): Promise<Offers> {
  const { options, view, standby } = context;
  const { table } = view;
  const byOffset = Map.groupBy(
    wanted.flatMap(({ runs }) => runs),
    ({ record }) => record.offset,
  );
  const listed = new Set<ListedRecord>(wanted.flatMap(({ runs }) => runs.map(({ record }) => record)));
  const byKey = new Map<number, SeriesById>();
  const entries = new Map<number, ReplicaRecord>();
  const samples = new BodySamples();

  const decode = (entry: ReplicaRecord): void => {
    const body = bodyOf(options, entry);
    if (!walkBody(body, options.settings, samples.clear()).ok || samples.length < entry.headers.samples) return;
    const { offset } = entry.record;
    const isCounterAt = counterFlags(body, options.settings);
    entries.set(offset, entry);
    for (const { key, from, count, record } of byOffset.get(offset) ?? []) {
      const byId = entryOf(byKey, key, (): SeriesById => new Map());
      for (let position = from; position < from + count; position++) {
        const high = samples.high(position);
        const low = samples.low(position);
        const row = table.find(high, low);
        const id = row < 0 ? `${high} ${low}` : row;
        let series = byId.get(id);
        if (series === undefined) {
          if (row >= 0 && view.isAbandoned(row, key, standby.leftAtMs)) continue;
          series = {
            samples: [],
            last: view.lastOf(row, standby.replica),
            intervalMs: view.intervalMs(row, key),
            waitingMs: standby.waitingMs(high, low),
            isCounter: () => isCounterAt(position),
          };
          byId.set(id, series);
        }
        series.samples.push({
          offset,
          position,
          timestampMs: samples.timestampMs(position),
          value: samples.value(position),
          isStale: samples.isStale(position),
          arrivedMs: record.arrivedMs,
        });
      }
    }
  };

  for await (const entry of fetchEntries(options, [...listed])) await inTurn(() => decode(entry), options.clock);
  const scrapesOf = successfulScrapes(context, wanted);
  const targets = wanted.map((target) => ({
    ...describe(context, target, byKey.get(target.key) ?? new Map()),
    scrapesMs: () => scrapesOf(target.key),
  }));
  return { targets, entries };
}

/**
 * Returns a function that lists when the standby has scraped a target with success. Its first call searches the headers
 * for all wanted targets. A backlog does not count, because the samples of its scrapes may be in an overtaken request.
 */
function successfulScrapes(
  { recent, standby }: OfferContext,
  wanted: readonly WantedTarget[],
): (key: number) => readonly number[] {
  let runsByKey: ReadonlyMap<number, readonly Run[]> | undefined;
  return (key) => {
    runsByKey ??= recent.runsOf(standby.replica, new Map(wanted.map((target) => [upKeyOf(target.key), -Infinity])));
    const runs = runsByKey.get(upKeyOf(key)) ?? [];
    return runs
      .filter(
        ({ record, content, oldestMs, newestMs }) => !record.isBacklog && content === 'values' && oldestMs === newestMs,
      )
      .map(({ newestMs }) => newestMs);
  };
}

function describe(
  { view, standby }: OfferContext,
  { key, rows }: WantedTarget,
  byId: SeriesById,
): Omit<OfferedTarget, 'scrapesMs'> {
  const { table } = view;
  const all = [...byId.values()];
  for (const one of all) {
    one.samples.sort((a, b) => a.timestampMs - b.timestampMs);
    one.intervalMs ||= shortestDistanceMs(one.samples);
  }
  const isOfRule = view.isOfRule(key);
  const slowestMs = all.reduce((mostMs, { intervalMs }) => Math.max(mostMs, intervalMs || 0), 0);
  const usualMs = slowestMs || (isOfRule ? view.targetIntervalMs(key) : NaN);
  for (const one of all) one.intervalMs ||= usualMs;
  if (isOfRule) for (const one of all) dropEarlyEnd(one);
  // A result that the standby has skipped is an orphan, which has to end before it goes on.
  const skipped = new Set(isOfRule ? skippedOf(all) : []);
  const series = all.filter((one) => !skipped.has(one));
  const ofOthers = rows.filter((row) => view.replicaOf(row) !== standby.replica);
  const othersMs = ofOthers.reduce((newestMs, row) => Math.max(newestMs, table.lastMs(row)), -Infinity);
  const isLacking = (row: number): boolean => {
    const one = byId.get(row);
    if (one === undefined || skipped.has(one)) return true;
    return (one.samples.at(-1)?.timestampMs ?? -Infinity) <= view.valueMs(row);
  };
  const isCurrent = (row: number): boolean => !table.hasEnded(row) || table.lastMs(row) > othersMs;
  const own = rows.filter((row) => view.replicaOf(row) === standby.replica && isCurrent(row));
  const suppliedMs = own.reduce((oldestMs, row) => Math.min(oldestMs, table.lastMs(row)), Infinity);
  // The series that the standby has left behind will end at its first scrape, so its own may begin there.
  const leavesSome = (isOfRule || own.length > 0) && ofOthers.some((row) => !table.hasEnded(row));
  const fastestMs = all.reduce((leastMs, { intervalMs }) => Math.min(leastMs, intervalMs || Infinity), Infinity);
  const firstMs = leavesSome ? Math.min(suppliedMs, othersMs + fastestMs / 2) : suppliedMs;
  return {
    series,
    isUp: isUpKey(key),
    othersMs,
    isIncomplete: ofOthers.some((row) => (!table.hasEnded(row) || table.lastMs(row) === othersMs) && isLacking(row)),
    suppliedMs: rows.length === 0 ? standby.leftAtMs : firstMs,
  };
}

/**
 * The gate takes no value within half an interval of another replica's. A marker of that evaluation would change the
 * results of `topk` before the rest of them, so the series counts as an orphan instead.
 */
function dropEarlyEnd({ last, samples, intervalMs }: OpenSeries): void {
  if (last === undefined || last.isStale || last.isOfStandby) return;
  const isEarly = ({ timestampMs, isStale }: OfferedSample): boolean =>
    isStale && timestampMs > last.timestampMs && timestampMs < last.timestampMs + intervalMs / 2;
  const at = samples.findIndex(isEarly);
  if (at >= 0) samples.splice(at, 1);
}

function skippedOf(series: readonly OfferedSeries[]): readonly OfferedSeries[] {
  const evaluationsMs = [...new Set(series.flatMap(({ samples }) => samples.map(({ timestampMs }) => timestampMs)))];
  return series.filter(({ last, samples, intervalMs }) => {
    if (last === undefined || last.isStale || last.isOfStandby) return false;
    const next = samples.find(({ timestampMs }) => timestampMs >= last.timestampMs + intervalMs / 2);
    return next !== undefined && wasSkipped({ lastMs: last.timestampMs, intervalMs }, next.timestampMs, evaluationsMs);
  });
}

/** In a cluster's first minutes, only the standby's own samples may show an interval. Returns `NaN` if they do not. */
function shortestDistanceMs(samples: readonly OfferedSample[]): number {
  const distancesMs = samples.flatMap((sample, at) => {
    const before = samples[at - 1];
    const isStep = before?.isStale === false && !sample.isStale && sample.timestampMs > before.timestampMs;
    return isStep ? sample.timestampMs - before.timestampMs : [];
  });
  return distancesMs.length === 0 ? NaN : distancesMs.reduce((leastMs, ms) => Math.min(leastMs, ms));
}
