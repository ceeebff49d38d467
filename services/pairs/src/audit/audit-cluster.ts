import { partitionOf } from '@tandem/log';
import { SLOWEST_SCRAPE_MS } from '@tandem/prometheus/series';
import { clusterIdOf, shardId } from '@tandem/records';

import type { ClusterName } from '../clusters/cluster-name.ts';
import type { FaultKind } from './evidence.ts';
import { type AuditSource, type NamedFault, PartitionAudit } from './partition-audit.ts';
import { type Slice, WHOLE } from './slice.ts';
import type { AuditSettings, FaultCounts } from './stream-audit.ts';

export interface AuditRequest extends ClusterName, AuditSource, AuditSettings {
  readonly shards: number;
  /** Log times, Unix ms. */
  readonly fromMs: number;
  readonly toMs: number;
  readonly maxListed: number;
  /** The number of samples to keep in memory. */
  readonly maxPoints?: number;
  /** Receives the share of the work that is done. */
  readonly onProgress?: (share: number) => void;
}

export interface ClusterAudit {
  /** The part of the range in which the cluster sent, that both topics still have and dedup has decided. It may be empty. */
  readonly fromMs: number;
  readonly toMs: number;
  readonly isStartGone: boolean;
  readonly isEndOpen: boolean;
  readonly series: number;
  readonly unreadable: number;
  readonly counts: FaultCounts;
  /** Oldest first. */
  readonly faults: readonly NamedFault[];
}

/** This is about 60,000 series at 15 s, and 250 MB. */
const MAX_POINTS = 5_000_000;

/** Audits every series of a cluster. Series that do not fit into memory together are audited in several passes. */
export async function auditCluster(request: AuditRequest): Promise<ClusterAudit> {
  const { tenant, cluster, shards, log, topics, maxListed } = request;
  const partitions = await log.partitions(topics.samples);
  const passes = Array.from({ length: shards }, (_, shard): { streamId: string; slice: Slice } => ({
    streamId: shards === 1 ? clusterIdOf(tenant, cluster) : shardId(tenant, cluster, shard),
    slice: WHOLE,
  }));
  const total = { fromMs: request.fromMs, toMs: request.toMs, series: 0, unreadable: 0 };
  const counts: FaultCounts = {};
  const faults: NamedFault[] = [];
  let done = 0;
  let firstHeardMs = Infinity;
  let heardMs = -Infinity;
  for (let pass = passes.pop(); pass !== undefined; pass = passes.pop()) {
    const { streamId, slice } = pass;
    const weight = 1 / shards / 2 ** slice.bits;
    const needed = (): Slice => audit.streams.get(streamId)?.slice ?? slice;
    const audit: PartitionAudit = new PartitionAudit({
      maxPoints: MAX_POINTS,
      ...request,
      ...pass,
      leadMs: 3 * SLOWEST_SCRAPE_MS,
      partition: partitionOf(Buffer.from(streamId), partitions),
      maxListed: maxListed - faults.length,
      goesOn: (atMs) => {
        const share = (atMs - request.fromMs) / (request.toMs - request.fromMs);
        request.onProgress?.(done + weight * Math.min(1, Math.max(0, share)));
        return needed() === slice;
      },
    });
    await audit.advance(true);
    if (needed() !== slice) {
      for (let ending = slice.ending; ending < 2 ** needed().bits; ending += 2 ** slice.bits) {
        passes.push({ streamId, slice: { ...needed(), ending } });
      }
      continue;
    }
    done += weight;
    const audited = audit.streams.get(streamId);
    total.fromMs = Math.max(total.fromMs, audit.retainedFromMs);
    if (audited === undefined) continue;
    const found = audited.takeFaults();
    for (const [kind, count] of Object.entries(found.counts) as [FaultKind, number][]) {
      counts[kind] = (counts[kind] ?? 0) + count;
    }
    faults.push(...(await audit.name(found.listed)));
    total.toMs = Math.min(total.toMs, audit.checkedUntilMs);
    firstHeardMs = Math.min(firstHeardMs, audited.firstHeardMs);
    heardMs = Math.max(heardMs, audited.heardMs);
    total.series += audited.seen;
    if (slice.ending === 0) total.unreadable += audited.unreadable;
  }
  const range = { fromMs: Math.max(total.fromMs, firstHeardMs), toMs: Math.min(total.toMs, heardMs) };
  const cut = { isStartGone: total.fromMs > request.fromMs, isEndOpen: total.toMs < request.toMs };
  return { ...total, ...range, ...cut, counts, faults: faults.sort((a, b) => a.sampleMs - b.sampleMs) };
}
