import type { LogRecord } from '@tandem/log';
import { activeSettingsRecord, settingsRecord } from '@tandem/records';

import type { SettingsChange, StoredSettings } from './partition-settings.ts';
import { readSettings } from './settings-document.ts';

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

/**
 * Decodes the stored settings, oldest first. An unreadable record gives an empty list.
 *
 * @param onProblem called for an unreadable record and for each document that cannot be applied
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

/** Returns the stored settings, oldest first, unless any of them is unreadable. */
export function readActiveSettings(
  record: Pick<LogRecord, 'value' | 'headers'>,
  onProblem: (problem: string) => void,
): readonly SettingsChange[] | undefined {
  const stored = decodeActiveSettings(record, onProblem);
  const isReadable = (change: StoredSettings): change is SettingsChange => typeof change.settings !== 'string';
  return stored.length > 0 && stored.every(isReadable) ? stored : undefined;
}
