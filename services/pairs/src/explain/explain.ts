import { CommandExit } from '@tandem/admin/command-exit';
import type { ReadOnlyLog } from '@tandem/admin/context';
import { formatSeries, type Matchers } from '@tandem/admin/text/series';
import { counted, printable, unreadableNote } from '@tandem/admin/text/words';
import { type LabelsOf, labelsOfTenants } from '@tandem/dedup';
import type { TargetConfig } from '@tandem/forward';
import type { Election } from '@tandem/records';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import type { ClusterName } from '../clusters/cluster-name.ts';
import { type ClusterState, locateCluster, readClusters } from '../clusters/read-clusters.ts';
import { readElections } from '../clusters/read-elections.ts';
import { dedupSettingsOf, type PairsConfig } from '../config.ts';
import type { HaTopics } from '../topics.ts';
import { type Explanation, findUnmatched, judgeCopies } from './explanation.ts';
import { findSeriesCluster, isWholeSeries, type SeriesQuery, shardsOfSeries } from './locate-series.ts';
import { readSeries, type SeriesRead } from './read-series.ts';
import { FoundSeries, type SeriesSample } from './samples.ts';
import { shardElections } from './shard-elections.ts';
import { storeNotes } from './store-notes.ts';
import type { Evidence } from './verdict.ts';

export interface ExplainQuery extends SeriesQuery {
  /** Unix ms. */
  readonly timeMs: number;
  /** Samples within this many ms of `timeMs` are shown. */
  readonly windowMs: number;
  /** Records appended up to this many ms after `timeMs` are read. */
  readonly searchMs: number;
}

export interface ExplainSettings {
  readonly labelsOf: LabelsOf;
  /** Dedup's consumer group. */
  readonly group: string;
  readonly maxDecodedBytes: number;
  readonly stores?: readonly TargetConfig[] | undefined;
}

export function explainSettings(
  config: PairsConfig & { readonly forward?: { readonly targets: readonly TargetConfig[] } },
): ExplainSettings {
  const { group, maxDecodedBytes } = dedupSettingsOf(config);
  return { labelsOf: labelsOfTenants(config.dedup), group, maxDecodedBytes, stores: config.forward?.targets };
}

const MAX_LISTED = 20;

/** The matchers are ambiguous. */
export class SeveralSeries extends CommandExit {
  /** Sorted selectors. */
  readonly names: readonly string[];

  constructor(names: readonly string[]) {
    super(EXIT_CODES.usage, severalSeries(names));
    this.names = names;
  }
}

/**
 * Explains what happened to every copy of a series' samples around a time. For a spread cluster it reads the series'
 * shard, whose barriers show which replica was elected.
 *
 * @throws {CommandExit} 1 if the cluster is unknown, 2 if the matchers are ambiguous
 * @throws {LogError} `unknown-topic`
 */
export async function findExplanation(
  log: ReadOnlyLog,
  topics: HaTopics,
  query: ExplainQuery,
  settings: ExplainSettings,
): Promise<{ readonly explanation: Explanation; readonly notes: readonly string[] }> {
  const { matchers, timeMs, windowMs } = query;
  const state = await readClusters(log, topics.clusters);
  const name = findSeriesCluster(state.clusters, query, settings.labelsOf);
  // Elections are read first, so that their barriers are among the records read from `samples`.
  const elected = await readElections(log, topics.elections, name);
  const locations = await searchLocations(log, topics, name, state.clusters, matchers, settings);
  const result = await searchPartitions(locations, matchers, (location) =>
    search(log, topics, { ...query, name, location, settings }),
  );
  const { found, read, location } = result;
  const applicable = applicableElections(result, findSpreadState(state.clusters, name), elected.elections);
  const { outputs } = found;
  const isShown = ({ timestampMs }: SeriesSample): boolean => Math.abs(timestampMs - timeMs) <= windowMs;
  const { reached, hasMoreDeduped } = read;
  const position = Math.max(result.position ?? 0, reached + 1);
  const evidence = { ...applicable.evidence, outputs, position, hasMoreDeduped };
  const explanation: Explanation = {
    name,
    partition: location.partition,
    shard: location.shard ?? null,
    series: found.names[0] ?? formatSeries(Array.from(matchers, ([label, value]) => ({ name: label, value }))),
    timeMs,
    windowMs,
    copies: judgeCopies(found.copies, evidence),
    unmatched: findUnmatched(outputs, found.copies, read.samples).filter(isShown),
    elections: applicable.reported,
  };
  const notes = [
    ...found.names.flatMap((series) => storeNotes(name.tenant, series, settings.stores ?? [])),
    ...overLimitNote(found.copies.length === 0 ? read.overLimit : 0),
    ...unreadableNote(topics.clusters, state.unreadable),
    ...unreadableNote(topics.elections, elected.unreadable),
    ...undecodableNote(topics.samples, read.unreadable.samples),
    ...undecodableNote(topics.deduped, read.unreadable.deduped),
  ];
  return { explanation, notes };
}

/** A partition of `samples` that may hold the series. */
interface SearchLocation {
  readonly partition: number;
  /** Undefined unless the cluster is spread. */
  readonly shard: number | undefined;
}

interface SearchResult {
  readonly location: SearchLocation;
  /** Dedup's committed offset in this partition. */
  readonly position: number | undefined;
  readonly found: FoundSeries;
  readonly read: SeriesRead;
}

async function searchLocations(
  log: ReadOnlyLog,
  topics: HaTopics,
  name: ClusterName,
  clusters: readonly ClusterState[],
  matchers: Matchers,
  settings: ExplainSettings,
): Promise<readonly [SearchLocation, ...SearchLocation[]]> {
  const { shards, partition } = locateCluster(clusters, name);
  if (shards === 1) return [{ partition, shard: undefined }];
  const partitions = await log.partitions(topics.samples);
  return shardsOfSeries(name, matchers, {
    shards,
    partitions,
    replicaLabel: settings.labelsOf(name.tenant).replicaLabel,
  });
}

interface SearchQuery extends ExplainQuery {
  readonly name: ClusterName;
  readonly location: SearchLocation;
  readonly settings: ExplainSettings;
}

async function search(
  log: ReadOnlyLog,
  topics: HaTopics,
  { location, settings, ...query }: SearchQuery,
): Promise<SearchResult> {
  const { group, labelsOf, maxDecodedBytes } = settings;
  const { replicaLabel } = labelsOf();
  // The offset is fetched first, so that the read of `deduped` covers everything committed up to it.
  const position = await log.committed(group, topics.samples, location.partition);
  const found = new FoundSeries(query.matchers);
  const read = await readSeries(log, { ...query, ...location, topics, maxDecodedBytes, replicaLabel, found });
  return { location, position, found, read };
}

/**
 * Searches the partitions in order, stopping early at a series that has exactly the given labels.
 *
 * @throws {CommandExit} 2 if several series match
 */
async function searchPartitions(
  [first, ...others]: readonly [SearchLocation, ...SearchLocation[]],
  matchers: Matchers,
  search: (location: SearchLocation) => Promise<SearchResult>,
): Promise<SearchResult> {
  let result = await search(first);
  const names = new Set(result.found.names);
  const hasExact = ({ found }: SearchResult): boolean => found.names.some((series) => isWholeSeries(series, matchers));
  for (const location of others) {
    if (hasExact(result)) break;
    const next = await search(location);
    if (hasExact(next)) names.clear();
    if (names.size === 0 && next.found.names.length > 0) result = next;
    for (const series of next.found.names) names.add(series);
  }
  if (names.size > 1) throw new SeveralSeries([...names].toSorted());
  return result;
}

/** Returns the elections that apply to the searched partition. For a shard, they come from its barriers. */
function applicableElections(
  { location, read }: SearchResult,
  state: ClusterState | undefined,
  elections: readonly Election[],
): { readonly reported: readonly Election[]; readonly evidence: Pick<Evidence, 'elections' | 'ends'> } {
  if (location.shard === undefined) {
    const ofPartition = elections.filter(({ sourcePartition }) => sourcePartition === location.partition);
    return { reported: ofPartition, evidence: { elections: ofPartition } };
  }
  const { elections: reported, ends } = shardElections(read.barriers, { elections, state, fromMs: read.fromMs });
  // A shard's seam starts at its barrier.
  const effective = reported.map((election) => ({ ...election, electedAtMs: election.effectiveMs }));
  return { reported, evidence: { elections: effective, ends } };
}

function findSpreadState(clusters: readonly ClusterState[], name: ClusterName): ClusterState | undefined {
  return clusters.find(
    ({ tenant, cluster, shards }) => tenant === name.tenant && cluster === name.cluster && shards > 1,
  );
}

function severalSeries(names: readonly string[]): string {
  const listed = names.slice(0, MAX_LISTED).map((name) => `  ${printable(name)}`);
  const more = names.length > MAX_LISTED ? [`  … and ${names.length - MAX_LISTED} more`] : [];
  return [
    `several series match: more matchers are needed (label="" matches series without the label)`,
    ...listed,
    ...more,
  ].join('\n');
}

function overLimitNote(samples: number): readonly string[] {
  if (samples === 0) return [];
  const dropped = `a series limit of ingest dropped ${counted(samples, 'sample')} of the cluster around that time`;
  return [`${dropped}: if this series was new, it is among them (see "tandem cardinality")`];
}

function undecodableNote(topic: string, count: number): readonly string[] {
  if (count === 0) return [];
  return [`${counted(count, 'record')} of ${topic} could not be decoded (skipped)`];
}
