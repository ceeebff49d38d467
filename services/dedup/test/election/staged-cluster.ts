// Builds a cluster's state directly, so that a row of a table can stand exactly on the edge of one rule.
import type { ElectedState } from '../../src/election/cluster-state.ts';
import { type ObservedRecord, ReplicaLife } from '../../src/election/replica-life.ts';
import { Replicas } from '../../src/election/replicas.ts';
import { DEFAULT_ELECTION_SETTINGS, type ElectionSettings } from '../../src/election/settings.ts';

export const NOW_MS = 1_000_000;
export const NO_HANDOVERS = { handover: { ...DEFAULT_ELECTION_SETTINGS.handover, enabled: false } };
export const UNSEEN: Partial<ReplicaLife> = { lastRecordMs: -Infinity };

/**
 * What differs from a healthy pair with the default settings. There a is elected, both replicas scrape and send every
 * 10 s, and both have just done so. Replica c exists only if it is named.
 */
export interface Stage {
  readonly a?: Partial<ReplicaLife>;
  readonly b?: Partial<ReplicaLife>;
  readonly c?: Partial<ReplicaLife>;
  readonly state?: Partial<ElectedState>;
  readonly record?: Partial<ObservedRecord>;
  readonly settings?: Partial<ElectionSettings>;
}

export function ago(seconds: number): number {
  return NOW_MS - Math.round(1000 * seconds);
}

/** Returns enough windows to make a pause the usual one. */
export function usually(seconds: number): readonly number[] {
  return Array.from({ length: 8 }, () => 1000 * seconds);
}

/** A replica whose last record and newest sample are this old. */
export function sentAgo(seconds: number): Partial<ReplicaLife> {
  return { lastRecordMs: ago(seconds), highMs: ago(seconds) };
}

/** A replica that scores less than 1 because some of its targets are down. */
export function scoring(score: number): Partial<ReplicaLife> {
  return { upSamples: 100, downSamples: 100 - 100 * score };
}

/** Returns the arguments of a rule for a record that a replica sends now. Later stages override earlier ones. */
export function staged(sender: string, ...stages: readonly Stage[]): [ElectedState, ObservedRecord, ElectionSettings] {
  const changed = <Value extends object>(key: keyof Stage, value: Value): Value => {
    for (const stage of stages) Object.assign(value, stage[key]);
    return value;
  };
  const names: readonly (keyof Stage)[] = stages.some(({ c }) => c !== undefined) ? ['a', 'b', 'c'] : ['a', 'b'];
  const healthy = { ...sentAgo(0), firstMs: 0, lastMs: NOW_MS, lagMs: 0, pausesMs: usually(10) };
  const lives = names.map((name) => changed(name, Object.assign(new ReplicaLife(name), healthy)));
  const state: ElectedState = {
    kind: 'elected',
    epoch: 1,
    replica: 'a',
    electedAtMs: 0,
    receivedAtMs: NOW_MS,
    heardAtMs: NOW_MS,
    announcedAtMs: NOW_MS,
    silentMs: 0,
    activeMs: 0,
    handedOverAtMs: null,
    pinned: false,
    fromTimestampMs: null,
    replicas: new Replicas(lives.filter(({ lastRecordMs }) => lastRecordMs !== -Infinity)),
  };
  const record = { replica: sender, timestampMs: NOW_MS, minTimestampMs: NOW_MS, maxTimestampMs: NOW_MS };
  return [changed('state', state), changed('record', record), changed('settings', { ...DEFAULT_ELECTION_SETTINGS })];
}
