// Finds the series of groups that no longer run, from their last results in `rollups`.
import { readToBarrier } from '@tandem/log';
import type { Label } from '@tandem/prometheus/series';
import { labelValue, seriesKey } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { HEADER, isBody } from '@tandem/records';
import { LOOKBACK_MS } from '@tandem/rules/groups';
import { type Position, slowestOf } from '@tandem/rules/lanes';
import { ALERTS, ALERTS_FOR_STATE } from '@tandem/rules/reads';

import { CLOCK_SKEW_MS, readBody } from '../../records/read-body.ts';
import type { LogAccess } from '../../settings.ts';
import { readerOf } from '../last-recorded.ts';

const decoder = new TextDecoder();

/** The last result of a series. */
export interface Last {
  readonly group: string;
  readonly tenant: string;
  readonly labels: readonly Label[];
  readonly timeMs: number;
  readonly isWithheld: boolean;
}

interface Visible {
  readonly series: readonly Last[];
  /** The shortest time between two results of a series, by group id. A group with a single evaluation has none. */
  readonly intervalsMs: ReadonlyMap<string, number>;
}

/** Reads the series of some groups that a query saw when each group stopped, except those of alerts. */
export async function readVisible(
  { log, settings, signal }: LogAccess,
  partition: number,
  positions: ReadonlyMap<string, Position>,
): Promise<Visible> {
  const topic = settings.topics.rollups;
  const fromMs = Array.from(positions.values(), slowestOf).reduce((a, b) => Math.min(a, b)) - LOOKBACK_MS;
  const visible = new Map<string, Last>();
  const intervalsMs = new Map<string, number>();
  const from = await log.offsetAt(topic, partition, fromMs - CLOCK_SKEW_MS);
  await readToBarrier(log, { topic, partition, signal }, from, (record) => {
    const { key, headers } = record;
    const group = decoder.decode(key ?? undefined);
    const isWithheld = HEADER.withheld in headers;
    const timeMs = Number(headers[HEADER.maxTimestampMs]);
    const position = positions.get(group);
    if (position === undefined || !(isBody(headers) || isWithheld) || timeMs < fromMs || timeMs > position.atMs) return;
    readBody(record, settings.maxDecodedBytes, ({ tenant }) =>
      readerOf((labels, value) => {
        const series = `${tenant}\xff${seriesKey(labels)}`;
        const before = visible.get(series);
        if (value === undefined) return void visible.delete(series);
        visible.set(series, { group, tenant, labels, timeMs, isWithheld });
        if (before?.group === group && before.timeMs < timeMs)
          intervalsMs.set(group, Math.min(timeMs - before.timeMs, intervalsMs.get(group) ?? Infinity));
      }),
    );
  });
  // An aborted read would leave series out for good.
  signal.throwIfAborted();
  return { series: [...visible.values()].filter(({ labels }) => !isOfAlert(labels)), intervalsMs };
}

/** The snapshots of alerts end these. */
function isOfAlert(labels: readonly Label[]): boolean {
  return [ALERTS, ALERTS_FOR_STATE].includes(labelValue(labels, METRIC_NAME));
}
