// When a user removes a rule group, the merge stage writes stale markers for its series. It finds the group and its
// series in `rollups`, so this also works after a restart (see "Reloading rules" in SPEC.md).
import { type OutgoingRecord, readToBarrier } from '@tandem/log';
import { METRIC_NAME } from '@tandem/prometheus/promql';
import type { Label } from '@tandem/prometheus/series';
import { FEDERATED_KIND, HEADER, isBody } from '@tandem/records';

import { labelValue, seriesKey } from '../engine/grouping.ts';
import { type Position, slowestOf } from '../engine/lanes.ts';
import { entryOf } from '../engine/maps.ts';
import { ALERTS, ALERTS_FOR_STATE } from '../engine/plan/alerting.ts';
import { groupNameOf, lastEvaluation, type PlannedGroup, rulesIdOf } from '../engine/plan/planned-group.ts';
import { isRecordedAs } from '../engine/plan/rule.ts';
import { LOOKBACK_MS } from '../engine/plan/series-program.ts';
import { CLOCK_SKEW_MS, readBody } from '../records/read-body.ts';
import { encodeRecorded } from '../records/rollups.ts';
import type { LogAccess } from '../settings.ts';
import { readerOf } from './last-recorded.ts';

const decoder = new TextDecoder();

/** The last result of a series. */
interface Last {
  readonly group: string;
  readonly tenant: string;
  readonly labels: readonly Label[];
  readonly timeMs: number;
  readonly isWithheld: boolean;
}

interface Removal {
  readonly partition: number;
  /** The partition's progress, by group id. */
  readonly recorded: ReadonlyMap<string, Position>;
  /** All versions of the groups that run. */
  readonly groups: readonly PlannedGroup[];
  readonly nowMs: number;
}

/** Returns the stale markers for the series of a partition's removed groups. */
export async function endRemovedGroups(access: LogAccess, removal: Removal): Promise<readonly OutgoingRecord[]> {
  const { partition, recorded, groups } = removal;
  const names = new Set(groups.map(({ id }) => groupNameOf(id)));
  const removed = new Map([...recorded].filter(([id]) => !names.has(groupNameOf(id))));
  if (removed.size === 0) return [];
  const begun = new Set(Array.from(recorded.keys(), groupNameOf));
  const added = groups.filter(({ id }) => !begun.has(groupNameOf(id)));
  const bodies = new Map<string, { readonly last: Last; readonly timeMs: number; ended: (readonly Label[])[] }>();
  const nextOfRules = new Map<string, number>();
  const { series, intervalsMs } = await readVisible(access, partition, removed);
  for (const last of series) {
    const metric = labelValue(last.labels, METRIC_NAME);
    // The snapshots of alerts end these.
    if (metric === ALERTS || metric === ALERTS_FOR_STATE) continue;
    if (added.some((planned) => continues(planned, metric, last))) continue;
    const intervalMs = intervalsMs.get(last.group);
    const nextMs = intervalMs === undefined ? removal.nowMs : last.timeMs + intervalMs;
    const othersMs = entryOf(nextOfRules, `${last.timeMs} ${metric}`, () => nextResultOf(groups, metric, last.timeMs));
    // If a rule goes on with the series, its next result follows the marker by at least 1 ms.
    const timeMs = Math.max(last.timeMs + 1, Math.min(nextMs, othersMs) - 1);
    const key = JSON.stringify([last.group, last.tenant, last.isWithheld, timeMs]);
    entryOf(bodies, key, () => ({ last, timeMs, ended: [] })).ended.push(last.labels);
  }
  const topic = access.settings.topics.rollups;
  return [...bodies.values()].flatMap(({ last: { group, tenant, isWithheld }, timeMs, ended }) => {
    const address = { group, topic, partition, isWithheld, kind: isWithheld ? FEDERATED_KIND : undefined };
    return encodeRecorded({ tenant, timeMs, elements: [], ended }, address);
  });
}

/**
 * Whether an added group goes on recording a series, so that the merge stage must not mark it stale. Either the user
 * has only renamed the group, or its rules read earlier results, which a marker would hide from them.
 */
function continues({ id, group, rules, historyLeaves }: PlannedGroup, metric: string, last: Last): boolean {
  if ((group.tenant ?? last.tenant) !== last.tenant) return false;
  if (rulesIdOf(id) === rulesIdOf(last.group)) return true;
  return (
    historyLeaves.length > 0 && rules.some(({ rule }) => rule.record === metric && isRecordedAs(rule, last.labels))
  );
}

/** Returns the first evaluation after a time at which any rule might record a metric (Unix ms), or ∞. */
function nextResultOf(groups: readonly PlannedGroup[], metric: string, timeMs: number): number {
  const recording = groups.filter(({ rules }) =>
    rules.some(({ rule }) => rule.record === metric || rule.record === ''),
  );
  return Math.min(...recording.map(({ group }) => lastEvaluation(group, timeMs) + group.intervalMs));
}

interface Visible {
  readonly series: Iterable<Last>;
  /** The shortest time between two results of a series, by group id. A group with a single evaluation has none. */
  readonly intervalsMs: ReadonlyMap<string, number>;
}

/** Reads the series of some groups that a query saw when each group stopped. */
async function readVisible(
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
  return { series: visible.values(), intervalsMs };
}
