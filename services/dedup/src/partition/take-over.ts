import { clusterKey, decodeSamplesHeaders } from '@tandem/records';

import {
  HeaderReplay,
  type RecordReplayer,
  restoreElections,
  type TakeOverOptions,
} from '../clusters/restore-elections.ts';
import { streamState } from '../merge/stored-merge.ts';
import { clusterStream, observeRecord, type StreamState } from '../merge/stream.ts';
import { DedupedHistory } from '../output/deduped-history.ts';
import { EmittedSamples } from '../output/emitted-samples.ts';
import { readOpenLedger } from '../output/ledger-records.ts';
import { judgedRecord, keyText } from '../replica-record.ts';
import type { ExternalStreams } from './external-streams.ts';
import type { PartitionState } from './partition-state.ts';

/**
 * Rebuilds a partition's state as of its committed position. Elections come from `clusters` and the later headers in
 * `samples`, and the series index comes from `deduped`. The claim has fenced the previous owner, so nothing is missed.
 */
export async function takeOver(options: TakeOverOptions, external: ExternalStreams): Promise<PartitionState> {
  const { reader, claim, topics, settings, clock, onUnreadable } = options;
  const { partition, signal } = claim;
  const { state: claimState, clusters, senders, checkpoints } = await restoreElections(options, 'samples', external);
  const { elections } = claimState;
  const streams = new Map<string, StreamState>();
  for (const [clusterId, { tenant, cluster, state, merge }] of clusters) {
    const elected = state.kind === 'elected' ? { replica: state.replica, epoch: state.epoch } : undefined;
    streams.set(clusterId, streamState({ stream: clusterStream({ tenant, cluster }), elected }, merge));
  }

  const allCheckpoints = [...checkpoints, ...external.restore(streams)];
  const recall: RecordReplayer = (record, clockMs, isOpen) => {
    const decoded = decodeSamplesHeaders(record.headers);
    if (!decoded.ok) return;
    const { headers } = decoded;
    const judged = judgedRecord(record, headers, clockMs);
    if (judged === undefined) return;
    const externalId = external.idOf(headers);
    const streamId = externalId ?? judged.clusterId;
    if (!isOpen(streamId)) return;
    if (externalId === undefined) elections.recall(judged);
    const stream = streams.get(streamId);
    const isCounted = externalId !== undefined || stream?.replicas.inSlot(judged.replica) !== undefined;
    if (stream !== undefined && isCounted) observeRecord(stream, headers, clockMs);
  };
  await new HeaderReplay({ reader, claim, clock, state: claimState, recall }, allCheckpoints).run();

  const history = new DedupedHistory({
    reader,
    source: { topic: topics.deduped, partition, signal },
    clock,
    logTime: () => elections.nowMs,
    replayWindowMs: settings.replayWindowMs,
    watermark: settings.watermark,
    maxDecodedBytes: settings.maxDecodedBytes,
    onUnreadable: (offset, problem) => onUnreadable(topics.deduped, offset, problem),
  });
  const sending = [...streams.values()].filter(({ elected }) => elected !== undefined);
  const replayed = await history.replay(
    sending.reduce((leastMs, { historyMs }) => Math.min(leastMs, historyMs), Infinity),
  );
  // A cluster whose last output is older than the replay window may be the one that is furthest behind.
  const sinceMs = elections.nowMs - settings.watermark.timeoutMs;
  for (const { tenant, cluster, state } of clusters.values()) {
    const isWaitedFor = state.kind === 'elected' && state.receivedAtMs > sinceMs;
    if (isWaitedFor) replayed.watermark.expect(keyText(clusterKey(tenant, cluster)));
  }
  external.expectKeys(replayed.watermark);

  const tallies = { topic: topics.tallies, partition, signal };
  const ledger = await readOpenLedger(reader, tallies, claim.position, (offset, problem) =>
    onUnreadable(topics.tallies, offset, problem),
  );
  return {
    ...claimState,
    senders,
    ledger,
    streams,
    history,
    emitted: new EmittedSamples(history),
    ...replayed,
  };
}
