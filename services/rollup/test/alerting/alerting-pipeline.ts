import type { SeriesInput } from '@tandem/remote-write';
import { type Alert, type Snapshot, SnapshotDecoder, stateOf } from '@tandem/rules/snapshots';

import { MINUTE, PARTITIONS, type Pipeline, START_MS } from '../pipeline.ts';

/** A series by its labels, such as `{ __name__: 'load', host: 'a' }`, with its value. */
export type Reading = readonly [Readonly<Record<string, string>>, number];

/** Writes samples just before a minute, and makes that minute's evaluations due. */
export async function feed(
  pipeline: Pipeline,
  minute: number,
  tenants: Record<string, readonly Reading[]>,
): Promise<void> {
  const timeMs = START_MS + minute * MINUTE;
  pipeline.nowMs = timeMs;
  for (let partition = 0; partition < PARTITIONS; partition++) {
    for (const [tenant, readings] of Object.entries(tenants)) {
      const series = readings
        .filter((_, index) => index % PARTITIONS === partition)
        .map(([labels, value]): SeriesInput => ({
          labels: Object.entries(labels).map(([name, text]) => ({ name, value: text })),
          samples: [{ timestampMs: timeMs - 1000, value }],
        }));
      if (series.length > 0) await pipeline.write(partition, series, tenant);
    }
    await pipeline.watermark(partition, timeMs);
  }
}

/** Returns all snapshots in the log, oldest first, each with its partition. */
export function snapshotsIn({ storage }: Pipeline): readonly (Snapshot & { readonly partition: number })[] {
  const all = Array.from({ length: PARTITIONS }, (_, partition) => {
    const decoder = new SnapshotDecoder((problem) => {
      throw new Error(problem);
    });
    const { records } = storage.partition('rollups', partition);
    return records.flatMap((record) => decoder.add(record) ?? []).map((snapshot) => ({ ...snapshot, partition }));
  });
  return all.flat().toSorted((a, b) => a.timeMs - b.timeMs);
}

export function minuteOf(timeMs: number | undefined): number | string {
  return timeMs === undefined ? '-' : Math.round((timeMs - START_MS) / MINUTE);
}

/** Describes an alert by its labels' values, its state, and the minutes at which it became active, fired and resolved. */
export function summaryOf(alert: Alert): string {
  const times = [alert.activeAtMs, alert.firedAtMs, alert.resolvedAtMs].map(minuteOf);
  return [...alert.labels.map(({ value }) => value), stateOf(alert), ...times].join(' ');
}
