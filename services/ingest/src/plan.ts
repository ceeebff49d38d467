import {
  clusterKey,
  encodeSamplesHeaders,
  shardKey,
  tenantKey,
  unpairedKey,
  type SamplesHeaders,
} from '@tandem/records';
import {
  compress,
  inflate,
  rewrite,
  scan,
  split,
  splitBySize,
  toCanonical,
  type Canonical,
  type Group,
  type GroupKey,
  type NamedPair,
  type Protocol,
  type Summary,
  type TenantLabels,
} from '@tandem/remote-write';
import { partitionOf, type OutgoingRecord } from '@tandem/log';

import { limitsOf, tooManyEntries } from './limits.ts';
import { scanAs } from './named-pair.ts';
import { refusalOf, refuse, type Refusal, type RefusalReason } from './refusal.ts';
import { type PlanSettings } from './settings.ts';

/** A request whose headers were understood. */
export interface IncomingRequest {
  readonly protocol: Protocol;
  readonly tenant: string;
  /** Those that name the pairs of the tenant. */
  readonly labels: TenantLabels;
  /** Whose series they are, as far as its address says it. */
  readonly named: NamedPair;
  /** Snappy block, as received. */
  readonly body: Uint8Array;
  /** Unix ms. */
  readonly receivedAtMs: number;
}

/** What a record of a spread cluster holds. */
export interface Beat extends SamplesHeaders {
  /** Of its value. */
  readonly sizeBytes: number;
}

/** What becomes of a request: the records that hold all of it, and what they hold. */
export interface Plan {
  readonly ok: true;
  readonly records: readonly OutgoingRecord[];
  /** What the records of spread clusters hold, for their heartbeats. */
  readonly beats: readonly Beat[];
  readonly summary: Summary;
  /** Whether the body goes into the log as it came. */
  readonly untouched: boolean;
  /** What to answer once the records are in the log, where a part of the request is refused and the rest is taken. */
  readonly partial?: PartialRefusal;
}

/** A part of a request that is refused: the answer, and what is not taken. */
export interface PartialRefusal extends Refusal {
  readonly leftOut: readonly { readonly reason: RefusalReason; readonly samples: number }[];
}

/** Longest name of a cluster, bytes: it goes into keys, headers and labels everywhere. As Mimir's longest label value. */
const MAX_CLUSTER_LENGTH = 2048;

/** Decides what goes into the log for a request: its body as it came wherever that is possible. Pure. */
export function planRequest(request: IncomingRequest, settings: PlanSettings): Plan | Refusal {
  const inflated = inflate(request.body, settings.maxDecodedBytes, (data) => planInflated(request, data, settings));
  if (!inflated.ok) return refusalOf(inflated);
  const planned = inflated.value;
  return 'leftOut' in planned ? planCanonical(planned, settings) : planned;
}

/** What is left of a request without the series that break the rules. */
type CanonicalRequest = Canonical & { readonly ok: true; readonly request: IncomingRequest };

/** What is planned holds nothing of `data`, which is used again for the next request. */
function planInflated(
  request: IncomingRequest,
  data: Uint8Array,
  settings: PlanSettings,
): Plan | Refusal | CanonicalRequest {
  const limits = limitsOf(settings.limits, request.tenant);
  const scanned = scanAs(request, data, limits);
  if (!scanned.ok) return refusalOf(scanned);
  const { doubtful, identity } = scanned.summary;
  const { kind, cluster, replica } = identity;
  if (settings.firstSeriesDecides && kind === 'mixed' && cluster !== undefined && replica !== undefined) {
    return planInflated({ ...request, named: { cluster, replica } }, data, settings);
  }
  const tooMany = tooManyEntries(scanned.summary, limits);
  if (tooMany !== undefined) return tooMany;
  if (doubtful === 0) return planTimely(request, data, scanned.summary, settings);
  const canonical = toCanonical(request.protocol, data, limits);
  return canonical.ok ? { ...canonical, request } : refusalOf(canonical);
}

function planCanonical({ request, body, leftOut }: CanonicalRequest, settings: PlanSettings): Plan | Refusal {
  const scanned = scanAs(request, body);
  if (!scanned.ok) return refusalOf(scanned);
  const plan = planTimely({ ...request, body: compress(body) }, body, scanned.summary, settings);
  const [first] = leftOut;
  if (!plan.ok || first === undefined) return plan;
  const series = leftOut.reduce((sum, each) => sum + each.series, 0);
  const reasons = leftOut.map((each) => `${each.problem}: ${each.series}`).join(', ');
  const refusal = refuse(400, first.problem, `${series} series are not taken (${reasons}), the first: ${first.first}`);
  return leaveOut(
    plan,
    refusal,
    leftOut.map(({ problem, samples }) => ({ reason: problem, samples })),
  );
}

/** The plan, and that something of the request is not in it; what was said before of other things is said as well. */
function leaveOut(plan: Plan, refusal: Refusal, leftOut: PartialRefusal['leftOut']): Plan {
  const { partial } = plan;
  const message = partial === undefined ? refusal.message : `${refusal.message}; ${partial.message}`;
  return {
    ...plan,
    untouched: false,
    partial: { ...refusal, message, leftOut: [...leftOut, ...(partial?.leftOut ?? [])] },
  };
}

/** Leaves out what lies too far ahead (one such sample would make everything after it look late) and takes the rest. */
function planTimely(
  request: IncomingRequest,
  data: Uint8Array,
  summary: Summary,
  settings: PlanSettings,
): Plan | Refusal {
  const latestMs = request.receivedAtMs + settings.maxFutureMs;
  if ((summary.maxTimestampMs ?? 0) <= latestMs) return planScanned(request, data, summary, settings);
  const series = { advance: (_high: number, _low: number, timestampMs: number): boolean => timestampMs <= latestMs };
  const rewritten = rewrite(request.protocol, data, { replicaLabel: null, series });
  if (!rewritten.ok) return refusalOf(rewritten);
  const scanned = scanAs(request, rewritten.body);
  if (!scanned.ok) return refusalOf(scanned);
  const kept = { ...request, body: compress(rewritten.body) };
  const plan = planScanned(kept, rewritten.body, scanned.summary, settings);
  if (!plan.ok) return plan;
  const { droppedSamples: samples } = rewritten;
  const message = `${samples} samples are more than ${settings.maxFutureMs / 60_000} minutes in the future`;
  const reason = 'too-far-in-future';
  return leaveOut(plan, refuse(400, reason, message), [{ reason, samples }]);
}

function planScanned(
  request: IncomingRequest,
  data: Uint8Array,
  summary: Summary,
  settings: PlanSettings,
): Plan | Refusal {
  const key = keyOf(summary);
  if (key === 'nothing') return { ok: true, records: [], beats: [], summary, untouched: true };
  if (key !== undefined && isTooLong(key)) return refuseTooLong();
  const isWhole = key !== undefined && !isSpread(key, request.tenant, settings);
  if (isWhole && request.body.length <= settings.maxRecordBytes) {
    const whole = recordOf(request, headersOf(request, key, summary), key, settings);
    return { ok: true, records: [whole], beats: [], summary, untouched: true };
  }
  return planSplit(request, data, summary, settings);
}

function isSpread(key: GroupKey, tenant: string, { shardsOf }: PlanSettings): boolean {
  return key.kind === 'pair' && shardsOf(tenant, key.cluster) > 1;
}

function isTooLong(key: GroupKey): boolean {
  return key.kind === 'pair' && key.cluster.length > MAX_CLUSTER_LENGTH;
}

function refuseTooLong(): Refusal {
  return refuse(400, 'cluster-too-long', `the name of a cluster is longer than ${MAX_CLUSTER_LENGTH} characters`);
}

/** The one key that all of a request goes by, if there is one. */
function keyOf(summary: Summary): GroupKey | 'nothing' | undefined {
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
  const shardsOf = (cluster: string): number => settings.shardsOf(request.tenant, cluster);
  const { protocol, labels, named } = request;
  const { partitions, unpairedPartitions = partitions } = settings;
  const parts = split(protocol, data, { ...labels, partitions: unpairedPartitions, shardsOf, named });
  if (!parts.ok) return refusalOf(parts);
  const made: Made = { records: [], beats: [] };
  for (const group of withAllReports(parts.groups)) {
    const refusal = appendGroup(made, request, group, settings);
    if (refusal !== undefined) return refusal;
  }
  return { ok: true, ...made, summary, untouched: false };
}

/** What a request was split into, so far. */
interface Made {
  readonly records: OutgoingRecord[];
  readonly beats: Beat[];
}

function appendGroup(made: Made, request: IncomingRequest, group: Group, settings: PlanSettings): Refusal | undefined {
  if (isTooLong(group.key)) return refuseTooLong();
  const body = compress(group.body);
  if (body.length <= settings.maxRecordBytes) {
    const headers = headersOf(request, group.key, group.summary);
    made.records.push(recordOf({ ...request, body }, headers, group.key, settings));
    if (headers.shard !== undefined) made.beats.push({ ...headers, sizeBytes: body.length });
    return undefined;
  }
  // Aim below the limit at this body's own ratio; a part that is still larger comes here again, with less to aim at.
  const aim = Math.floor((group.body.length * settings.maxRecordBytes * 0.8) / body.length);
  const parts = splitBySize(request.protocol, group.body, Math.min(aim, group.body.length - 1));
  if (!parts.ok)
    return refuse(413, 'series-too-large', `one series is larger than a record may be: ${parts.problem.message}`);
  for (const [index, part] of parts.bodies.entries()) {
    const scanned = scan(request.protocol, part, request.labels);
    if (!scanned.ok) return refusalOf(scanned);
    const summary = isOfShard(group.key)
      ? // Once in each shard: two reports of a request would look like two scrapes.
        { ...scanned.summary, downTargets: index === 0 ? group.summary.downTargets : [] }
      : scanned.summary;
    const refusal = appendGroup(made, request, { key: group.key, body: part, summary }, settings);
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}

/**
 * The records of a spread cluster name all targets that their request reports down: the `up` of a target is in one shard, its
 * other series are in all of them (SPEC of @tandem/dedup/election, P11).
 */
function withAllReports(groups: readonly Group[]): readonly Group[] {
  const reports = new Map<string, Set<string>>();
  for (const { key, summary } of groups) {
    if (!isOfShard(key) || summary.downTargets.length === 0) continue;
    const known = reports.get(replicaOf(key)) ?? new Set();
    for (const target of summary.downTargets) known.add(target);
    reports.set(replicaOf(key), known);
  }
  if (reports.size === 0) return groups;
  return groups.map((group) => {
    const ofReplica = isOfShard(group.key) ? reports.get(replicaOf(group.key)) : undefined;
    return ofReplica === undefined ? group : { ...group, summary: { ...group.summary, downTargets: [...ofReplica] } };
  });
}

function isOfShard(key: GroupKey): key is GroupKey & { readonly kind: 'pair' } {
  return key.kind === 'pair' && key.shard !== undefined;
}

function replicaOf({ cluster, replica }: GroupKey & { readonly kind: 'pair' }): string {
  return JSON.stringify([cluster, replica]);
}

function recordOf(
  request: IncomingRequest,
  headers: SamplesHeaders,
  key: GroupKey,
  settings: PlanSettings,
): OutgoingRecord {
  const place = placeOf(request.tenant, key, settings.partitions);
  return {
    topic: settings.topic,
    partition: place.partition,
    key: place.key,
    value: request.body,
    headers: encodeSamplesHeaders(headers),
  };
}

function placeOf(
  tenant: string,
  key: GroupKey,
  partitions: number,
): { readonly key: Uint8Array; readonly partition: number } {
  switch (key.kind) {
    case 'pair':
      return byKey(
        key.shard === undefined ? clusterKey(tenant, key.cluster) : shardKey(tenant, key.cluster, key.shard),
        partitions,
      );
    case 'metadata':
      return byKey(tenantKey(tenant), partitions);
    case 'series':
      return { key: unpairedKey(tenant, key.partition), partition: key.partition };
  }
}

function byKey(key: Uint8Array, partitions: number): { readonly key: Uint8Array; readonly partition: number } {
  return { key, partition: partitionOf(key, partitions) };
}

/** Put together property by property: made of other objects it costs several times as much, and there is one for each request. */
function headersOf(
  { tenant, labels, protocol, receivedAtMs }: IncomingRequest,
  key: GroupKey,
  summary: Summary,
): SamplesHeaders {
  const { minTimestampMs, maxTimestampMs, upSamples, downSamples } = summary;
  const headers: Writable<SamplesHeaders> = {
    tenant,
    protocol: protocol === 'v1' ? '1.0' : '2.0',
    samples: summary.samples + summary.histograms,
    receivedAtMs,
    downTargets: summary.downTargets,
  };
  if (key.kind === 'pair') {
    headers.pair = { cluster: key.cluster, replica: key.replica };
    if (key.shard !== undefined) headers.shard = key.shard;
    if (labels.general !== undefined) headers.replicaLabel = labels.replicaLabel;
  }
  if (minTimestampMs !== undefined && maxTimestampMs !== undefined) headers.span = { minTimestampMs, maxTimestampMs };
  if (upSamples > 0) headers.upSamples = upSamples;
  if (downSamples > 0) headers.downSamples = downSamples;
  return headers;
}

type Writable<T> = { -readonly [Property in keyof T]: T[Property] };
