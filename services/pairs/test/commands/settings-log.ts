import { DEFAULT_ELECTION_SETTINGS, type ElectionOverride, type ElectionSettings } from '@tandem/dedup/election';
import type { OutgoingRecord } from '@tandem/log';
import {
  activeSettingsRecord,
  HEADER,
  type Settings,
  SETTINGS_KIND,
  type SettingsInForce,
  settingsKey,
  settingsRecord,
  type SettingsScope,
} from '@tandem/records';

import { T0, TOPICS } from '../ha-log.ts';

export interface DocumentOptions {
  readonly overrides?: readonly ElectionOverride[];
  readonly fill?: { readonly enabled: boolean };
}

/** Builds a settings document on top of the defaults. */
export function documentOf(elections: Partial<ElectionSettings>, options: DocumentOptions = {}): string {
  const outOfOrder = { rule: 'drop', overrides: [] };
  const rest = { overrides: [], replicaLabel: '__replica__', fill: { enabled: false }, fillOverrides: [], outOfOrder };
  const own = { elections: { ...DEFAULT_ELECTION_SETTINGS, ...elections }, ...options };
  return JSON.stringify({ ...rest, ...own });
}

/** Builds a settings record for `samples` or `heartbeats`, or for `commands` if it has an outcome. */
export function settingsOutput(
  json: string,
  over: Partial<Settings> = {},
  of: SettingsScope = 'samples',
): OutgoingRecord {
  const onTheWay = { outcome: null, sourcePartition: null, fromOffset: null };
  const { value, headers } = settingsRecord.encode({
    instance: 'dedup-0',
    readAtMs: T0,
    hash: json,
    json,
    ...onTheWay,
    ...over,
  });
  const topic = over.outcome === undefined ? TOPICS[of] : TOPICS.commands;
  return { topic, partition: 0, key: settingsKey(of), value, headers: { ...headers, [HEADER.kind]: SETTINGS_KIND } };
}

/** Builds the `clusters` record of partition 0's active settings, from documents keyed by their first offset. */
export function activeSettingsOutput(
  changes: Readonly<Record<number, string>>,
  of: SettingsScope = 'samples',
): OutgoingRecord {
  const stored: SettingsInForce['changes'] = Object.entries(changes).map(([fromOffset, json]) => {
    return { fromOffset: Number(fromOffset), readAtMs: T0, instance: 'dedup-0', hash: json, json };
  });
  const { value, headers } = activeSettingsRecord.encode({ changes: stored });
  const kind = { [HEADER.kind]: SETTINGS_KIND };
  return { topic: TOPICS.clusters, partition: 0, key: settingsKey(of), value, headers: { ...headers, ...kind } };
}
