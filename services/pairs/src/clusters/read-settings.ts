import { readTopic } from '@tandem/admin/read-topic';
import { decodeActiveSettings, readSettings, type StoredSettings } from '@tandem/dedup';
import { type LogRecord, readToBarrier, type RecordReader } from '@tandem/log';
import { isSettings, settingsRecord, settingsScope } from '@tandem/records';

import type { HaTopics } from '../topics.ts';
import type { ClusterLocation } from './read-clusters.ts';

export type SettingsLocation = Pick<ClusterLocation, 'of' | 'partition'>;

/** A settings outcome from the `commands` topic. If the document is unreadable, `settings` is the error message. */
export interface SettingsNote extends Omit<StoredSettings, 'fromOffset'> {
  /** Log time, Unix ms. */
  readonly notedMs: number;
  /** One of first, applied, renewed, unchanged and older. Later versions may add more. */
  readonly outcome: string;
  /** The first offset that the settings apply to, or null if they did not take effect. */
  readonly fromOffset: number | null;
}

interface SettingsNotes {
  /** In log order. */
  readonly notes: readonly SettingsNote[];
  /** The number of unreadable settings records, across all partitions. */
  readonly unreadable: number;
}

/** Reads a partition's settings outcomes from `commands`. @throws {LogError} `unknown-topic` */
export async function readSettingsNotes(
  reader: RecordReader,
  topic: string,
  location: SettingsLocation,
): Promise<SettingsNotes> {
  const notes: SettingsNote[] = [];
  let unreadable = 0;
  const apply = (record: LogRecord): void => {
    if (!isSettings(record.headers) || settingsScope(record.key) !== location.of) return;
    const decoded = settingsRecord.decode(record);
    if (!decoded.ok) {
      unreadable++;
      return;
    }
    const { sourcePartition, outcome, json, ...note } = decoded.value;
    if (sourcePartition !== location.partition || outcome === null) return;
    notes.push({ ...note, json, outcome, settings: readSettings(json), notedMs: record.timestampMs });
  };
  await readTopic(reader, { topic, apply });
  return { notes, unreadable };
}

/**
 * Returns a partition's settings with their start offsets, oldest first. The recent ones come from `clusters` and the
 * earlier ones from `commands`.
 *
 * @throws {LogError} `unknown-topic`
 */
export async function readSettingsChanges(
  reader: RecordReader,
  topics: Pick<HaTopics, 'clusters' | 'commands'>,
  location: SettingsLocation,
): Promise<readonly StoredSettings[]> {
  const state = await readActiveSettings(reader, topics.clusters, location);
  const { notes } = await readSettingsNotes(reader, topics.commands, location);
  const oldest = state[0]?.fromOffset ?? Infinity;
  const earlier: StoredSettings[] = [];
  for (const { fromOffset, ...note } of notes) {
    if (fromOffset === null) continue;
    // Offsets restart if the log is emptied, so later records in `commands` win.
    while ((earlier.at(-1)?.fromOffset ?? -1) >= fromOffset) earlier.pop();
    earlier.push({ ...note, fromOffset });
  }
  return [...earlier.filter(({ fromOffset }) => fromOffset < oldest), ...state];
}

async function readActiveSettings(
  reader: RecordReader,
  topic: string,
  { of, partition }: SettingsLocation,
): Promise<readonly StoredSettings[]> {
  let changes: readonly StoredSettings[] = [];
  const { start } = await reader.bounds(topic, partition);
  const { signal } = new AbortController();
  await readToBarrier(reader, { topic, partition, signal }, start, (record) => {
    if (isSettings(record.headers) && settingsScope(record.key) === of)
      changes = decodeActiveSettings(record, () => undefined);
  });
  return changes;
}
