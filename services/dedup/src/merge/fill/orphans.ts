// Ends the series that the elected replica does not continue after a change of replica, or after its own restart.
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

/**
 * Lists the running series of a target that the elected replica may not know, and so would never end.
 *
 * @param silentAtMs the log time at which it last fell silent, which a restart is the usual cause of
 */
export function foreignRows(view: OutputView, key: number, elected: string, silentAtMs: number): readonly ForeignRow[] {
  const { table } = view;
  const rows = view.targets.rowsOf(key);
  let slowestMs: number | undefined;
  // A series with a single sample and no `up`, such as a new result of `topk`, has the interval of those beside it.
  const ofTargetMs = (): number =>
    (slowestMs ??= rows.reduce((mostMs, row) => Math.max(mostMs, table.intervalMs(row) || 0), 0)) || NaN;
  return rows.flatMap((row) => {
    const replica = view.replicaOf(row) ?? elected;
    const isOfElected = replica === elected;
    if (table.hasEnded(row) || (isOfElected && table.seenMs(row) >= silentAtMs)) return [];
    const isIrregular = table.steadySteps(row) === 0 && !Number.isNaN(table.intervalMs(row));
    const intervalMs = isIrregular ? NaN : view.intervalMs(row, key) || ofTargetMs();
    return { row, key, replica, isOfElected, lastMs: table.lastMs(row), arrivedMs: table.seenMs(row), intervalMs };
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
