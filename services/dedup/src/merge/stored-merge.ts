import type { Cluster } from '@tandem/records';

import { Replicas } from '../election/replicas.ts';
import type { Stream, StreamState } from './stream.ts';

/** A stream's state as read from `clusters`. */
export type StoredMerge = Pick<
  StreamState,
  'replicas' | 'electedFromMs' | 'electedAtMs' | 'plainUntilMs' | 'historyMs' | 'fill'
>;

/** A stream that a change of layout has made has no stored history. This much shows any interval. */
const ASSUMED_HISTORY_MS = 1_200_000;

/** Encodes a stream's state for the field `merge` of its cluster or shard. */
export function encodeMerge(state: StreamState | undefined): Cluster['merge'] {
  if (state === undefined) return null;
  const { historyMs, electedAtMs, replicas } = state;
  return {
    historyMs: historyMs === Infinity ? null : Math.floor(Math.min(historyMs, Math.max(0, replicas.heardAtMs))),
    electedAtMs: electedAtMs === -Infinity ? null : electedAtMs,
    silentAtMs: null,
    returnedAtMs: null,
  };
}

/** @param replicas the lives that an election has stored in the same record */
export function decodeMerge(merge: Cluster['merge'], replicas = new Replicas()): StoredMerge {
  const assumedMs = Math.min(...replicas.all.map(({ heardAtMs }) => heardAtMs)) - ASSUMED_HISTORY_MS;
  return {
    replicas,
    electedFromMs: -Infinity,
    electedAtMs: merge?.electedAtMs ?? -Infinity,
    plainUntilMs: -Infinity,
    historyMs: merge?.historyMs ?? assumedMs,
    fill: undefined,
  };
}

/** Creates the state of a stream, which is new unless it was stored. */
export function streamState(
  stream: Stream,
  elected: StreamState['elected'],
  stored: Partial<StoredMerge> = {},
): StreamState {
  const { replicas = new Replicas(), historyMs = Infinity, fill } = stored;
  const { electedFromMs = -Infinity, electedAtMs = -Infinity, plainUntilMs = -Infinity } = stored;
  return { stream, elected, replicas, electedFromMs, electedAtMs, plainUntilMs, historyMs, fill };
}
