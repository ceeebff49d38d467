import { CLOCKS_APART_MS } from '@tandem/prometheus/series';
import { clusterIdOf, clusterKey, type SamplesHeaders } from '@tandem/records';

import type { SupplyingReplica } from '../output/sources.ts';
import type { ClusterName } from '../replica-record.ts';

/** The records under one key that follow one election. An ordinary cluster is exactly one stream. */
export interface Stream {
  /** The stream id, which for an ordinary cluster is the cluster id. */
  readonly id: string;
  readonly name: ClusterName;
  readonly shard?: number;
  readonly key: Uint8Array;
}

export function clusterStream(name: ClusterName): Stream {
  return { id: clusterIdOf(name.tenant, name.cluster), name, key: clusterKey(name.tenant, name.cluster) };
}

/** The part of a stream's merge that is stored in `clusters`. Everything else is rebuilt from the samples. */
export interface StreamState {
  readonly stream: Stream;
  /** The log time of a shard's last samples. It is not stored, and an ordinary cluster's election has its own. */
  heardAtMs: number;
  /** This is absent while the cluster is vacant, or the shard waits for an election. */
  elected: SupplyingReplica | undefined;
  /** The log times of the election, and of the beginning and the end of the last silence since, or `-Infinity`. */
  electedAtMs: number;
  silentAtMs: number;
  returnedAtMs: number;
  /** When the replica that was elected then was last heard before the later of the first two, or `-Infinity`. */
  leftAtMs: number;
  /** The emitted samples from this timestamp on show the interval of every live series. `Infinity` stands for none. */
  historyMs: number;
}

/** Notes a record of a shard, which has no election of its own that would have heard it. */
export function hearShard(state: StreamState, { span }: SamplesHeaders, nowMs: number): void {
  if (state.stream.shard !== undefined && span !== undefined) state.heardAtMs = nowMs;
}

/** This much shows whether a sender is catching up, and has all samples that wait for that. */
const LEAST_RECENT_MS = 200_000;
/** A fill compares with the standby's scrape before the last, which is 12.5 minutes ago at the slowest interval. */
const MOST_RECENT_MS = 780_000;

/** Returns the log time from which a stream's records matter: the filler lists them, and a takeover reads them. */
export function recentFromMs(historyMs: number, nowMs: number): number {
  return Math.max(nowMs - MOST_RECENT_MS, Math.min(nowMs - LEAST_RECENT_MS, historyMs - CLOCKS_APART_MS));
}
