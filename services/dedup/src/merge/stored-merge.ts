import type { RecordHeaders } from '@tandem/log';
import { type Cluster, HEADER } from '@tandem/records';

import { ReplicaWatch, type WatchedReplica } from './replica-watch.ts';
import type { Fill, StreamState } from './stream.ts';

/** The fields that cluster and shard records of `clusters` have for the merge. */
type MergeFields = Pick<Cluster, 'seams' | 'fills' | 'watch'>;

/** A stream's state as read from `clusters`. */
export interface StoredMerge {
  readonly replicas: readonly WatchedReplica[];
  readonly historyMs: number;
  readonly fill: Fill | undefined;
}

/** Earlier versions did not store how much history the series need. This much shows any interval. */
const ASSUMED_HISTORY_MS = 1_200_000;

/** Encodes a stream's state. The Avro schemas stay as released, so what they lack goes into headers. */
export function encodeMerge(state: StreamState | undefined): { fields: MergeFields; headers: RecordHeaders } {
  if (state === undefined) return { fields: { seams: [], fills: [], watch: null }, headers: {} };
  const { watch, historyMs, fill, elected } = state;
  const replicas = watch.snapshot();
  const fills: MergeFields['fills'][number][] = [];
  if (fill !== undefined && elected !== undefined) {
    const { standby, offset, sinceMs: atMs, targets } = fill;
    fills.push({ kind: 'open', offset, atMs, epoch: elected.epoch, elected: elected.replica, standby, targets });
  }
  const headers = {
    [HEADER.historyTimestamp]: String(Math.floor(Math.min(historyMs, Math.max(0, watch.heardAtMs)))),
    [HEADER.silences]: replicas.map(({ silentMs }) => silentMs).join(','),
    ...(replicas.some(({ isUnordered }) => isUnordered) && {
      [HEADER.unordered]: replicas.map(({ isUnordered }) => isUnordered).join(','),
    }),
    ...(fill === undefined ? {} : { [HEADER.filledSeries]: String(fill.series) }),
  };
  return { fields: { seams: [], fills, watch: { replicas, spentUntilMs: null } }, headers };
}

/**
 * Decodes a stream's state. The open seams and fills of earlier versions are not needed, because a takeover finds the
 * series that they would have continued.
 *
 * @param known the replicas to assume if the record has none, as an earlier version wrote it with fills turned off
 */
export function decodeMerge(
  { fills, watch }: MergeFields,
  headers: RecordHeaders,
  known: readonly Omit<WatchedReplica, 'down'>[],
): StoredMerge {
  const silences = (headers[HEADER.silences] ?? '').split(',');
  const unordered = (headers[HEADER.unordered] ?? '').split(',');
  const replicas = (watch?.replicas ?? known.map((replica) => ({ ...replica, down: [] }))).map((replica, index) => {
    return { ...replica, silentMs: Number(silences[index]) || 0, isUnordered: unordered[index] === 'true' };
  });
  const assumedMs = Math.min(...replicas.map(({ heardAtMs }) => heardAtMs)) - ASSUMED_HISTORY_MS;
  const step = fills.at(-1);
  const series = Number(headers[HEADER.filledSeries]) || 0;
  const isOpen = step !== undefined && series > 0;
  return {
    replicas,
    historyMs: Number(headers[HEADER.historyTimestamp]) || assumedMs,
    fill: isOpen
      ? { standby: step.standby, offset: step.offset, sinceMs: step.atMs, series, targets: step.targets }
      : undefined,
  };
}

/** Creates the state of a stream, which is new unless it was stored. */
export function streamState(
  { stream, elected }: Pick<StreamState, 'stream' | 'elected'>,
  stored?: StoredMerge,
): StreamState {
  const watch = new ReplicaWatch(stored?.replicas);
  return { stream, elected, watch, historyMs: stored?.historyMs ?? Infinity, fill: stored?.fill };
}
