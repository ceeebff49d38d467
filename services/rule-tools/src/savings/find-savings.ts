import { idOfTarget, readTargetRegistry } from '@tandem/admin/log/target-registry';
import { counted, firstFew, unreadableNote } from '@tandem/admin/text/words';
import { type AggregateEntry, entryFinder, isQuantile, scopeProblems } from '@tandem/aggregates/entries';
import {
  type Entries,
  findQueries,
  type Inventory,
  judgeEntries,
  labelCosts,
  proposeEntries,
  type QueryFile,
  readQuery,
  type ReadQuery,
  scrapeIntervalOf,
  type Seen,
} from '@tandem/aggregates/savings';
import type { Reduction, Savings } from '@tandem/api/savings';
import { type ProgressReader, type RecordReader, topicName } from '@tandem/log';
import { labelValue, TYPE_AND_UNIT } from '@tandem/promql';
import type { RollupConfig } from '@tandem/rollup/setup';
import { clusterLabelsOf, clusterProblem } from '@tandem/rule-sources';
import { clusterLabelOf, type ClusterLabels } from '@tandem/rules/groups';
import { formatDuration } from '@tandem/runtime/config';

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
  readonly clusters: ClusterLabels;
}

export type SavingsOutcome =
  | { readonly ok: true; readonly savings: Savings }
  | { readonly ok: false; readonly problems: readonly string[] };

const USUAL_SCRAPE_MS = 15_000;
const USUAL_INTERVAL_MS = 30_000;
const MAX_INTERVAL_MS = 120_000;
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
    topics: { deduped: topicName(prefix, 'deduped'), rollups: topicName(prefix, 'rollups') },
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
  const found = request.files.map(findQueries);
  const problems = [
    ...labelProblems(request, clusters),
    ...(match.length > 0 && without.length === 0 ? ['without: name the labels to drop'] : []),
    ...found.flatMap((each) => (each.ok ? [] : each.error)),
  ];
  if (problems.length > 0) return { ok: false, problems };
  const reader = new InventoryReader(log, request, hasReadEnough);
  const inventory = await reader.raw();
  const series = [...inventory.metrics.values()].flat();
  const scrapeMs = scrapeIntervalOf(series) ?? USUAL_SCRAPE_MS;
  const intervalMs = Math.min(MAX_INTERVAL_MS, Math.ceil(USUAL_INTERVAL_MS / scrapeMs) * scrapeMs);
  const queries = found
    .flatMap((each) => (each.ok ? each.value : []))
    .map((query) => readQuery(query, 4 * Math.max(scrapeMs, USUAL_SCRAPE_MS)));
  const asked = match.length > 0 ? [{ name: null, entries: [{ match, without, type, gauges }], intervalMs }] : targets;
  const mayGo = (label: string): boolean => labelProblems({ match: [], without: [label] }, clusters).length === 0;
  const isProposed = (label: string): boolean =>
    mayGo(label) && (match.length === 0 && without.length > 0 ? without.includes(label) : !OWNERS.includes(label));
  const inForce: Savings['targets'][number][] = [];
  for (const target of targets) inForce.push(savedBy(target, series, await reader.aggregatesOf(target.id), request));
  const unread = queries.filter(({ isUnreadable }) => isUnreadable).map(({ place }) => place);
  const savings: Savings = {
    series: series.length,
    samplesPerMinute: inventory.samplesPerMinute(series),
    queries: queries.length,
    labels: labelCosts(inventory, mayGo).slice(0, request.limit),
    entries: asked.flatMap(({ name: target, ...own }) =>
      judgeEntries(own, inventory, queries).map((entry) => ({ target, ...entry })),
    ),
    targets: inForce,
    proposal: queries.length === 0 ? null : proposalOf(inventory, queries, intervalMs, isProposed),
    notes: [
      ...(reader.isCutShort ? [`only the first ${series.length} series were counted`] : []),
      ...(unread.length === 0
        ? []
        : [
            `cannot read ${counted(unread.length, 'expression')}. The metrics in the text are kept whole, but not one that a variable names: ${firstFew(unread, 5, '; ')}`,
          ]),
      ...unreadableNote(request.topics.deduped, reader.unreadable),
    ],
  };
  return { ok: true, savings };
}

function labelProblems(scope: Pick<AggregateEntry, 'match' | 'without'>, clusters: ClusterLabels): readonly string[] {
  const ofCluster = clusterProblem(scope, clusters);
  return [
    ...scopeProblems(scope).map((problem) => problem.join(': ')),
    ...(ofCluster === undefined ? [] : [`without: ${ofCluster}`]),
  ];
}

function savedBy(
  { name, entries }: SavingsRequest['targets'][number],
  series: readonly Seen[],
  aggregates: Inventory,
  { cluster, clusters }: SavingsRequest,
): Savings['targets'][number] {
  const entryOf = entryFinder(entries);
  const isOwn = ({ tenant, labels }: Seen): boolean =>
    cluster === undefined || labelValue(labels, clusterLabelOf(clusters, tenant)) === cluster;
  return {
    name,
    series: series.filter(({ labels }) => entryOf(labels) !== undefined && !isQuantile(labels)).length,
    aggregates: [...aggregates.metrics.values()].flat().filter(isOwn).length,
  };
}

function proposalOf(
  inventory: Inventory,
  queries: readonly ReadQuery[],
  intervalMs: number,
  isDroppable: (label: string) => boolean,
): Savings['proposal'] {
  const entries = proposeEntries({ inventory, uses: queries.flatMap(({ uses }) => uses), intervalMs, isDroppable });
  if (entries.length === 0) return null;
  const judged = judgeEntries({ entries, intervalMs }, inventory, []);
  const sum = (key: keyof Reduction): number => judged.reduce((all, entry) => all + entry[key], 0);
  const list = (texts: readonly string[]): string => `[${texts.map(quoted).join(', ')}]`;
  const lines = entries.flatMap(({ match, without, type, gauges }) => [
    `  - without: ${list(without)}`,
    ...(type === undefined ? [] : [`    type: ${type}`]),
    ...(gauges === 'sum' ? [] : [`    gauges: ${gauges}`]),
    `    match: ${list(match)}`,
  ]);
  return {
    yaml: [`aggregate_interval: ${formatDuration(intervalMs)}`, 'aggregate:', ...lines].join('\n'),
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
