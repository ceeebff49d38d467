import { idOfTarget, readTargetRegistry } from '@tandem/admin/log/target-registry';
import { unreadableNote } from '@tandem/admin/text/words';
import { type AggregateEntry, clusterProblem, scopeProblems } from '@tandem/aggregates/entries';
import {
  type Entries,
  findQueries,
  type Inventory,
  judgeEntries,
  labelCosts,
  proposeEntries,
  type QueryFile,
  readMention,
  readQuery,
  type ReadQuery,
  scrapeIntervalOf,
} from '@tandem/aggregates/savings';
import type { FileAccount, Reduction, Savings } from '@tandem/api/savings';
import { type ProgressReader, type RecordReader, topicName } from '@tandem/log';
import { TYPE_AND_UNIT } from '@tandem/promql';
import type { RollupConfig } from '@tandem/rollup/setup';
import { clusterLabelsOf } from '@tandem/rule-sources';
import type { ClusterLabels } from '@tandem/rules/groups';

import { InventoryReader, type InventoryRequest } from './read-inventory.ts';

/** With `match`, it asks about that entry. Without, `without` limits the labels that the proposal drops. */
export interface SavingsQuestion
  extends AggregateEntry, Pick<InventoryRequest, 'tenant' | 'cluster' | 'fromMs' | 'toMs'> {
  readonly files: readonly QueryFile[];
  /** The number of labels to list. */
  readonly limit: number;
}

export interface SavingsRequest extends SavingsQuestion, InventoryRequest {
  readonly targets: readonly ({ readonly name: string; readonly id: string } & Entries)[];
}

export type SavingsOutcome =
  | { readonly ok: true; readonly savings: Savings }
  | { readonly ok: false; readonly problems: readonly string[] };

const USUAL_SCRAPE_MS = 15_000;
/** A proposal keeps these unless it is told otherwise, so that an aggregate still says whose it is. */
const OWNERS = ['job', 'namespace', ...TYPE_AND_UNIT];

export async function savingsRequest(
  log: ProgressReader,
  { stream, forward, dedup, ingest }: RollupConfig,
  question: SavingsQuestion,
): Promise<SavingsRequest> {
  const prefix = stream.kafka.topic_prefix;
  const aggregating = forward.targets.filter(({ aggregate }) => aggregate.length > 0);
  const registry = aggregating.length === 0 ? [] : await readTargetRegistry(log, prefix);
  return {
    ...question,
    topics: { deduped: topicName(prefix, 'deduped'), aggregates: topicName(prefix, 'aggregates') },
    targets: aggregating.map(({ name, aggregate, aggregate_interval }) => ({
      name,
      id: idOfTarget(registry, name),
      entries: aggregate,
      intervalMs: aggregate_interval,
    })),
    clusters: clusterLabelsOf(dedup),
    maxDecodedBytes: ingest.max_decoded_size,
  };
}

export async function findSavings(
  log: RecordReader,
  request: SavingsRequest,
  hasReadEnough: () => boolean,
): Promise<SavingsOutcome> {
  const { match, without, type, gauges, clusters, targets } = request;
  const problems = [
    ...labelProblems(request, clusters),
    ...(match.length > 0 && without.length === 0 ? ['without: name the labels to drop'] : []),
  ];
  if (problems.length > 0) return { ok: false, problems };
  const reader = new InventoryReader(log, request, hasReadEnough);
  const inventory = await reader.raw();
  const series = [...inventory.metrics.values()].flat();
  const rateIntervalMs = 4 * Math.max(scrapeIntervalOf(series) ?? 0, USUAL_SCRAPE_MS);
  const { files, queries } = readFiles(request.files, rateIntervalMs);
  const tried = { name: null, entries: [{ match, without, type, gauges }], intervalMs: undefined };
  const asked = match.length > 0 ? [tried] : targets;
  const mayGo = (label: string): boolean => labelProblems({ match: [], without: [label] }, clusters).length === 0;
  const isProposed = (label: string): boolean =>
    mayGo(label) && (match.length === 0 && without.length > 0 ? without.includes(label) : !OWNERS.includes(label));
  const inForce: Savings['targets'][number][] = [];
  for (const target of targets) inForce.push(savedBy(target, inventory, await reader.aggregatesOf(target.id)));
  const proposed = proposeEntries({ inventory, queries, isDroppable: isProposed });
  const unused = files.length === 0 ? [] : proposed.unused;
  const savings: Savings = {
    series: series.length,
    samplesPerMinute: inventory.samplesPerMinute(series),
    queries: files.reduce((sum, file) => sum + file.queries, 0),
    files,
    obstacles: proposed.obstacles.map(({ place, text }) => ({ place, query: text })),
    unused: {
      metrics: unused.length,
      series: unused.reduce((sum, metric) => sum + metric.series, 0),
      largest: unused.slice(0, request.limit),
    },
    labels: labelCosts(inventory, mayGo).slice(0, request.limit),
    entries: asked.flatMap(({ name: target, ...own }) =>
      judgeEntries(own, inventory, queries).map((entry) => ({ target, ...entry })),
    ),
    targets: inForce,
    proposal: proposalOf(inventory, proposed.entries),
    notes: [
      ...(reader.isCutShort ? [`only the first ${series.length} series were counted`] : []),
      ...unreadableNote(request.topics.deduped, reader.unreadable),
    ],
  };
  return { ok: true, savings };
}

/** Returns what was read in each file, and all that may need a metric. */
function readFiles(
  given: readonly QueryFile[],
  rateIntervalMs: number,
): { readonly files: readonly FileAccount[]; readonly queries: readonly ReadQuery[] } {
  const reason =
    'its query cannot be parsed, or a variable names its metric or labels; the metrics in its text stay whole';
  const found = findQueries(given).map((file) => ({
    ...file,
    read: file.queries.map((query) => readQuery(query, rateIntervalMs)),
  }));
  const files = found.map(({ name, read, unread }) => {
    const unparsed = read.flatMap(({ place, isUnreadable }) => (isUnreadable ? { place, reason } : []));
    return { name, queries: read.length - unparsed.length, unread: [...unread, ...unparsed] };
  });
  return { files, queries: found.flatMap(({ read, mentions }) => [...read, ...mentions.map(readMention)]) };
}

function labelProblems(scope: Pick<AggregateEntry, 'match' | 'without'>, clusters: ClusterLabels): readonly string[] {
  const ofCluster = clusterProblem(scope, clusters);
  return [
    ...scopeProblems(scope).map((problem) => problem.join(': ')),
    ...(ofCluster === undefined ? [] : [`without: ${ofCluster}`]),
  ];
}

function savedBy(
  target: SavingsRequest['targets'][number],
  raw: Inventory,
  aggregates: Inventory,
): Savings['targets'][number] {
  return {
    name: target.name,
    series: judgeEntries(target, raw, []).reduce((sum, { series }) => sum + series, 0),
    aggregates: [...aggregates.metrics.values()].flat().length,
  };
}

function proposalOf(inventory: Inventory, entries: readonly AggregateEntry[]): Savings['proposal'] {
  if (entries.length === 0) return null;
  const judged = judgeEntries({ entries, intervalMs: undefined }, inventory, []);
  const sum = (key: keyof Reduction): number => judged.reduce((all, entry) => all + entry[key], 0);
  const list = (texts: readonly string[]): string => `[${texts.map(quoted).join(', ')}]`;
  const lines = entries.flatMap(({ match, without, type, gauges }) => [
    `  - without: ${list(without)}`,
    ...(type === undefined ? [] : [`    type: ${type}`]),
    ...(gauges === 'sum' ? [] : [`    gauges: ${gauges}`]),
    `    match: ${list(match)}`,
  ]);
  return {
    yaml: ['aggregate:', ...lines].join('\n'),
    series: sum('series'),
    aggregates: sum('aggregates'),
    samplesPerMinute: sum('samplesPerMinute'),
    aggregateSamplesPerMinute: sum('aggregateSamplesPerMinute'),
  };
}

/** YAML reads some plain words as other things than text. */
function quoted(text: string): string {
  return /^(?!(?:true|false|null)$)[a-z_]\w*$/iu.test(text) ? text : JSON.stringify(text);
}
