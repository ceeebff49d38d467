import type { Answer } from '@tandem/admin/operation/operation';
import { formatTable } from '@tandem/admin/terminal/output';
import { formatTimeAndAge, NOTHING, rfc3339 } from '@tandem/admin/text/times';
import type { RecordReader } from '@tandem/log';

import { type HistoryQuery, readHistory } from '../history/history.ts';
import type { ChangedSetting, HistoryEvent, SettingsEvent } from '../history/settings-events.ts';
import type { HaTopics } from '../topics.ts';
import { ELECTION_HEAD, electionJson, electionRow } from './election-format.ts';
import { onTopics } from './on-topics.ts';

export const haHistory = onTopics(clusterHistory);

export async function clusterHistory(reader: RecordReader, topics: HaTopics, query: HistoryQuery): Promise<Answer> {
  const { events, notes } = await readHistory(reader, topics, query);
  const result = events.map((event) =>
    event.kind === 'election' ? { kind: event.kind, ...electionJson(event.election) } : settingsJson(event),
  );
  return { result, text: events.length === 0 ? '' : historyText(events, query.nowMs), notes };
}

function settingsJson({ kind, notedMs, fromOffset, ...event }: SettingsEvent): unknown {
  const { instance, outcome, changes, problem, partition } = event;
  return { kind, time: rfc3339(notedMs), instance, outcome, changes, problem, partition, from_offset: fromOffset };
}

function historyText(events: readonly HistoryEvent[], nowMs: number): string {
  const rows = events.map((event) =>
    event.kind === 'election' ? electionRow(event.election, nowMs) : settingsRow(event, nowMs),
  );
  return formatTable(ELECTION_HEAD, rows);
}

/** Fits a settings change into the election table, with the description in the REASON column. */
function settingsRow(event: SettingsEvent, nowMs: number): readonly string[] {
  const { notedMs, partition, fromOffset } = event;
  const location = fromOffset === null ? NOTHING : `${partition}/${fromOffset}`;
  const row = [NOTHING, formatTimeAndAge(notedMs, nowMs), NOTHING, settingsText(event)];
  return [...row, NOTHING, NOTHING, NOTHING, NOTHING, location];
}

function settingsText({ instance, outcome, changes, problem }: SettingsEvent): string {
  return `settings of ${instance} ${outcome}: ${problem ?? changesText(outcome, changes)}`;
}

function changesText(outcome: string, changes: SettingsEvent['changes']): string {
  if (changes.length === 0) return 'nothing changes for this cluster';
  // The full list of settings is too long for a table cell. It is available with `--json`.
  const isAll = changes.every(({ from }) => from === null);
  if (isAll) return outcome === 'first' ? 'initial settings of the partition' : 'the previous settings are unknown';
  return changes.map(formatChange).join(', ');
}

/** Formats a change as `failover_timeout 30s → 10s`. */
function formatChange({ setting, from, to }: ChangedSetting): string {
  return `${setting} ${from ?? 'unknown'} → ${to}`;
}
