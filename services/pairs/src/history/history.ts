import { unreadableNote } from '@tandem/admin/text/words';
import type { RecordReader } from '@tandem/log';

import { type ClusterQuery, findCluster } from '../clusters/cluster-name.ts';
import { locateCluster, readClusters } from '../clusters/read-clusters.ts';
import { readElections } from '../clusters/read-elections.ts';
import { readSettingsNotes } from '../clusters/read-settings.ts';
import type { HaTopics } from '../topics.ts';
import { type HistoryEvent, mergeEvents, settingsEvents } from './settings-events.ts';

export interface HistoryQuery extends ClusterQuery {
  /** The lookback in ms. Undefined means the whole retention. */
  readonly sinceMs: number | undefined;
  /** Only this many of the newest events are shown. */
  readonly limit: number;
  /** Unix ms. */
  readonly nowMs: number;
}

/**
 * Lists a cluster's elections and settings changes, oldest first.
 *
 * @throws {CommandExit} 1 if the cluster is unknown, 2 if several tenants have it
 * @throws {LogError} `unknown-topic`
 */
export async function readHistory(
  reader: RecordReader,
  topics: HaTopics,
  query: HistoryQuery,
): Promise<{ readonly events: readonly HistoryEvent[]; readonly notes: readonly string[] }> {
  const { sinceMs, nowMs, limit } = query;
  const from = sinceMs === undefined ? undefined : Math.max(0, nowMs - sinceMs);
  const history = await readElections(reader, topics.elections, { ...query, sinceMs: from });
  // A cluster can exist without having had an election in the range.
  const state = await readClusters(reader, topics.clusters);
  const name = findCluster([...state.clusters, ...history.names], query);
  const elections = history.elections.filter(({ tenant }) => tenant === name.tenant);
  const location = locateCluster(state.clusters, name);
  const settingsLog = await readSettingsNotes(reader, topics.commands, location);
  const settings = settingsEvents(name, location, settingsLog.notes).filter(({ notedMs }) => notedMs >= (from ?? 0));
  const events = mergeEvents(elections, settings);
  const shown = events.slice(-limit);
  const notes = [
    ...(elections.length === 0 ? ['no elections'] : []),
    ...(shown.length < events.length ? [truncationNote(shown.length, events.length, settings.length)] : []),
    ...unreadableNote(topics.elections, history.unreadable),
    ...unreadableNote(topics.commands, settingsLog.unreadable),
  ];
  return { events: shown, notes };
}

function truncationNote(shown: number, total: number, settings: number): string {
  const noun = settings === 0 ? 'elections' : 'elections and settings';
  return `the newest ${shown} of ${total} ${noun}: raise --limit to see more`;
}
