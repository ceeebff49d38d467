import {
  type Canonical,
  compress,
  decompress,
  type DroppedSeries,
  inflateSnappy,
  recognisesOperator,
  rewrite,
  toCanonical,
} from '@tandem/remote-write';

import { limitsOf, tooManyEntries } from '../limits.ts';
import { type Refusal, refuse, toRefusal } from '../refusal.ts';
import { withFold } from './fold-replicas.ts';
import { latestMsOf, withFutureSamples } from './future-samples.ts';
import { withOneReplicaLabel } from './operator-replicas.ts';
import { clusterOfShard, separateShards } from './operator-shards.ts';
import { type FutureSender, type PartialRefusal, type Plan, planRecords, type PlanSettings } from './records.ts';
import { relabelRequest } from './relabel.ts';
import { type IncomingRequest, type RequestSummary, scanRequest } from './request.ts';

/** Validates a request and turns it into log records, reusing the received body if possible. It performs no I/O. */
export function planRequest(request: IncomingRequest, settings: PlanSettings): Plan | Refusal {
  const limits = limitsOf(settings.limits, request.tenant);
  const relabeling = withFold(limits.relabeling, request.labels);
  if (relabeling === undefined) return planBody(request, settings);
  const relabeled = relabelRequest(request, relabeling, limits, settings.maxDecodedBytes);
  if (!relabeled.ok) return relabeled;
  const { body, received, droppedSamples, invalid } = relabeled;
  const plan = planBody({ ...request, body }, settings);
  if (!plan.ok) return plan;
  const untouched = plan.untouched && body === request.body;
  return withInvalid({ ...plan, untouched, relabeled: { received, droppedSamples } }, invalid);
}

function planBody(request: IncomingRequest, settings: PlanSettings): Plan | Refusal {
  const inflated = inflateSnappy(request.body, settings.maxDecodedBytes, (data) =>
    planInflated(request, data, settings),
  );
  if (!inflated.ok) return toRefusal(inflated);
  const planned = inflated.value;
  return 'dropped' in planned ? planCanonical(planned, settings) : planned;
}

/** A request with its invalid series removed. */
type CanonicalRequest = Canonical & { readonly ok: true; readonly request: IncomingRequest };

/** The result must not reference `data`, which the next request reuses. */
function planInflated(
  request: IncomingRequest,
  data: Uint8Array,
  settings: PlanSettings,
): Plan | Refusal | CanonicalRequest {
  const limits = limitsOf(settings.limits, request.tenant);
  const scanned = scanRequest(request, data, limits);
  if (!scanned.ok) return toRefusal(scanned);
  request.onInflated?.(data);
  const { suspectSeries, identity } = scanned.summary;
  const { kind, cluster, replica } = identity;
  if (settings.firstSeriesDecides && kind === 'mixed' && cluster !== undefined && replica !== undefined) {
    return planInflated({ ...request, named: { cluster, replica } }, data, settings);
  }
  const tooMany = tooManyEntries(scanned.summary, limits);
  if (tooMany !== undefined) return tooMany;
  if (suspectSeries === 0) return planValid(request, data, scanned.summary, settings);
  const canonical = toCanonical(request.protocol, data, limits);
  return canonical.ok ? { ...canonical, request } : toRefusal(canonical);
}

function planCanonical({ request, body, dropped }: CanonicalRequest, settings: PlanSettings): Plan | Refusal {
  const scanned = scanRequest(request, body);
  if (!scanned.ok) return toRefusal(scanned);
  const plan = planValid({ ...request, body: compress(body) }, body, scanned.summary, settings);
  return plan.ok ? withInvalid(plan, dropped) : plan;
}

function withInvalid(plan: Plan, dropped: readonly DroppedSeries[]): Plan {
  const [first] = dropped;
  if (first === undefined) return plan;
  const series = dropped.reduce((sum, drop) => sum + drop.series, 0);
  const reasons = dropped.map((drop) => `${drop.problem}: ${drop.series}`).join(', ');
  const refusal = refuse(400, first.problem, `${series} series were dropped (${reasons}); the first: ${first.first}`);
  return withDropped(
    plan,
    refusal,
    dropped.map(({ problem, samples, points }) => ({ reason: problem, samples, points })),
  );
}

/** Plans a request of valid series. */
function planValid(
  request: IncomingRequest,
  data: Uint8Array,
  summary: RequestSummary,
  settings: PlanSettings,
): Plan | Refusal {
  const mayHaveBoth = summary.hasWatchedLabel === true && summary.isRecognised !== true;
  const relabeled = mayHaveBoth && recognisesOperator(request.labels) ? withOneReplicaLabel(request, data) : undefined;
  if (relabeled?.ok === false) return toRefusal(relabeled);
  if (relabeled?.body === undefined) return planWithShards(request, data, summary, settings);
  const changed = { ...request, body: compress(relabeled.body) };
  const scanned = scanRequest(changed, relabeled.body);
  return scanned.ok ? planWithShards(changed, relabeled.body, scanned.summary, settings) : toRefusal(scanned);
}

/** Only the plan lists all senders, so one with shards among them is made again. */
function planWithShards(
  request: IncomingRequest,
  data: Uint8Array,
  summary: RequestSummary,
  settings: PlanSettings,
): Plan | Refusal {
  const plan = planByTime(request, data, summary, settings);
  if (!plan.ok) return plan;
  const senders = [summary.identity, ...plan.parts.map(({ headers }) => headers.pair ?? {}), ...futureReplicasOf(plan)];
  if (senders.every((sender) => clusterOfShard(sender) === undefined)) return plan;
  const whole = decompress(request.body, Infinity);
  if (!whole.ok) return toRefusal(whole);
  const separated = separateShards(request.protocol, whole.data, request.labels);
  if (!separated.ok) return toRefusal(separated);
  const { body = whole.data } = separated;
  const cluster = clusterOfShard({ ...summary.identity, cluster: request.named.cluster });
  const named = cluster === undefined ? request.named : { ...request.named, cluster };
  const changed = { ...request, named, body: compress(body) };
  const scanned = scanRequest(changed, body);
  return scanned.ok ? planByTime(changed, body, scanned.summary, settings) : toRefusal(scanned);
}

function futureReplicasOf({ futureSenders = [] }: Plan): readonly FutureSender[] {
  return futureSenders.filter(({ replica }) => replica !== '');
}

/** Adds a partial refusal to a plan, merging it with any earlier one. */
export function withDropped(plan: Plan, refusal: Refusal, dropped: PartialRefusal['dropped']): Plan {
  const { partial } = plan;
  const message = partial === undefined ? refusal.message : `${refusal.message}; ${partial.message}`;
  return {
    ...plan,
    untouched: false,
    partial: { ...refusal, message, dropped: [...dropped, ...(partial?.dropped ?? [])] },
  };
}

/** Plans the samples that are on time. Those that are far ahead get records of their own, unless `max_future` drops them. */
function planByTime(
  request: IncomingRequest,
  data: Uint8Array,
  summary: RequestSummary,
  settings: PlanSettings,
): Plan | Refusal {
  const latestMs = latestMsOf(request.receivedAtMs, settings);
  if ((summary.maxTimestampMs ?? 0) <= latestMs) return planRecords(request, data, summary, settings);
  const series = { advance: (_high: number, _low: number, timestampMs: number): boolean => timestampMs <= latestMs };
  const rewritten = rewrite(request.protocol, data, { replicaLabel: null, series });
  if (!rewritten.ok) return toRefusal(rewritten);
  const scanned = scanRequest(request, rewritten.body);
  if (!scanned.ok) return toRefusal(scanned);
  const filtered = { ...request, body: compress(rewritten.body) };
  const plan = planRecords(filtered, rewritten.body, scanned.summary, settings);
  if (!plan.ok) return plan;
  if (settings.maxFutureMs === undefined) return withFutureSamples(plan, request, summary, settings);
  const { droppedSamples: samples } = rewritten;
  const message = `${samples} samples are more than ${settings.maxFutureMs / 60_000} minutes in the future`;
  const reason = 'too-far-in-future';
  return withDropped(plan, refuse(400, reason, message), [{ reason, samples }]);
}
