import { clusterKey, decodeSamplesHeaders } from '@tandem/records';

import { readClusters } from '../clusters/stored-clusters.ts';
import { skipUnreadable, sourceOf } from '../context.ts';
import { Sites } from '../guests/sites.ts';
import { streamState } from '../merge/stored-merge.ts';
import { clusterStream, hearShard, type StreamState } from '../merge/stream.ts';
import { DedupedHistory } from '../output/deduped-history.ts';
import { EmittedSamples } from '../output/emitted-samples.ts';
import { readOpenLedger } from '../output/ledger.ts';
import { judgedRecord, keyText } from '../replica-record.ts';
import { shardIdOf } from '../spread/shard-followers.ts';
import { shardStream } from '../spread/shard-records.ts';
import { checkpointsOf, type ClaimContext, replayHeaders, restoreElections } from './claim-state.ts';
import { PartitionProcessor } from './partition-processor.ts';
import { historyMsOf, type PartitionPast, readPast } from './read-past.ts';

/**
 * Rebuilds a partition's state as of its committed position. Elections come from `clusters` and the later headers in
 * `samples`, and the series index comes from `deduped`. The claim has fenced the previous owner, so nothing is missed.
 *
 * @param warm what has been read while the previous owner was still at work
 */
export async function takeOver(context: ClaimContext, warm?: PartitionPast): Promise<PartitionProcessor> {
  const { reader, settings, partition, position, clock, metrics, logger } = context;
  const startMs = clock.now();
  const stored = await readClusters(context);
  const isWarm = warm?.fits(stored) === true;
  const past = isWarm ? warm : await readPast(context, stored);
  if (isWarm) await past.readOn(position);
  const { skimmed } = past;
  const { clusters, shards, senders, agents } = stored;
  const claimState = restoreElections(context, stored);
  const { elections } = claimState;
  const streams = new Map<string, StreamState>();
  const sitesByCluster = new Map<string, Sites>();
  for (const [clusterId, { tenant, cluster, state, merge, sites }] of clusters) {
    if (sites !== undefined) sitesByCluster.set(clusterId, new Sites(sites));
    const elected = state.kind === 'elected' ? { replica: state.replica, epoch: state.epoch } : undefined;
    streams.set(clusterId, streamState(clusterStream({ tenant, cluster }), elected, merge));
  }
  const checkpoints = [...checkpointsOf(stored)];
  for (const shard of shards) {
    const { state, merge, atMs, sourceOffset } = shard;
    const stream = shardStream(shard);
    streams.set(stream.id, streamState(stream, state.kind === 'following' ? state : undefined, merge));
    if (Number.isFinite(atMs)) checkpoints.push({ streamId: stream.id, sourceOffset, atMs });
  }

  await replayHeaders({ ...context, reader: skimmed.reader }, claimState, checkpoints, (record, clockMs, open) => {
    const decoded = decodeSamplesHeaders(record.headers);
    if (!decoded.ok) return;
    const { headers } = decoded;
    const judged = judgedRecord(headers, clockMs);
    if (judged === undefined) return;
    const shardId = shardIdOf(headers);
    const streamId = shardId ?? judged.clusterId;
    if (!open.has(streamId)) return;
    if (shardId === undefined) elections.recall(judged);
    const stream = streams.get(streamId);
    if (stream !== undefined) hearShard(stream, headers, clockMs);
  });

  const history = new DedupedHistory(context, () => elections.nowMs);
  const neededMs = historyMsOf(stored);
  const replay = past.replay.serves(neededMs, elections.nowMs) ? past.replay : await history.replay(neededMs);
  const { passed, ...replayed } = replay.state();
  // A cluster whose last output is older than the replay window may be the one that is furthest behind.
  const sinceMs = elections.nowMs - settings.watermark.timeoutMs;
  for (const { tenant, cluster, state } of clusters.values()) {
    const isWaitedFor = state.kind === 'elected' && state.receivedAtMs > sinceMs;
    if (isWaitedFor) replayed.watermark.expect(keyText(clusterKey(tenant, cluster)));
  }

  const ledger = await readOpenLedger(reader, sourceOf(context, 'tallies'), position, (offset, problem) =>
    skipUnreadable(context, 'tallies', offset, problem),
  );
  const tookMs = clock.now() - startMs;
  metrics.takeOver.observe(tookMs / 1000);
  const counts = { clusters: clusters.size, series: replayed.index.size, seconds: Math.round(tookMs) / 1000 };
  logger.info({ partition, position, warm: isWarm, ...counts }, 'partition taken over');
  const state = { ...claimState, senders, history, emitted: new EmittedSamples(history), ...replayed };
  const partitions = await reader.partitions(context.topics.samples);
  const restored = { ledger, shards, streams: streams.values(), sites: sitesByCluster, agents, partitions };
  const processor = new PartitionProcessor(context, state, restored);
  await processor.recall(skimmed, passed);
  return processor;
}
