// Ends the series that the elected replica does not continue after a change of replica, or after its own restart.
import { fetchEntries } from '../../input/fetch-records.ts';
import { walkBody } from '../../output/bodies.ts';
import { BodySamples } from '../../output/body-samples.ts';
import { bodyOf, type OutputOptions, type Position, writeMarkers } from '../../output/deduped-output.ts';
import type { SupplyingReplica } from '../../output/sources.ts';
import type { ReplicaRecord } from '../../replica-record.ts';
import type { OutputView } from './output-view.ts';
import type { ListedRecord, RecentRecords, Run } from './recent-records.ts';
import { type ForeignSeries, orphanFromMs, orphanMarkerMs, wasSkipped } from './rules.ts';

export interface ForeignRow extends ForeignSeries {
  readonly row: number;
  readonly key: number;
  /** The replica that has sent its newest sample. */
  readonly replica: string;
}

/**
 * Lists the running series of a target that the elected replica may not know, and so would never end.
 *
 * @param silentAtMs the log time at which it last fell silent, which a restart is the usual cause of
 */
export function foreignRows(view: OutputView, key: number, elected: string, silentAtMs: number): readonly ForeignRow[] {
  const { table } = view;
  const rows = view.targets.rowsOf(key);
  let besideMs: number | undefined;
  // A series with a single sample and no `up`, such as a new result of `topk`, has the interval of those beside it.
  const ofTargetMs = (): number => (besideMs ??= view.targetIntervalMs(key));
  return rows.flatMap((row) => {
    const replica = view.replicaOf(row) ?? elected;
    if (table.hasEnded(row) || (replica === elected && table.seenMs(row) >= silentAtMs)) return [];
    const isIrregular = table.steadySteps(row) === 0 && !Number.isNaN(table.intervalMs(row));
    const intervalMs = isIrregular ? NaN : view.intervalMs(row, key) || ofTargetMs();
    return { row, key, replica, lastMs: table.lastMs(row), arrivedMs: table.seenMs(row), intervalMs };
  });
}

export interface OrphanContext {
  readonly options: OutputOptions;
  readonly view: OutputView;
  readonly recent: RecentRecords;
  readonly elected: SupplyingReplica;
  readonly position: Position;
}

/** Writes a stale marker for each orphan. Its labels come from the record of its last sample, if that is still listed. */
export async function endOrphans(context: OrphanContext, orphans: readonly ForeignRow[]): Promise<void> {
  const { options, view, recent, elected, position } = context;
  const scrapesByKey = scrapesOf(context, orphans);
  const markers = new Map(
    orphans.map((orphan) => [orphan.row, orphanMarkerMs(orphan, scrapesByKey.get(orphan.key) ?? [])]),
  );
  const markerOf = (high: number, low: number): number | undefined => {
    const row = view.table.find(high, low);
    const timestampMs = markers.get(row);
    markers.delete(row);
    return timestampMs;
  };
  for await (const entry of fetchEntries(options, recordsOf(recent, orphans))) {
    writeMarkers(options, position, entry, elected, markerOf);
  }
}

/**
 * Ends the orphans that the elected replica is about to resume, because no store takes a marker behind a newer sample.
 *
 * @param entries its records that are about to come out
 */
export async function endResumed(
  context: OrphanContext,
  foreign: readonly ForeignRow[],
  entries: AsyncIterable<ReplicaRecord> | Iterable<ReplicaRecord>,
): Promise<void> {
  const { options, view } = context;
  const byRow = new Map(foreign.map((series) => [series.row, series]));
  const nextByRow = new Map<number, number>();
  const samples = new BodySamples();
  for await (const entry of entries) {
    if (!walkBody(bodyOf(options, entry), options.settings, samples.clear()).ok) continue;
    for (let position = 0; position < samples.length; position++) {
      const row = view.table.find(samples.high(position), samples.low(position));
      const timestampMs = samples.timestampMs(position);
      const { lastMs = Infinity, intervalMs = 0 } = byRow.get(row) ?? {};
      if (timestampMs < lastMs + intervalMs / 2) continue;
      nextByRow.set(row, Math.min(timestampMs, nextByRow.get(row) ?? Infinity));
    }
  }
  const scrapesByKey = scrapesOf(context, foreign);
  const skipped = foreign.filter((series) => {
    const nextMs = nextByRow.get(series.row) ?? Infinity;
    const mayEnd = nextMs !== Infinity && orphanFromMs(series, -Infinity) !== Infinity;
    return mayEnd && wasSkipped(series, nextMs, scrapesByKey.get(series.key) ?? []);
  });
  await endOrphans(context, skipped);
}

/** Reads the elected replica's listed records that have the targets of some series, from their last samples on. */
export function entriesAfter(context: OrphanContext, series: readonly ForeignRow[]): AsyncIterable<ReplicaRecord> {
  const runs = [...context.recent.runsOf(context.elected.replica, oldestByKey(series)).values()].flat();
  return fetchEntries(context.options, [...new Set(runs.map(({ record }) => record))]);
}

/** Returns the timestamps of the elected replica's scrapes since some series' last samples, ascending, by target. */
function scrapesOf(
  { recent, elected }: OrphanContext,
  series: readonly ForeignRow[],
): ReadonlyMap<number, readonly number[]> {
  const timesOf = (runs: readonly Run[]): readonly number[] =>
    runs.flatMap(({ oldestMs, newestMs }) => (oldestMs === newestMs ? newestMs : [])).sort((a, b) => a - b);
  const runsByKey = recent.runsOf(elected.replica, oldestByKey(series));
  return new Map(runsByKey.entries().map(([key, runs]) => [key, timesOf(runs)]));
}

function oldestByKey(orphans: readonly ForeignRow[]): ReadonlyMap<number, number> {
  const byKey = new Map<number, number>();
  for (const { key, lastMs } of orphans) byKey.set(key, Math.min(lastMs, byKey.get(key) ?? Infinity));
  return byKey;
}

function recordsOf(recent: RecentRecords, orphans: readonly ForeignRow[]): readonly ListedRecord[] {
  const records = new Set<ListedRecord>();
  for (const [replica, ofReplica] of Map.groupBy(orphans, (orphan) => orphan.replica)) {
    const runsByKey = recent.runsOf(replica, oldestByKey(ofReplica));
    for (const { key, lastMs } of ofReplica) {
      for (const { record, oldestMs, newestMs } of runsByKey.get(key) ?? []) {
        if (oldestMs <= lastMs && lastMs <= newestMs) records.add(record);
      }
    }
  }
  return [...records];
}
