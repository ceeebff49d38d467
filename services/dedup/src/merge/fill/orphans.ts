// Ends the series that the elected replica does not continue after another replica has supplied them.
import { fetchEntries } from '../../input/fetch-records.ts';
import { type OutputOptions, type Position, writeMarkers } from '../../output/deduped-output.ts';
import type { SupplyingReplica } from '../../output/sources.ts';
import type { OutputView } from './output-view.ts';
import type { ListedRecord, RecentRecords } from './recent-records.ts';
import { type ForeignSeries, orphanMarkerMs } from './rules.ts';

export interface ForeignRow extends ForeignSeries {
  readonly row: number;
  readonly key: number;
  /** The replica that has sent its newest sample. */
  readonly replica: string;
}

/** Lists the running series of a target whose newest sample is not the elected replica's. */
export function foreignRows(view: OutputView, key: number, elected: string): readonly ForeignRow[] {
  const { table } = view;
  return view.targets.rowsOf(key).flatMap((row) => {
    const replica = view.replicaOf(row) ?? elected;
    if (replica === elected || table.hasEnded(row)) return [];
    const isIrregular = table.steadySteps(row) === 0 && !Number.isNaN(table.intervalMs(row));
    const intervalMs = isIrregular ? NaN : view.intervalMs(row, key);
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
  const scrapesByKey = recent.runsOf(elected.replica, oldestByKey(orphans));
  const markers = new Map<number, number>();
  for (const [key, ofTarget] of Map.groupBy(orphans, (orphan) => orphan.key)) {
    const runs = scrapesByKey.get(key) ?? [];
    const scrapesMs = runs.filter((run) => run.oldestMs === run.newestMs).map(({ newestMs }) => newestMs);
    scrapesMs.sort((a, b) => a - b);
    for (const orphan of ofTarget) markers.set(orphan.row, orphanMarkerMs(orphan, scrapesMs));
  }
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
