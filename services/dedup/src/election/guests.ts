// What a cluster's own senders have sent, as opposed to the senders of other clusters (README.md, "Guests").
import { parseRuns } from '@tandem/remote-write';

import { type ClusterState, type Hosting, hostingOf, type OwnSenders } from './cluster-state.ts';
import { withPause } from './pauses.ts';
import type { ObservedRecord } from './replica-life.ts';

/**
 * Returns what is known after a record.
 *
 * @param before the state before the record, or `undefined` for an unknown cluster
 */
export function hostingAfter(before: ClusterState | undefined, record: ObservedRecord, forgetAfterMs: number): Hosting {
  if (record.isLabel === true) return { own: null };
  return record.isGuest === true ? afterGuest(before, record, forgetAfterMs) : afterOwn(before, record);
}

function afterOwn(before: ClusterState | undefined, record: ObservedRecord): Hosting {
  const { timestampMs, upSamples = 0 } = record;
  const upAtMs = upSamples > 0 ? timestampMs : before?.upAtMs;
  const lastTarget = upAtMs !== undefined ? undefined : (targetsOf(record)[0] ?? before?.lastTarget);
  const own = before?.own === undefined ? undefined : heard(before.own, timestampMs);
  return hostingOf({ own, lastTarget, upAtMs });
}

function heard(own: OwnSenders | null, nowMs: number): OwnSenders {
  if (own === null) return { heardAtMs: nowMs, pausesMs: [] };
  const arrival = { beforeMs: own.heardAtMs, nowMs, advanceMs: Infinity };
  return { heardAtMs: Math.max(own.heardAtMs, nowMs), pausesMs: withPause(own.pausesMs, arrival) };
}

function afterGuest(before: ClusterState | undefined, record: ObservedRecord, forgetAfterMs: number): Hosting {
  if (before === undefined) return { own: null };
  const own = before.own === undefined ? beforeFirstGuest(before) : before.own;
  if (own === null) return { own };
  const { lastTarget } = before;
  const wasGuest = lastTarget !== undefined && targetsOf(record).includes(lastTarget);
  const isForgotten = forgetAfterMs > 0 && record.timestampMs - own.heardAtMs >= forgetAfterMs;
  return wasGuest || isForgotten ? { own: null } : { ...hostingOf(before), own };
}

function beforeFirstGuest(state: ClusterState): OwnSenders | null {
  if (state.kind === 'vacant') return { heardAtMs: state.heardAtMs, pausesMs: [] };
  const stepMs = Math.max(0, ...state.replicas.all.map((life) => life.expectedPauseMs));
  return { heardAtMs: aliveAtMs(state.receivedAtMs, state.replicas.all), pausesMs: [stepMs] };
}

function targetsOf({ targets, samples = 0 }: ObservedRecord): readonly number[] {
  return targets === undefined ? [] : (parseRuns(targets, samples)?.keys ?? []);
}

/** Returns the log time of a cluster's last sign of life, Unix ms. Strays move `heardAtMs`, but not this. */
export function aliveAtMs(receivedAtMs: number | null, lives: readonly { readonly lastRecordMs: number }[]): number {
  return Math.max(receivedAtMs ?? 0, ...lives.map(({ lastRecordMs }) => lastRecordMs));
}
