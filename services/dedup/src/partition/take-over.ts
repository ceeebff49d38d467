import { clusterKey, decodeSamplesHeaders } from '@tandem/records';

import {
  checkpointsOf,
  createClaimState,
  HeaderReplay,
  type RecordReplayer,
  type TakeOverOptions,
} from '../claim/restore-elections.ts';
import { electedFrom, readClusters } from '../clusters/stored-clusters.ts';
import { judgedRecord, keyText } from '../core/records.ts';
import type { OpenSeam } from '../failover/open-seam.ts';
import { ClusterFills, targetRecordOf } from '../fill/cluster-fills.ts';
import type { FillStep } from '../fill/fill-plan.ts';
import { DedupedHistory } from '../filter/deduped-history.ts';
import { EmittedSamples } from '../filter/emitted-samples.ts';
import { readOpenLedger } from '../ledger/ledger-records.ts';
import type { ExternalStreams } from './external-streams.ts';
import type { PartitionState } from './partition-state.ts';

/**
 * Rebuilds a partition's state as of its committed position. Elections come from `clusters` and the later headers in
 * `samples`, and the series index comes from `deduped`. The claim has fenced the previous owner, so nothing is missed.
 */
export async function takeOver(options: TakeOverOptions, external: ExternalStreams): Promise<PartitionState> {
  const { reader, claim, topics, settings, onUnreadable } = options;
  const { partition, signal } = claim;
  const loaded = await readClusters(reader, { topic: topics.clusters, partition, signal }, onUnreadable, external);
  const stored = electedFrom('samples', loaded.clusters, settings);
  const claimState = createClaimState(options, loaded, 'samples');
  const { activeSettings, elections, names } = claimState;
  const seams = new Map<string, readonly OpenSeam[]>();
  const fills = new ClusterFills(() => activeSettings.current);
  const fillSteps = new Map<string, readonly FillStep[]>();
  for (const [id, { tenant, cluster, state, seams: open, ...watched }] of stored) {
    names.set(id, { tenant, cluster });
    // A forgotten cluster only has its catch-ups left to finish.
    if (state.epoch > 0) elections.restore({ tenant, cluster: id, state });
    if (open.length > 0) seams.set(id, open);
    // Fill steps of past epochs are still caught up, but they are not part of the plan.
    const current = watched.fills.filter(({ epoch }) => epoch === state.epoch);
    if (state.kind === 'elected') fills.restore(id, { ...watched, fills: current });
    if (watched.fills.length > 0) fillSteps.set(id, watched.fills);
  }

  const checkpoints = [...checkpointsOf(stored), ...external.restore({ seams, fills, fillSteps })];
  const recall: RecordReplayer = (record, clockMs, isOpen) => {
    const decoded = decodeSamplesHeaders(record.headers);
    if (!decoded.ok) return;
    const { headers } = decoded;
    const judged = judgedRecord(record, headers, clockMs);
    if (headers.pair === undefined || judged === undefined) return;
    if (external.owns(headers)) external.replay(headers, clockMs, isOpen, fills);
    else if (isOpen(judged.cluster)) {
      const name = { tenant: headers.tenant, cluster: headers.pair.cluster };
      elections.recall(judged);
      fills.observe(name, judged.cluster, targetRecordOf(headers, clockMs));
    }
  };
  await new HeaderReplay({ reader, claim, decisions: activeSettings.current, elections, recall }, checkpoints).run();

  const history = new DedupedHistory({
    reader,
    source: { topic: topics.deduped, partition, signal },
    replayWindowMs: settings.replayWindowMs,
    watermark: settings.watermark,
    maxDecodedBytes: settings.maxDecodedBytes,
    onUnreadable: (offset, problem) => onUnreadable(topics.deduped, offset, problem),
  });
  const replayed = await history.replay();
  // A cluster whose last output is older than the replay window may be the one that is furthest behind.
  const sinceMs = elections.nowMs - settings.watermark.timeoutMs;
  for (const { tenant, cluster, state } of stored.values()) {
    const isWaitedFor = state.kind === 'elected' && state.receivedAtMs > sinceMs;
    if (isWaitedFor) replayed.watermark.expect(keyText(clusterKey(tenant, cluster)), state.epoch);
  }
  external.expectKeys(replayed.watermark);

  const tallies = { topic: topics.tallies, partition, signal };
  const ledger = await readOpenLedger(reader, tallies, claim.position, (offset, problem) =>
    onUnreadable(topics.tallies, offset, problem),
  );
  return {
    ...claimState,
    senders: loaded.senders,
    ledger,
    seams,
    fills,
    fillSteps,
    history,
    emitted: new EmittedSamples(history),
    ...replayed,
  };
}
