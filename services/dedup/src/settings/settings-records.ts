import type { LogRecord, OutgoingRecord } from '@tandem/log';
import { activeSettingsRecord, type Settings, settingsKey, settingsRecord, type SettingsScope } from '@tandem/records';

import type { OfferedSettings, SettingsChange, StoredSettings } from './partition-settings.ts';
import { readSettings } from './settings-document.ts';
import type { DedupTopics } from './settings.ts';

/** An input partition, which has its own settings. */
export interface SettingsSource {
  readonly of: SettingsScope;
  readonly partition: number;
}

/** Encodes the record that offers settings to a partition. */
export function settingsOffer(
  topics: Pick<DedupTopics, SettingsScope>,
  { of, partition }: SettingsSource,
  { instance, readAtMs, hash, json }: OfferedSettings,
): OutgoingRecord {
  const onTheWay = { outcome: null, sourcePartition: null, fromOffset: null };
  const record = settingsRecord.encode({ instance, readAtMs, hash, json, ...onTheWay });
  return { topic: topics[of], partition, key: settingsKey(of), ...record };
}

/** Decodes offered settings, which would apply from the next offset, or returns an error message. */
export function readOfferedSettings(record: LogRecord): SettingsChange | string {
  const decoded = settingsRecord.decode(record);
  if (!decoded.ok) return decoded.problem;
  const { instance, readAtMs, hash, json } = decoded.value;
  const settings = readSettings(json);
  if (typeof settings === 'string') return settings;
  // An instance with a fast clock must not lock out everyone else's settings.
  const notAheadMs = Math.min(readAtMs, record.timestampMs);
  return { instance, hash, json, settings, readAtMs: notAheadMs, fromOffset: record.offset + 1 };
}

/** Encodes the outcome of an offer for the `commands` topic. `first` means that the partition had no settings. */
export function settingsNote(
  topics: Pick<DedupTopics, 'commands'>,
  { instance, readAtMs, hash, json, fromOffset }: SettingsChange,
  { outcome, of, partition }: SettingsSource & { readonly outcome: NonNullable<Settings['outcome']> },
): OutgoingRecord {
  const activeSettings = outcome === 'first' || outcome === 'applied';
  const note = { outcome, sourcePartition: partition, fromOffset: activeSettings ? fromOffset : null };
  const record = settingsRecord.encode({ instance, readAtMs, hash, json, ...note });
  return { topic: topics.commands, partition, key: settingsKey(of), ...record };
}

/** Encodes the active settings for the `clusters` topic. */
export function activeSettingsOutput(
  topics: Pick<DedupTopics, 'clusters'>,
  changes: readonly SettingsChange[],
  { of, partition }: SettingsSource,
): OutgoingRecord {
  const stored = changes.map(({ fromOffset, readAtMs, instance, hash, json }) => {
    return { fromOffset, readAtMs, instance, hash, json };
  });
  return {
    topic: topics.clusters,
    partition,
    key: settingsKey(of),
    ...activeSettingsRecord.encode({ changes: stored }),
  };
}

/**
 * Decodes the stored settings, oldest first. An unreadable record gives an empty list.
 *
 * @param onProblem called for an unreadable record and for each document that this version cannot apply
 */
export function decodeActiveSettings(
  record: Pick<LogRecord, 'value' | 'headers'>,
  onProblem: (problem: string) => void,
): readonly StoredSettings[] {
  const decoded = activeSettingsRecord.decode(record);
  if (!decoded.ok) {
    onProblem(decoded.problem);
    return [];
  }
  return decoded.value.changes.map((stored) => {
    const settings = readSettings(stored.json);
    if (typeof settings === 'string') onProblem(settings);
    return { ...stored, settings };
  });
}
