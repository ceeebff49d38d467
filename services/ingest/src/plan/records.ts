import { type OutgoingRecord, partitionOf } from '@tandem/log';
import { isOnlyLabel } from '@tandem/prometheus/series';
import {
  type AgentHeaders,
  clusterKey,
  encodeSamplesHeaders,
  partitionOfBody,
  type SamplesHeaders,
  shardKey,
  singleKey,
  spreadOf,
  tenantKey,
  unpairedKey,
} from '@tandem/records';
import {
  compress,
  formatRuns,
  type Group,
  type GroupKey,
  recognisesOperator,
  type RunHeaders,
  scan,
  type Sharding,
  split,
  type Summary,
  targetRuns,
  toCompact,
} from '@tandem/remote-write';

import type { RequestPart } from '../guests.ts';
import { type Refusal, type RefusalReason, refuse, toRefusal } from '../refusal.ts';
import type { IngestSettings } from '../settings.ts';
import { agentNotes } from './agent-records.ts';
import { OPERATOR_LABELS, type RecognisedGroup, splitWithRecognised } from './operator-pairs.ts';
import { divideBody } from './divide-body.ts';
import type { IncomingRequest, RequestSummary } from './request.ts';
import { isUnpaired, UnpairedSeries } from './unpaired-series.ts';

/** Settings completed with the log's partition counts. */
export interface PlanSettings extends IngestSettings {
  /** Partition count of `samples`. */
  readonly partitions: number;
  /** Number of leading partitions that receive series without a cluster. Defaults to all. */
  readonly unpairedPartitions?: number;
}

/** Describes one planned record. */
export interface Part {
  readonly headers: SamplesHeaders;
}

/** A value of the cluster label that a request has. It is empty for series without one. */
export interface SentName {
  readonly cluster: string;
  readonly hasUp: boolean;
}

/** A sender of future samples. Its replica is empty if it has none. */
export interface FutureSender extends SentName {
  readonly replica: string;
}

/** The records to append for a request. */
export interface Plan {
  readonly ok: true;
  readonly records: readonly OutgoingRecord[];
  /** Descriptions of the records that splitting produced. It is empty if the request was not split. */
  readonly parts: readonly Part[];
  readonly names: readonly SentName[];
  /** The number of its single agents of which not every partition hears. */
  readonly unannouncedAgents?: number;
  /** This is set if the request has future samples. They count in `summary`, but not in its times, `parts` or `names`. */
  readonly futureSenders?: readonly FutureSender[];
  readonly summary: Summary;
  /** True if the request is appended as received, in whichever encoding. */
  readonly untouched: boolean;
  /** This is set if the tenant has relabeling rules, or several replica labels. */
  readonly relabeled?: { readonly received: Summary; readonly droppedSamples: number };
  /** The response to send after appending, if part of the request was dropped. */
  readonly partial?: PartialRefusal;
}

export interface PartialRefusal extends Refusal {
  /** `points` are OpenTelemetry's data points. By default each sample is one. */
  readonly dropped: readonly { readonly reason: RefusalReason; readonly samples: number; readonly points?: number }[];
}

/** Cluster names end up in keys, headers and labels. This limit matches Mimir's maximum label value length. */
const MAX_CLUSTER_LENGTH = 2048;

/** Turns a validated request into records. It is only split if it has several keys or exceeds the record size. */
export function planRecords(
  request: IncomingRequest,
  data: Uint8Array,
  summary: RequestSummary,
  settings: PlanSettings,
): Plan | Refusal {
  const key = groupKey(summary);
  if (key === 'nothing') return { ok: true, records: [], parts: [], names: [], summary, untouched: true };
  if (key !== undefined && isTooLong(key)) return refuseTooLong();
  const isWhole =
    key !== undefined && (key.kind !== 'pair' || spreadOf(settings.spread, request.tenant, key.cluster).shards <= 1);
  if (isWhole && request.body.length <= settings.maxRecordBytes) {
    const sent = withLabelsOf(summary, request);
    const part = withRuns(sent, { key, body: data, summary });
    const host = guestsAmong(request, [part]).get(part);
    const whole = buildRecord(sent, data, buildHeaders(sent, part, { host }, settings), key, settings);
    return { ok: true, records: [whole], parts: [], names: namesOf([part]), summary, untouched: true };
  }
  return planSplit(request, data, summary, settings);
}

/** Gives a request the label names of some of its series. With `defaults`, their records name the replica label. */
function withLabelsOf(
  { isRecognised }: Pick<RecognisedGroup, 'isRecognised'>,
  request: IncomingRequest,
): IncomingRequest {
  return isRecognised === true ? { ...request, labels: { ...OPERATOR_LABELS, defaults: request.labels } } : request;
}

/** What the whole request shows about the sender of one group. */
interface Origin {
  /** The cluster whose sender has scraped its series, if they are guests. */
  readonly host: string | undefined;
  readonly agent?: AgentHeaders | undefined;
}

/** A group with the targets of its samples. Only those of a pair are listed. */
interface ListedGroup extends Group, RequestPart {
  readonly headers: RunHeaders | undefined;
}

function withRuns({ protocol, labels }: IncomingRequest, { key, body, summary }: Group): ListedGroup {
  const runs = key.kind === 'pair' ? targetRuns(protocol, body, labels.replicaLabel) : undefined;
  const headers = runs && formatRuns(runs, summary.minTimestampMs ?? 0);
  const samples = summary.samples + summary.histograms;
  return { key, body, summary, samples, headers, runs: runs?.ok === true ? runs : { keys: [] } };
}

/** A sender that its URL names has no guests. */
function guestsAmong(
  { guests, tenant, named }: IncomingRequest,
  parts: readonly RequestPart[],
): ReadonlyMap<RequestPart, string> {
  const found = guests?.among(tenant, parts);
  return found === undefined || named.cluster !== undefined ? new Map() : found;
}

function isTooLong(key: GroupKey): boolean {
  return 'cluster' in key && key.cluster.length > MAX_CLUSTER_LENGTH;
}

function refuseTooLong(): Refusal {
  return refuse(400, 'cluster-too-long', `the cluster name is longer than ${MAX_CLUSTER_LENGTH} characters`);
}

/** Returns the key shared by the whole request, if there is one. */
function groupKey(summary: Summary): GroupKey | 'nothing' | undefined {
  if (summary.series === 0) return summary.metadata === 0 ? 'nothing' : { kind: 'metadata' };
  const { identity } = summary;
  if (identity.kind === 'mixed' || identity.cluster === undefined || identity.replica === undefined) return undefined;
  return { kind: 'pair', cluster: identity.cluster, replica: identity.replica };
}

function planSplit(
  request: IncomingRequest,
  data: Uint8Array,
  summary: Summary,
  settings: PlanSettings,
): Plan | Refusal {
  const { protocol, tenant, labels, named } = request;
  const { spread, partitions, unpairedPartitions = partitions } = settings;
  const shardingOf = (cluster: string): Sharding => spreadOf(spread, tenant, cluster);
  const options = { ...labels, partitions: unpairedPartitions, named, shardingOf };
  const mayBeRecognised = summary.hasWatchedLabel === true && named.replica === undefined && recognisesOperator(labels);
  const result = mayBeRecognised
    ? splitWithRecognised(protocol, data, options)
    : { ...split(protocol, data, options), rest: data };
  if (!result.ok) return toRefusal(result);
  const records: OutgoingRecord[] = [];
  const parts: Part[] = [];
  if (result.groups.some(({ key }) => isTooLong(key))) return refuseTooLong();
  const divided = { summary, groups: withAllDownTargets(result.groups) };
  const unpaired = new UnpairedSeries(request, result.rest, divided, settings.roleOf);
  const agents = request.agents?.find(tenant, unpaired.names) ?? new Map<string, never>();
  const groups = unpaired.groupsWith(agents).map(({ group, agent }) => {
    const sent = withLabelsOf(group, request);
    return Object.assign(withRuns(sent, group), { agent, sent });
  });
  const guests = guestsAmong(request, groups);
  for (const group of groups) {
    const origin = { host: guests.get(group), agent: group.agent };
    const refusal = addGroup({ records, parts }, group.sent, group, origin, settings);
    if (refusal !== undefined) return refusal;
  }
  const { notes, unannounced: unannouncedAgents } = agentNotes(request, agents, records, settings);
  const names = [...namesOf(groups), ...unpaired.names.map(({ cluster, hasUp }) => ({ cluster, hasUp }))];
  return { ok: true, records: [...records, ...notes], parts, names, unannouncedAgents, summary, untouched: false };
}

function namesOf(groups: readonly Group[]): readonly SentName[] {
  return groups.flatMap(({ key, summary }) =>
    key.kind === 'pair' ? [{ cluster: key.cluster, hasUp: summary.upSamples > 0 }] : [],
  );
}

/**
 * Lists all of a replica's down targets in each of its shards, because a target's `up` series is in one shard while
 * its other series may be in all of them.
 */
function withAllDownTargets(groups: readonly RecognisedGroup[]): readonly RecognisedGroup[] {
  const reporting = groups.filter(({ key, summary }) => isShard(key) && summary.downTargets.length > 0);
  if (reporting.length === 0) return groups;
  const byReplica = new Map<string, readonly string[]>();
  const nameOf = (key: GroupKey): string => (isShard(key) ? JSON.stringify([key.cluster, key.replica]) : '');
  for (const { key, summary } of reporting) {
    byReplica.set(nameOf(key), [...new Set([...(byReplica.get(nameOf(key)) ?? []), ...summary.downTargets])]);
  }
  return groups.map((group) => {
    const downTargets = byReplica.get(nameOf(group.key));
    return downTargets === undefined ? group : { ...group, summary: { ...group.summary, downTargets } };
  });
}

function isShard(key: GroupKey): key is GroupKey & { readonly kind: 'pair'; readonly shard: number } {
  return key.kind === 'pair' && key.shard !== undefined;
}

function addGroup(
  { records, parts }: { readonly records: OutgoingRecord[]; readonly parts: Part[] },
  request: IncomingRequest,
  group: ListedGroup,
  origin: Origin,
  settings: PlanSettings,
): Refusal | undefined {
  const body = compress(group.body);
  if (body.length <= settings.maxRecordBytes) {
    const headers = buildHeaders(request, group, origin, settings);
    records.push(buildRecord({ ...request, body }, group.body, headers, group.key, settings));
    parts.push({ headers });
    return undefined;
  }
  // Aim below the limit using this body's compression ratio. Parts that are still too large are split again.
  const targetBytes = Math.floor((group.body.length * settings.maxRecordBytes * 0.8) / body.length);
  const smaller = divideBody(request.protocol, group.body, Math.min(targetBytes, group.body.length - 1));
  if (!smaller.ok)
    return refuse(413, 'series-too-large', `one series exceeds the maximum record size: ${smaller.problem.message}`);
  for (const [index, part] of smaller.bodies.entries()) {
    const scanned = scan(request.protocol, part, request.labels);
    if (!scanned.ok) return toRefusal(scanned);
    // Down targets are listed once per shard, because two reports from one request would look like two scrapes.
    const downTargets = index === 0 ? group.summary.downTargets : [];
    const summary = isShard(group.key) ? { ...scanned.summary, downTargets } : scanned.summary;
    const listed = withRuns(request, { key: group.key, body: part, summary });
    const refusal = addGroup({ records, parts }, request, listed, origin, settings);
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}

function buildRecord(
  request: IncomingRequest,
  data: Uint8Array,
  headers: SamplesHeaders,
  key: GroupKey,
  settings: PlanSettings,
): OutgoingRecord {
  const recordKey = buildRecordKey(request.tenant, key);
  const { body, encoding } = request;
  const compact = encoding === 'compact' ? compactValueOf(request, data, key) : undefined;
  // A request of a few series is smaller as it came.
  const isCompact = compact !== undefined && compact.length < body.length;
  return {
    topic: settings.topic,
    partition: (isUnpaired(key) ? partitionOfBody : partitionOf)(recordKey, settings.partitions),
    key: recordKey,
    value: isCompact ? compact : body,
    headers: encodeSamplesHeaders(isCompact ? { ...headers, encoding: 'compact' } : headers),
  };
}

/** The headers name the replica. Without its label in the value, dedup can pass that on without compressing it again. */
function compactValueOf(
  { protocol, labels }: IncomingRequest,
  data: Uint8Array,
  key: GroupKey,
): Uint8Array | undefined {
  const canOmit = protocol === 'v1' && key.kind === 'pair';
  return toCompact(data, canOmit ? { name: labels.replicaLabel, value: key.replica } : undefined);
}

function buildRecordKey(tenant: string, key: GroupKey): Uint8Array {
  switch (key.kind) {
    case 'pair':
      return isShard(key) ? shardKey(tenant, key.cluster, key.shard) : clusterKey(tenant, key.cluster);
    case 'metadata':
      return tenantKey(tenant);
    case 'single':
      return singleKey(tenant, key.cluster, key.shard);
    case 'series':
      return unpairedKey(tenant, key.partition);
  }
}

/** This runs for every request, and assignment is several times faster than object spread. */
function buildHeaders(
  { tenant, labels, protocol, receivedAtMs, isResuming, isFuture, counters }: IncomingRequest,
  { key, body: data, summary, headers: runHeaders }: ListedGroup,
  { host, agent }: Origin,
  { roleOf }: PlanSettings,
): SamplesHeaders {
  const { minTimestampMs, maxTimestampMs, upSamples, downSamples } = summary;
  const headers: Writable<SamplesHeaders> = {
    tenant,
    protocol: protocol === 'v1' ? '1.0' : '2.0',
    samples: summary.samples + summary.histograms,
    receivedAtMs,
    downTargets: summary.downTargets,
  };
  if (isFuture === true) headers.isFuture = true;
  if (isUnpaired(key)) Object.assign(headers, agent);
  if (key.kind === 'pair') {
    const { cluster, replica } = key;
    headers.pair = host === undefined ? { cluster, replica } : { cluster, replica, isGuest: true };
    if (host !== undefined) headers.host = host;
    if (key.shard !== undefined) headers.shard = key.shard;
    if (isOnlyLabel(roleOf(cluster))) headers.isLabel = true;
    if (labels.defaults !== undefined) headers.replicaLabel = labels.replicaLabel;
    if (isResuming === true) headers.resumed = true;
    if (summary.upLabels !== undefined) headers.upLabels = summary.upLabels;
    Object.assign(headers, runHeaders);
    const listed = protocol === 'v1' ? counters?.headerOf(tenant, data) : undefined;
    if (listed !== undefined) headers.counters = listed;
  }
  if (minTimestampMs !== undefined && maxTimestampMs !== undefined) headers.span = { minTimestampMs, maxTimestampMs };
  if (upSamples > 0) headers.upSamples = upSamples;
  if (downSamples > 0) headers.downSamples = downSamples;
  return headers;
}

export type Writable<T> = { -readonly [Property in keyof T]: T[Property] };
