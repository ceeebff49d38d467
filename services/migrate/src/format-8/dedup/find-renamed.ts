// Formats 1 to 7 named a pair of the Prometheus Operator by `prometheus` alone, or took it for a single agent. No
// record of `clusters` has the labels that make up its name today, so they are looked up in its last requests.
import { labelsOfTenants } from '@tandem/dedup';
import type { LogRecord } from '@tandem/log';
import { type Label, operatorName, partsOfSeries, POD_LABEL } from '@tandem/prometheus/series';
import { clusterIdOf, decodeSamplesHeaders, type SamplesHeaders } from '@tandem/records';
import { decode, decompress, hasSiteInName, recognisesOperator, type TenantLabels } from '@tandem/remote-write';

import type { MigrationContext } from '../../step/step.ts';

/** What the last `up` samples of an old name show, or its other samples if it has no `up`. */
export interface Renaming {
  /** The replicas that have sent them, by the name that they have today. */
  readonly replicasByName: Map<string, Set<string>>;
  /** Whether any of them keeps the old name, as a pair or as an agent. */
  isKept: boolean;
}

/** By the id of the old name. */
export interface Renamings {
  readonly pairs: Map<string, Renaming>;
  readonly agents: Map<string, Renaming>;
}

/** Senders at the default interval of a minute have an `up` within this time of any moment. */
const REACH_MS = 75_000;
/** This many requests are decoded for each key and replica, which bounds the time that a large cluster takes. */
const MAX_REQUESTS = 16;

/** Reads the requests that `samples` has around a log time. */
export async function findRenamed(context: MigrationContext, aroundMs: number): Promise<Renamings> {
  const { log, config, signal } = context;
  const topic = context.topic('samples');
  const labelsOf = labelsOfTenants(config.dedup);
  const found: Renamings = { pairs: new Map(), agents: new Map() };
  const withoutUp: Renamings = { pairs: new Map(), agents: new Map() };
  const decoded = new Map<string, number>();
  const look = (record: LogRecord): void => {
    const result = decodeSamplesHeaders(record.headers);
    if (!result.ok) return;
    const { headers } = result;
    const hasUp = (headers.upSamples ?? 0) > 0;
    if (!hasUp && headers.pair === undefined) return;
    const names = labelsOf(headers.tenant);
    if (!hasSiteInName(names) && (headers.pair !== undefined || !recognisesOperator(names))) return;
    const sender = JSON.stringify([Buffer.from(record.key ?? []).toString(), headers.pair?.replica, hasUp]);
    const count = decoded.get(sender) ?? 0;
    if (count >= MAX_REQUESTS) return;
    decoded.set(sender, count + 1);
    const series = seriesIn(record, headers, config.ingest.max_decoded_size);
    const telling = hasUp ? series.filter((labels) => valueOf(labels, '__name__') === 'up') : ofCommonestName(series);
    for (const labels of telling) note(hasUp ? found : withoutUp, headers, labels, names);
  };
  for (let partition = 0; partition < (await log.partitions(topic)); partition++) {
    const from = await log.offsetAt(topic, partition, Math.max(0, aroundMs - REACH_MS));
    const until = await log.offsetAt(topic, partition, aroundMs + REACH_MS);
    for await (const { records } of log.read({ topic, partition, from, until, signal })) records.forEach(look);
    signal.throwIfAborted();
  }
  for (const [clusterId, renaming] of withoutUp.pairs) found.pairs.getOrInsert(clusterId, renaming);
  return found;
}

function seriesIn({ value }: LogRecord, { protocol }: SamplesHeaders, maxBytes: number): readonly (readonly Label[])[] {
  const body = decompress(value ?? new Uint8Array(), maxBytes);
  const request = body.ok ? decode(protocol === '1.0' ? 'v1' : 'v2', body.data) : body;
  if (!request.ok) return [];
  return request.series.map(({ labels }) => labels);
}

/** Without an `up`, the pair's own name is taken to be the one that most series have. Exporters may add others. */
function ofCommonestName(series: readonly (readonly Label[])[]): readonly (readonly Label[])[] {
  const byName = Map.groupBy(series, (labels) => operatorName(partsOfSeries(labels)));
  return byName.values().reduce((most, some) => (some.length > most.length ? some : most), []);
}

function note(found: Renamings, { tenant, pair }: SamplesHeaders, labels: readonly Label[], names: TenantLabels): void {
  const labelled = valueOf(labels, names.clusterLabel);
  const oldName = pair?.cluster ?? labelled;
  if (oldName === '') return;
  const renamings = pair === undefined ? found.agents : found.pairs;
  const renaming = renamings.getOrInsertComputed(clusterIdOf(tenant, oldName), () => ({
    replicasByName: new Map(),
    isKept: false,
  }));
  // A name that differs from the label has come from the URL, or has both parts already.
  const name = oldName === labelled ? operatorName(partsOfSeries(labels)) : oldName;
  const isRenamed = hasSiteInName(names) ? name !== oldName : valueOf(labels, POD_LABEL) !== '';
  if (isRenamed) renaming.replicasByName.getOrInsertComputed(name, () => new Set()).add(pair?.replica ?? '');
  else renaming.isKept = true;
}

function valueOf(labels: readonly Label[], wanted: string): string {
  return labels.find(({ name }) => name === wanted)?.value ?? '';
}
