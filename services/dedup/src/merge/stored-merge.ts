import type { Cluster } from '@tandem/records';

import type { Stream, StreamState } from './stream.ts';

/** A stream's state as read from `clusters`. */
export type StoredMerge = Omit<StreamState, 'stream' | 'elected' | 'heardAtMs'>;

/** Encodes a stream's state for the field `merge` of its cluster or shard. */
export function encodeMerge(state: StreamState | undefined): Cluster['merge'] {
  if (state === undefined) return null;
  const known = (timeMs: number): number | null => (Number.isFinite(timeMs) ? Math.floor(timeMs) : null);
  return {
    historyMs: known(state.historyMs),
    electedAtMs: known(state.electedAtMs),
    silentAtMs: known(state.silentAtMs),
    returnedAtMs: known(state.returnedAtMs),
    leftAtMs: known(state.leftAtMs),
  };
}

export function decodeMerge(merge: Cluster['merge']): StoredMerge {
  return {
    historyMs: merge?.historyMs ?? Infinity,
    electedAtMs: merge?.electedAtMs ?? -Infinity,
    silentAtMs: merge?.silentAtMs ?? -Infinity,
    returnedAtMs: merge?.returnedAtMs ?? -Infinity,
    leftAtMs: merge?.leftAtMs ?? -Infinity,
  };
}

export function streamState(stream: Stream, elected: StreamState['elected'], stored: StoredMerge): StreamState {
  return { stream, elected, heardAtMs: -Infinity, ...stored };
}
