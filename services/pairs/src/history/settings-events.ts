import { type DecisionSettings, fillSettingsResolver, outOfOrderResolver } from '@tandem/dedup';
import { type ElectionSettings, EVALUATION_INTERVAL_MS, settingsResolver } from '@tandem/dedup/election';
import { clusterIdOf, type Election } from '@tandem/records';
import { formatDuration } from '@tandem/runtime/config';

import type { ClusterName } from '../clusters/cluster-name.ts';
import type { SettingsLocation, SettingsNote } from '../clusters/read-settings.ts';

/** A settings record in a cluster's partition, and its effect on that cluster. */
export interface SettingsEvent extends Pick<SettingsNote, 'notedMs' | 'instance' | 'outcome' | 'fromOffset'> {
  readonly kind: 'settings';
  readonly partition: number;
  /** The changes that it made or would have made. If the settings are unreadable, `problem` is set instead. */
  readonly changes: readonly ChangedSetting[];
  readonly problem: string | null;
}

interface ElectionEvent {
  readonly kind: 'election';
  readonly election: Election;
}

export type HistoryEvent = ElectionEvent | SettingsEvent;

/** Compares each settings record with the settings that were active before it. */
export function settingsEvents(
  name: ClusterName,
  { partition }: SettingsLocation,
  notes: readonly SettingsNote[],
): readonly SettingsEvent[] {
  let active: DecisionSettings | undefined;
  return notes.map(({ notedMs, instance, outcome, fromOffset, settings }) => {
    const event = { kind: 'settings', notedMs, instance, outcome, fromOffset, partition } as const;
    // An unreadable document leaves the active settings in place.
    if (typeof settings === 'string') return { ...event, changes: [], problem: settings };
    const changes = active === undefined && fromOffset === null ? [] : changedSettings(name, active, settings);
    if (fromOffset !== null) active = settings;
    return { ...event, changes, problem: null };
  });
}

/** Merges both lists, placing each settings change before the first election that it applied to. */
export function mergeEvents(
  elections: readonly Election[],
  settings: readonly SettingsEvent[],
): readonly HistoryEvent[] {
  const events: HistoryEvent[] = [];
  const remaining = settings.values();
  let next = remaining.next();
  for (const election of elections) {
    for (; next.done !== true && isBefore(next.value, election); next = remaining.next()) events.push(next.value);
    events.push({ kind: 'election', election });
  }
  for (; next.done !== true; next = remaining.next()) events.push(next.value);
  return events;
}

/** Prefers offsets to times, because a lagging dedup records settings later than they take effect. */
function isBefore({ fromOffset, partition, notedMs }: SettingsEvent, election: Election): boolean {
  return fromOffset !== null && election.sourcePartition === partition
    ? fromOffset <= election.sourceOffset
    : notedMs <= election.electedAtMs;
}

/** A changed `dedup` key, with its values in configuration syntax. */
export interface ChangedSetting {
  readonly setting: string;
  /** Null if the previous value is unknown. */
  readonly from: string | null;
  readonly to: string;
}

/** Lists the settings that differ for a cluster, or all of them if `before` is undefined. */
function changedSettings(
  name: ClusterName,
  before: DecisionSettings | undefined,
  after: DecisionSettings,
): readonly ChangedSetting[] {
  const previous = before === undefined ? undefined : formatSettings(name, before);
  return Array.from(formatSettings(name, after), ([setting, to]) => ({
    setting,
    from: previous?.get(setting) ?? null,
    to,
  })).filter(({ from, to }) => from !== to);
}

function formatSettings(name: ClusterName, settings: DecisionSettings): ReadonlyMap<string, string> {
  const { tenant } = name;
  const clusterId = clusterIdOf(tenant, name.cluster);
  const fill = fillSettingsResolver(settings)(tenant, clusterId);
  return new Map([
    ...formatElectionSettings(settingsResolver(settings.elections, settings.overrides ?? [])(tenant, clusterId)),
    ['fill', String(fill.enabled)],
    ['out_of_order', outOfOrderResolver(settings.outOfOrder)(tenant, clusterId)],
    ['replica_label', settings.replicaLabel],
  ]);
}

function formatElectionSettings(settings: ElectionSettings): readonly (readonly [setting: string, text: string])[] {
  const { learned, handover } = settings;
  const bounds = learned && `auto (${formatDuration(learned.leastMs)} to ${formatDuration(learned.mostMs)})`;
  return [
    ['failover_timeout', bounds ?? formatDuration(settings.failoverTimeoutMs)],
    ['failover_sample_timeout', formatDuration(settings.failoverSampleTimeoutMs)],
    ['update_timeout', formatDuration(settings.updateTimeoutMs)],
    ['update_timeout_jitter', formatDuration(settings.updateTimeoutJitterMs)],
    ['idle_timeout', formatDuration(settings.idleTimeoutMs)],
    ['forget_after', formatDuration(settings.forgetAfterMs)],
    ['max_clusters', String(settings.maxClusters)],
    ['max_replicas', String(settings.maxReplicas)],
    ['handover', String(handover.enabled)],
    ['handover_margin', String(handover.margin)],
    ['handover_after', formatDuration(handover.evaluations * EVALUATION_INTERVAL_MS)],
    ['handover_cool_down', formatDuration(handover.coolDownMs)],
  ];
}
