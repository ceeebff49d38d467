import { formatTime } from '@tandem/admin/text/times';
import { unreadableNote } from '@tandem/admin/text/words';
import {
  checkElectionSettings,
  DEFAULT_ELECTION_SETTINGS,
  DEFAULT_LEARNED_TIMEOUT,
  type ElectionSettings,
  MIN_UPDATE_TIMEOUT_MS,
} from '@tandem/dedup/election';
import type { RecordReader } from '@tandem/log';
import { clusterIdOf, type Election } from '@tandem/records';

import { type ClusterName, type ClusterQuery, findCluster } from '../clusters/cluster-name.ts';
import { type ClusterLocation, locateCluster, readClusters } from '../clusters/read-clusters.ts';
import { readElections } from '../clusters/read-elections.ts';
import { readSettingsChanges } from '../clusters/read-settings.ts';
import type { HaTopics } from '../topics.ts';
import { ElectionReplay, type ReplayOutcome } from './election-replay.ts';
import { type ProgressListener, type ReplayRead, replayRecords, wasPinned } from './replay-records.ts';
import { type SettingsSpan, SettingsTimeline } from './settings-timeline.ts';

export interface Replayed {
  /** The settings active during the range, oldest first. */
  readonly spans: readonly [SettingsSpan, ...SettingsSpan[]];
  readonly outcome: ReplayOutcome;
}

/** The two replays of a range. */
export interface WhatIf {
  readonly name: ClusterName;
  readonly location: ClusterLocation;
  /** The range, log time in Unix ms. */
  readonly fromMs: number;
  readonly untilMs: number;
  readonly read: ReplayRead;
  /** Null if no election before the range is known. */
  readonly electedAtStart: { readonly replica: string; readonly epoch: number; readonly pinned: boolean } | null;
  readonly configured: Replayed;
  readonly other: Replayed;
}

export interface WhatIfQuery extends ClusterQuery {
  /** The lookback in ms. */
  readonly rangeMs: number;
  /** Unix ms. */
  readonly nowMs: number;
  /** Returns the configured settings for a cluster ID. They apply if the log has none. */
  readonly settingsOf: (tenant: string, clusterId: string) => ElectionSettings;
  /** The settings to override. */
  readonly changes: SettingsOverrides;
  readonly onProgress: ProgressListener;
}

/**
 * Replays a cluster's elections twice: with the settings that were active at each offset, and with overrides.
 *
 * @throws {CommandExit} 1 if the cluster is unknown, 2 if several tenants have it
 * @throws {LogError} `unknown-topic`
 */
export async function compareSettings(
  reader: RecordReader,
  topics: HaTopics,
  query: WhatIfQuery,
): Promise<{ readonly result: WhatIf; readonly notes: readonly string[] }> {
  const { nowMs, rangeMs, onProgress, changes } = query;
  const state = await readClusters(reader, topics.clusters);
  const name = findCluster(state.clusters, query);
  const location = locateCluster(state.clusters, name);
  const { of, partition } = location;
  const configured = query.settingsOf(name.tenant, clusterIdOf(name.tenant, name.cluster));
  const timeline = new SettingsTimeline(name, await readSettingsChanges(reader, topics, location), configured);
  const history = await readElections(reader, topics.elections, name);
  const elections = history.elections.filter(({ sourcePartition }) => sourcePartition === partition);
  const fromMs = Math.max(0, nowMs - rangeMs);
  const override = (active: ElectionSettings): ElectionSettings => withOverrides(active, changes);
  const start = await findReplayStart(reader, topics, { name, location, elections, fromMs, timeline, override });
  const { from, judgedFrom, until, elected, pinned } = start;
  const createReplay = (changed?: typeof override): ElectionReplay => {
    const replay = new ElectionReplay(timeline.at(from), changed);
    const ids = { tenant: name.tenant, clusterId: clusterIdOf(name.tenant, name.cluster) };
    if (elected !== undefined) replay.start(ids, { ...elected, pinned }, start.sinceMs);
    return replay;
  };
  const replays = { baseline: createReplay(), modified: createReplay(override) };
  const replayed = await replayRecords(reader, {
    ...name,
    of,
    topic: topics[of],
    partition,
    from,
    judgedFrom,
    until,
    replays: [replays.baseline, replays.modified],
    timeline,
    onProgress,
  });
  const spans = timeline.between(judgedFrom, until);
  const result: WhatIf = {
    name,
    location,
    fromMs,
    untilMs: nowMs,
    read: replayed,
    electedAtStart: elected === undefined ? null : { replica: elected.replica, epoch: elected.epoch, pinned },
    configured: { spans, outcome: replays.baseline.outcome() },
    other: { spans: overrideSpans(spans, override), outcome: replays.modified.outcome() },
  };
  const inRange = elections.filter(({ electedAtMs }) => electedAtMs >= fromMs).length;
  const notes = [
    ...replayNotes(result, start.isOldest),
    ...differsFromLog(result, inRange),
    ...unreadableNote(topics.clusters, state.unreadable),
    ...unreadableNote(topics.elections, history.unreadable),
    ...unreadableNote(topics[of], replayed.unreadable),
  ];
  return { result, notes };
}

interface StartQuery {
  readonly name: ClusterName;
  readonly location: ClusterLocation;
  /** The cluster's elections in this partition. */
  readonly elections: readonly Election[];
  readonly fromMs: number;
  readonly timeline: SettingsTimeline;
  readonly override: (active: ElectionSettings) => ElectionSettings;
}

interface ReplayStart {
  /** Records are read from `from` to `until`, and elections are held from `judgedFrom` on. */
  readonly from: number;
  readonly judgedFrom: number;
  readonly until: number;
  /** The election active at `judgedFrom`. Records before `sinceMs` (log time, Unix ms) cannot affect the result. */
  readonly elected: Election | undefined;
  readonly pinned: boolean;
  readonly sinceMs: number;
  /** Whether the range starts at the oldest retained record. */
  readonly isOldest: boolean;
}

async function findReplayStart(
  reader: RecordReader,
  topics: HaTopics,
  { name, location, elections, fromMs, timeline, override }: StartQuery,
): Promise<ReplayStart> {
  const { of, partition } = location;
  const topic = topics[of];
  const { end, start } = await reader.bounds(topic, partition);
  const judgedFrom = await reader.offsetAt(topic, partition, fromMs);
  const elected = elections.findLast(({ electedAtMs }) => electedAtMs < fromMs);
  const settings = timeline.between(judgedFrom, end).flatMap((span) => [span.settings, override(span.settings)]);
  const sinceMs = Math.max(0, fromMs - longestMemoryMs(settings));
  const rest = { judgedFrom, until: end, elected, sinceMs, isOldest: start === judgedFrom };
  if (elected === undefined) return { ...rest, from: judgedFrom, pinned: false };
  const warmUpFrom = await warmUpOffset(reader, topic, partition, elected, sinceMs);
  const pin = { ...name, epoch: elected.epoch, beforeOffset: judgedFrom };
  const pinned = await wasPinned(reader, topics.commands, pin);
  return { ...rest, from: Math.min(Math.max(warmUpFrom, start), judgedFrom), pinned };
}

function overrideSpans(
  [first, ...later]: WhatIf['configured']['spans'],
  override: (active: ElectionSettings) => ElectionSettings,
): WhatIf['other']['spans'] {
  const overridden = (span: SettingsSpan): SettingsSpan => ({ ...span, settings: override(span.settings) });
  return [overridden(first), ...later.map(overridden)];
}

interface SettingsOverrides extends Partial<Pick<ElectionSettings, 'failoverSampleTimeoutMs'>> {
  readonly failoverTimeoutMs?: number | 'auto';
  /** Whether a healthier replica may replace one that is still sending. */
  readonly handover?: boolean;
}

function withOverrides(
  active: ElectionSettings,
  { failoverTimeoutMs, handover, ...more }: SettingsOverrides,
): ElectionSettings {
  return {
    ...active,
    ...more,
    ...(failoverTimeoutMs === undefined ? {} : timeoutOverride(active, failoverTimeoutMs)),
    ...(handover === undefined ? {} : { handover: { ...active.handover, enabled: handover } }),
  };
}

function timeoutOverride({ learned }: ElectionSettings, timeout: number | 'auto') {
  if (timeout !== 'auto') return { failoverTimeoutMs: timeout, learned: null };
  const { failoverTimeoutMs } = DEFAULT_ELECTION_SETTINGS;
  return { failoverTimeoutMs, learned: learned ?? DEFAULT_LEARNED_TIMEOUT };
}

/** Returns how far back an event can still influence an election, in ms. */
function longestMemoryMs(settings: readonly ElectionSettings[]): number {
  return Math.max(
    ...settings.flatMap(({ failoverTimeoutMs, idleTimeoutMs, handover }) => [
      failoverTimeoutMs,
      idleTimeoutMs,
      handover.coolDownMs,
    ]),
  );
}

/** Returns the offset at which the warm-up starts: after the election, but no earlier than `sinceMs`. */
async function warmUpOffset(
  reader: RecordReader,
  topic: string,
  partition: number,
  elected: Election,
  sinceMs: number,
): Promise<number> {
  const since = await reader.offsetAt(topic, partition, sinceMs);
  return elected.electedAtMs >= sinceMs ? Math.max(since, elected.sourceOffset + 1) : since;
}

function replayNotes({ electedAtStart, read, other }: WhatIf, fromOldest: boolean): readonly string[] {
  const notes: string[] = [];
  if (electedAtStart === null) {
    notes.push('no election before the range is known: the first replica to send samples is elected');
  }
  if (read.judged === 0) notes.push('no record of the cluster is in the range: try a longer --range');
  else if (fromOldest) notes.push(`records are kept from ${formatTime(read.firstMs)} on: nothing before was replayed`);
  notes.push(...lostNote(read));
  // The update timeout and its jitter follow a short failover timeout.
  const shortest = { updateTimeoutMs: MIN_UPDATE_TIMEOUT_MS, updateTimeoutJitterMs: 0 };
  const [problem] = other.spans.flatMap(({ settings }) => checkElectionSettings({ ...settings, ...shortest }) ?? []);
  if (problem !== undefined) {
    notes.push(
      `Tandem would reject these settings at startup: ${CONFIG_KEYS[problem.setting] ?? problem.setting}: ${problem.problem}`,
    );
  }
  return notes;
}

/** The configuration keys of the settings that an override can make invalid. */
const CONFIG_KEYS: Readonly<Partial<Record<keyof ElectionSettings, string>>> = {
  failoverTimeoutMs: 'dedup.failover_timeout',
  learned: 'dedup.failover_timeout_min',
  failoverSampleTimeoutMs: 'dedup.failover_sample_timeout',
  idleTimeoutMs: 'dedup.idle_timeout',
};

function lostNote({ lost }: ReplayRead): readonly string[] {
  return lost === 0 ? [] : [`up to ${lost} records were removed by retention or damage while they were read`];
}

/** Warns if the baseline replay disagrees with the elections in the log, which is authoritative. */
function differsFromLog({ configured, read }: WhatIf, inLog: number): readonly string[] {
  const { electionCount } = configured.outcome;
  if (electionCount === inLog || read.judged === 0) return [];
  return [
    `the log has ${inLog} elections in this range, the replay as configured ${electionCount}: ` +
      'the replay lacks earlier state, or the settings of that time have expired',
  ];
}
