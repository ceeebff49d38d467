// Tells which records of `rollups` a primary's history reads.
import type { LogRecord } from '@tandem/log';
import { HEADER, isBody, isSubquerySteps } from '@tandem/records';
import { groupNameOf, type PlannedGroup } from '@tandem/rules/groups';
import { type RuleWindows, UNSELECTED } from '@tandem/rules/source';

import { readBody } from '../records/read-body.ts';
import { readerInto } from '../records/stage-reader.ts';

export type StoredResults = Pick<LogRecord, 'headers' | 'value'> & Partial<Pick<LogRecord, 'key'>>;

export interface HistoryScope {
  /** The groups whose primary is this partition. */
  readonly groups: readonly PlannedGroup[];
  /** The ids of the configured groups of which no version has this primary. */
  readonly otherIds: ReadonlySet<string>;
}

const decoder = new TextDecoder();
const ignore = (): void => undefined;

export function historyScopeOf(configured: readonly PlannedGroup[], onPrimary: readonly PlannedGroup[]): HistoryScope {
  // After an edit is taken back, the version that it has brought still reads the earlier results of the one that returns.
  const names = new Set(onPrimary.map(({ id }) => groupNameOf(id)));
  const otherIds = new Set(configured.map(({ id }) => id).filter((id) => !names.has(groupNameOf(id))));
  return { groups: onPrimary, otherIds };
}

/** Returns the most that the history's last evaluation can be older than that of another group. */
export function historyLagMs({ groups }: HistoryScope): number {
  const readers = groups.filter(({ historyLeaves }) => historyLeaves.length > 0);
  return Math.max(0, ...readers.map(({ group }) => group.intervalMs + group.queryOffsetMs));
}

/** No rule reads a group with another primary. Any group may have recorded the steps of an equal subquery. */
export function mayBeRead({ otherIds }: HistoryScope, { key, headers }: StoredResults): boolean {
  const isResult = isBody(headers) || HEADER.withheld in headers;
  return isSubquerySteps(headers) || (isResult && !otherIds.has(decoder.decode(key ?? undefined)));
}

/** Whether windows keep any series of a record. One that cannot be decoded counts, so that it is reported. */
export function selectsAny(windows: RuleWindows, record: LogRecord, maxDecodedBytes: number): boolean {
  let selected = 0;
  const problem = readBody(record, maxDecodedBytes, ({ tenant }) => {
    const reader = readerInto(windows.stageOf(tenant), { cluster: '', unreadable: ignore });
    const series: typeof reader.series = (...identity) => {
      if (reader.series(...identity) !== UNSELECTED) selected++;
      return UNSELECTED;
    };
    return { metrics: reader.metrics, series, sample: ignore, stale: ignore, histogram: ignore };
  });
  return selected > 0 || problem !== undefined;
}
