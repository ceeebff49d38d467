import { formatSpan } from '@tandem/admin/text/times';
import { compareText, unreadableNote } from '@tandem/admin/text/words';
import type { Cardinality, Ranked } from '@tandem/api/pairs';
import { partitionOf, type RecordReader } from '@tandem/log';
import { clusterIdOf, shardId } from '@tandem/records';

import { findCluster } from '../clusters/cluster-name.ts';
import { locateCluster, readClusters } from '../clusters/read-clusters.ts';
import type { HaTopics } from '../topics.ts';
import { blameOf } from './blame.ts';
import { Census, type CensusSource, type Scope } from './census.ts';

export interface CardinalityQuery extends Scope, Pick<CensusSource, 'maxEntries'> {
  /** Unix ms. */
  readonly nowMs: number;
  /** A series counts if it has a sample within this time. */
  readonly windowMs: number;
  /** Growth is measured against this long ago. */
  readonly sinceMs: number;
  /** The length of each list. */
  readonly limit: number;
}

/**
 * Finds the metrics and labels with the most series, and those that have grown most.
 *
 * @throws {CommandExit} 1 if the cluster is unknown, 2 if several tenants have it
 */
export async function findCardinality(
  log: RecordReader,
  topics: HaTopics,
  query: CardinalityQuery,
): Promise<Cardinality> {
  const { nowMs, windowMs, sinceMs, limit } = query;
  const source = { ...query, log, topic: topics.deduped, ...(await locate(log, topics, query)) };
  const before = await new Census(source).read(nowMs - sinceMs - windowMs, nowMs - sinceMs);
  const now = await new Census(source).read(nowMs - windowMs, nowMs);
  const isCompared = before.series > 0 && !before.isGone && !before.isCutShort;
  const rank = (countsOf: (census: Census) => ReadonlyMap<string, number>): Ranked[] => {
    const earlier = countsOf(before);
    const ranked = Array.from(countsOf(now), ([name, count]) => {
      return { name, count, growth: isCompared ? count - (earlier.get(name) ?? 0) : null };
    });
    return ranked.sort((a, b) => b.count - a.count || compareText(a.name, b.name));
  };
  const metrics = rank((census) => new Map(Array.from(census.metrics, ([name, { series }]) => [name, series])));
  const labels = rank((census) => census.labels);
  const why = before.isCutShort ? 'there were too many series' : 'the log lacks the samples from then';
  const blame = blameOf(now, { metrics, labels }, source);
  const isRuleWide = blame !== null && query.cluster !== undefined && now.clusterLabels?.length === 0;
  return {
    series: now.series,
    growth: isCompared ? now.series - before.series : null,
    clusters: rank((census) => census.clusters).slice(0, limit),
    metrics: metrics.slice(0, limit),
    labels: labels.slice(0, limit),
    grownMetrics: grown(metrics).slice(0, limit),
    grownLabels: grown(labels).slice(0, limit),
    blame,
    notes: [
      ...(isRuleWide ? ['the rule also applies to other clusters, because no label names this one'] : []),
      ...(now.isCutShort ? [`only the first ${now.series} series were counted`] : []),
      ...(isCompared || now.series === 0 ? [] : [`growth since ${formatSpan(sinceMs)} ago is unknown: ${why}`]),
      ...unreadableNote(topics.deduped, now.unreadable + before.unreadable),
    ],
  };
}

async function locate(
  log: RecordReader,
  topics: HaTopics,
  { tenant, cluster }: Scope,
): Promise<Scope & Pick<CensusSource, 'partitions'>> {
  const count = await log.partitions(topics.deduped);
  if (cluster === undefined) return { partitions: Array.from({ length: count }, (_, partition) => partition) };
  const { clusters } = await readClusters(log, topics.clusters);
  const name = findCluster(clusters, { tenant, cluster });
  const { shards } = locateCluster(clusters, name);
  const keys = Array.from({ length: shards }, (_, shard) =>
    shards === 1 ? clusterIdOf(name.tenant, cluster) : shardId(name.tenant, cluster, shard),
  );
  return { ...name, partitions: [...new Set(keys.map((key) => partitionOf(Buffer.from(key), count)))] };
}

function grown(ranked: readonly Ranked[]): Ranked[] {
  return ranked.filter(({ growth }) => (growth ?? 0) > 0).sort((a, b) => (b.growth ?? 0) - (a.growth ?? 0));
}
