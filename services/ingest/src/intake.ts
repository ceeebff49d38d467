import { LogError, type OutgoingRecord, type RecordAppender, type RecordReader } from '@tandem/log';
import { ArrivalClock, type ClockReading, isOnlyLabel } from '@tandem/prometheus/series';
import { isValidTenant, MAX_RECORD_BYTES, TENANT_RULE } from '@tandem/records';
import { type Encoding, inflateSnappy, type Protocol, type Summary } from '@tandem/remote-write';
import type { BodyRefusal, HttpRequest, HttpResponse } from '@tandem/runtime/server';
import { type Logger, throttleLogger } from '@tandem/runtime/telemetry';
import { type Clock, neverBack } from '@tandem/runtime/time';

import { Agents } from './agents.ts';
import { FairQueue } from './fair-queue.ts';
import { Guests } from './guests.ts';
import type { Heartbeats } from './heartbeats.ts';
import { KnownCounters } from './known-counters.ts';
import { readLastTimes } from './last-times.ts';
import { ActiveTenants, limitsOf } from './limits.ts';
import type { IngestMetrics } from './metrics.ts';
import { NewestSamples } from './newest-samples.ts';
import { planRequest, withDropped } from './plan/plan.ts';
import type { PartialRefusal, Plan, PlanSettings } from './plan/records.ts';
import { type IncomingRequest, parseNamedPair, scanRequest } from './plan/request.ts';
import { type Admission, RateLimiter } from './rate-limiter.ts';
import { type Refusal, refuse } from './refusal.ts';
import { ReplicaTurns } from './replica-turns.ts';
import { DoubtfulNames } from './senders/doubtful-names.ts';
import { type Destinations, OtherWriters } from './senders/other-writers.ts';
import { missingLabel, removedLabels, SenderNotes } from './senders/sender-notes.ts';
import { originOf, SenderSamples } from './senders/sender-samples.ts';
import { SendersAhead } from './senders/senders-ahead.ts';
import type { SeriesLimit } from './series-limit/series-limit.ts';
import type { IngestSettings, TenantSettings } from './settings.ts';
import { tenantOfStore } from './write-paths.ts';

export interface IntakeOptions {
  readonly log: RecordAppender & Pick<RecordReader, 'partitions'>;
  readonly settings: IngestSettings;
  readonly metrics: IngestMetrics;
  readonly logger: Logger;
  readonly heartbeats: Heartbeats;
  readonly limit: SeriesLimit;
  /** Returns the encoding to write now. The default is `snappy`. */
  readonly encoding?: () => Encoding;
  readonly reader: RecordReader;
  /**
   * Returns the number of partitions over which series without a cluster are hashed. No key tells those apart, so it must stay
   * the same when the log grows. The default is all of `samples`.
   */
  readonly unpairedPartitions?: () => Promise<number>;
  /** The topic whose last records show a clock that went back while ingest was stopped. The default is `samples`. */
  readonly lastTimesTopic?: string;
  /** Without it, no other Tandem is looked for. */
  readonly destinations?: () => Destinations;
  readonly clock: Clock;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
}

/** Turns the bodies of one protocol into remote write. */
export interface Decoder {
  /** The value of the label `protocol` in metrics. */
  readonly name: Protocol | 'otlp';
  /** @param nowMs Unix ms */
  readonly decode: (bytes: Buffer, tenant: string, settings: IngestSettings, nowMs: number) => Decoded | Refusal;
}

export interface Decoded {
  readonly ok: true;
  readonly protocol: Protocol;
  /** Snappy block. */
  readonly body: Uint8Array;
  /** Replaces the tenant's limit, if the decoder has applied that to what the sender counts. */
  readonly maxSamples?: number;
  /** What the decoder has left out. */
  readonly partial?: PartialRefusal | undefined;
}

/** The value of `Retry-After` when the log cannot accept a request. */
const RETRY_AFTER_SECONDS = 5;
/** Senders retry within this time after an outage. Prometheus waits 5 s at most. */
const RESUMING_MS = 15_000;
const NOWHERE: Destinations = { log: '', stores: new Map() };

/**
 * Takes a request of any protocol to the log. The cheapest checks run first: tenant, size, decoding, series. It reports
 * success only after the log has acknowledged every record.
 */
export class Intake {
  readonly #options: IntakeOptions;
  readonly #logger: Logger;
  readonly #notes = new SenderNotes();
  readonly #senders = new SenderSamples();
  readonly #guests = new Guests();
  readonly #agents = new Agents();
  readonly #doubtful: DoubtfulNames;
  readonly #rate = new RateLimiter();
  readonly #tenants = new ActiveTenants();
  readonly #newest = new NewestSamples();
  readonly #ahead = new SendersAhead(this.#newest);
  readonly #arrivals = new ArrivalClock();
  /** The clock for durations. */
  readonly #steadyNow: () => number;
  #recalling: Promise<void> | undefined;
  readonly #counters: KnownCounters;
  readonly #others: OtherWriters;
  readonly #queue: FairQueue;
  readonly #turns: ReplicaTurns;
  #settings: IngestSettings;
  /** Cached after the log first responds, because partition counts are fixed for the life of the process. */
  #planSettings: PlanSettings | undefined;
  /** The steady time of the first request since the start or the last failed append. */
  #resumedAtMs: number | undefined;

  constructor(options: IntakeOptions) {
    this.#options = options;
    this.#logger = throttleLogger(options.logger);
    this.#steadyNow = neverBack(options.now, options.clock);
    this.#doubtful = new DoubtfulNames(options.settings.roleOf);
    this.#counters = new KnownCounters(options.metrics);
    this.#others = new OtherWriters(options.destinations ?? (() => NOWHERE), options.now());
    this.#queue = new FairQueue(options.clock, options.settings.maxInflightBytes);
    this.#turns = new ReplicaTurns(this.#steadyNow, RESUMING_MS);
    this.#settings = options.settings;
  }

  /** Updates gauges before a scrape. */
  collect(): void {
    this.#newest.collect(this.#options.metrics.newestSample, this.#steadyNow());
    this.#others.collect(this.#options.metrics, this.#options.now());
  }

  /** Updates the senders in the instance's report. */
  collectReported(): void {
    const { metrics, now } = this.#options;
    this.#senders.collect(metrics.sampledSenders, now());
    this.#ahead.collect(metrics.sendersAhead, this.#steadyNow());
    this.#doubtful.collect(metrics.doubtfulNames, this.#steadyNow());
    this.#others.collect(metrics, now());
  }

  /** Applies the reloadable settings. */
  reload(changed: TenantSettings): void {
    this.#settings = { ...this.#settings, ...changed };
    if (this.#planSettings !== undefined) this.#planSettings = { ...this.#planSettings, ...changed };
  }

  /** Returns the plan once its records are in the log. The caller passes any refusal to `refusalHeaders`. */
  async take(request: HttpRequest, decoder: Decoder): Promise<Plan | Refusal> {
    const { tenantHeader, defaultTenant } = this.#settings;
    const resolved = resolveTenant(request, tenantHeader, defaultTenant);
    if (!resolved.ok) return resolved;
    const { tenant } = resolved;
    const body = await request.readBody();
    if (body.outcome === 'refused') return unreadBody(body.reason, body.response);
    const { bytes } = body;
    if (!this.#queue.reserve(tenant, bytes.length)) {
      const message = `the tenant ${tenant} has its share of ingest.max_inflight_size in flight, retry later`;
      return { ...refuse(503, 'overloaded', message), retryAfterSeconds: 1 };
    }
    try {
      const turn = this.#queue.turn(tenant, request.remoteAddress);
      if (turn !== undefined) await turn;
      return await this.#take(request, bytes, tenant, decoder);
    } finally {
      this.#queue.release(tenant, bytes.length);
    }
  }

  async #take(request: HttpRequest, bytes: Buffer, tenant: string, decoder: Decoder): Promise<Plan | Refusal> {
    const settings = this.#planSettings ?? (await this.#loadPlanSettings());
    if (!('topic' in settings)) return this.#appendFailed(settings.error);
    const named = parseNamedPair(request.query);
    const labels = settings.labelsOf(tenant);
    const receivedAtMs = this.#arrive(() => newestOf(bytes, decoder, { tenant, labels, named }, settings));
    const decoded = decoder.decode(bytes, tenant, settings, receivedAtMs);
    if (!decoded.ok) return decoded;
    const steadyMs = this.#steadyNow();
    this.#resumedAtMs ??= steadyMs;
    const origin = originOf(request, tenant, labels, named);
    const seen = { hasRoutes: false };
    const incoming = {
      protocol: decoded.protocol,
      tenant,
      labels,
      named,
      body: decoded.body,
      receivedAtMs,
      isResuming: steadyMs - this.#resumedAtMs < RESUMING_MS,
      sampler: this.#senders.samplerOf(origin),
      onInflated: (data: Uint8Array): void => {
        seen.hasRoutes = this.#others.isMarked(decoded.protocol, data, receivedAtMs);
      },
      counters: this.#counters,
      guests: this.#guests,
      agents: this.#agents,
      encoding: this.#options.encoding?.(),
    };
    const planned = planRequest(incoming, withMaxSamples(settings, tenant, decoded.maxSamples));
    if (!planned.ok) return planned;
    const { partial } = decoded;
    const whole = partial === undefined ? planned : withDropped(planned, partial, partial.dropped);
    const admission = this.#admit(tenant, whole.summary, receivedAtMs);
    if (!admission.ok) return admission;
    const limiting = this.#options.limit.apply(whole, tenant);
    const plan = limiting === undefined ? whole : await limiting;
    if (!plan.ok) {
      admission.refund();
      return plan;
    }
    const { identity } = plan.summary;
    const lacks = missingLabel(identity);
    if (lacks !== undefined) this.#options.metrics.missingLabel.inc({ lacks });
    // What our own rules have done must not be reported as the sender's mistake.
    const removed = removedLabels(plan);
    for (const role of removed ?? []) this.#options.metrics.removedLabel.inc({ label: labels[`${role}Label`] });
    const isOfTargets = lacks === 'replica' && isOnlyLabel(settings.roleOf(identity.cluster ?? ''));
    const isNoted = removed === undefined && !isOfTargets;
    const note = isNoted ? this.#notes.noteOf(identity, tenant, receivedAtMs, settings) : undefined;
    const failed = await this.#append(plan, decoder.name);
    if (note !== undefined) this.#appendNotes([note]);
    if (failed !== undefined) {
      admission.refund();
      return failed;
    }
    this.#doubtful.observe(tenant, planned.names, steadyMs);
    this.#newest.observe(tenant, plan, steadyMs);
    if (plan.futureSenders !== undefined) this.#ahead.observe(tenant, plan.futureSenders, steadyMs);
    this.#others.observe(tenant, plan.summary, receivedAtMs);
    if (seen.hasRoutes) this.#others.read(incoming);
    if (decoded.protocol === 'v1' && plan.summary.metadata > 0) this.#counters.learn(tenant, decoded.body);
    const isWhole = planned.partial === undefined && planned.futureSenders === undefined;
    if (isWhole && removed === undefined) this.#senders.observe(origin, incoming, plan.summary);
    return plan;
  }

  /** Counts a refusal, and returns the headers that its response has in every protocol. */
  refusalHeaders(refusal: Refusal): Readonly<Record<string, string>> {
    const { retryAfterSeconds = refusal.status === 503 ? RETRY_AFTER_SECONDS : undefined } = refusal;
    this.#options.metrics.refused.inc({ reason: refusal.reason });
    return retryAfterSeconds === undefined ? {} : { 'retry-after': String(retryAfterSeconds) };
  }

  #readClocks(): ClockReading {
    return { wallMs: this.#options.now(), elapsedMs: this.#options.clock.now() };
  }

  /** Returns the arrival time of a request, Unix ms. */
  #arrive(findNewestMs: () => number | undefined): number {
    const reading = this.#readClocks();
    const arrivedMs = this.#arrivals.arrive(reading, findNewestMs);
    if (this.#arrivals.isOverruling) {
      const seconds = Math.round((arrivedMs - reading.wallMs) / 1000);
      this.#logger.warn({ seconds }, "this machine's clock has gone back and the senders' have not: correct it");
    }
    return arrivedMs;
  }

  #admit(tenant: string, summary: Summary, nowMs: number): Extract<Admission, { ok: true }> | Refusal {
    const tenantRefusal = this.#tenants.admit(tenant, this.#settings.limits, this.#steadyNow());
    if (tenantRefusal !== undefined) return tenantRefusal;
    const { samplesPerSecond: perSecond } = limitsOf(this.#settings.limits, tenant);
    const admission = this.#rate.take(tenant, summary, perSecond, nowMs);
    if (admission.ok) return admission;
    const { retryAfterSeconds } = admission;
    const message = `the tenant ${tenant} exceeds the limit of ${perSecond} samples per second`;
    return { ...refuse(429, 'rate-limited', message), retryAfterSeconds };
  }

  async #loadPlanSettings(): Promise<PlanSettings | { readonly error: unknown }> {
    const { log, reader, settings, lastTimesTopic = settings.topic } = this.#options;
    try {
      const partitions = await log.partitions(settings.topic);
      const unpairedPartitions = (await this.#options.unpairedPartitions?.()) ?? partitions;
      this.#recalling ??= readLastTimes(reader, lastTimesTopic).then((timesMs) =>
        this.#arrivals.recall(timesMs, this.#readClocks()),
      );
      await this.#recalling;
      this.#planSettings = { ...this.#settings, spread: settings.spread, partitions, unpairedPartitions };
      return this.#planSettings;
    } catch (error) {
      return { error };
    }
  }

  /** Appends in the background, so that the response does not depend on the partitions of the notes. */
  #appendNotes(notes: readonly OutgoingRecord[]): void {
    this.#options.log.append(notes).catch((error: unknown) => {
      this.#logger.debug({ error }, 'cannot append a note about a sender');
    });
  }

  async #append(plan: Plan, protocol: Decoder['name']): Promise<Refusal | undefined> {
    const { log, metrics, heartbeats } = this.#options;
    if (this.#turns.mustWait(plan.records)) {
      return refuse(503, 'log-full', 'the log is short of room, and older samples of another replica go first');
    }
    const stopTimer = metrics.appendDuration.startTimer();
    try {
      if (plan.records.length > 0) await log.append(plan.records);
    } catch (error) {
      if (error instanceof LogError && error.reason === 'full') this.#turns.noteRefused(plan.records);
      return this.#appendFailed(error, plan.records);
    } finally {
      stopTimer();
    }
    this.#turns.noteAppended(plan.records);
    if (plan.parts.length > 0) heartbeats.observe(plan.parts);
    this.#count(plan, protocol);
    return undefined;
  }

  #count(plan: Plan, protocol: Decoder['name']): void {
    const { metrics } = this.#options;
    const { samples, histograms, exemplars } = plan.summary;
    metrics.requests.inc({ protocol });
    metrics.samples.inc({ protocol }, samples);
    metrics.histograms.inc({ protocol }, histograms);
    metrics.exemplars.inc({ protocol }, exemplars);
    metrics.records.inc({ form: plan.untouched ? 'untouched' : 'split' }, plan.records.length);
    for (const { reason, samples: count } of plan.partial?.dropped ?? []) metrics.dropped.inc({ reason }, count);
    if (plan.relabeled !== undefined) metrics.relabelDropped.inc(plan.relabeled.droppedSamples);
    metrics.unannouncedAgents.inc(plan.unannouncedAgents ?? 0);
    for (const record of plan.records) metrics.bytes.inc(record.value?.length ?? 0);
  }

  /** Failures unrelated to the request's content must make the sender retry rather than drop data. */
  #appendFailed(error: unknown, records: readonly OutgoingRecord[] = []): Refusal {
    this.#resumedAtMs = undefined;
    this.#logger.warn({ error }, 'cannot append a request to the log');
    if (!(error instanceof LogError)) return refuse(500, 'internal', 'internal error');
    if (error.reason === 'too-large') {
      if (records.some(isOversized)) return refuse(413, 'too-large', 'the record is too large for the log');
      return refuse(503, 'log-misconfigured', 'the size limit of the topic is too low: run "tandem topics apply"');
    }
    const reason =
      error.reason === 'full' ? 'log-full' : error.reason === 'unknown-topic' ? 'log-unknown-topic' : 'log-unavailable';
    return refuse(503, reason, `the log cannot accept the request right now: ${error.reason}`);
  }
}

/** Whether a record exceeds what a topic with the right settings takes. */
function isOversized({ key, value, headers = {} }: OutgoingRecord): boolean {
  return (key?.length ?? 0) + (value?.length ?? 0) + Buffer.byteLength(JSON.stringify(headers)) > MAX_RECORD_BYTES;
}

/** Returns the newest sample of a request, however far in the future that is. */
function newestOf(
  bytes: Buffer,
  decoder: Decoder,
  sender: Pick<IncomingRequest, 'tenant' | 'labels' | 'named'>,
  settings: PlanSettings,
): number | undefined {
  const decoded = decoder.decode(bytes, sender.tenant, settings, Infinity);
  if (!decoded.ok) return undefined;
  const request = { ...sender, protocol: decoded.protocol, body: decoded.body, receivedAtMs: 0 };
  const scanned = inflateSnappy(request.body, settings.maxDecodedBytes, (data) => scanRequest(request, data));
  return scanned.ok && scanned.value.ok ? scanned.value.summary.maxTimestampMs : undefined;
}

function unreadBody(reason: BodyRefusal, { body }: HttpResponse): Refusal {
  const message = String(body).trimEnd();
  if (reason === 'overloaded') return { ...refuse(503, reason, message), retryAfterSeconds: 1 };
  return refuse(reason === 'too-large' ? 413 : 400, reason, message);
}

function withMaxSamples(settings: PlanSettings, tenant: string, maxSamples: number | undefined): PlanSettings {
  if (maxSamples === undefined) return settings;
  return { ...settings, limits: { general: { ...limitsOf(settings.limits, tenant), maxSamples }, tenants: new Map() } };
}

function getHeader(request: HttpRequest, name: string): string | undefined {
  const value = request.headers[name];
  return Array.isArray(value) ? value.join(',') : value;
}

/** Validates the tenant header, falling back to the default tenant. */
function resolveTenant(
  request: HttpRequest,
  tenantHeader: string,
  defaultTenant: string,
): { readonly ok: true; readonly tenant: string } | Refusal {
  const header = getHeader(request, tenantHeader);
  if ((tenantOfStore(request) ?? header) !== header) {
    return refuse(
      400,
      'invalid-tenant',
      `${tenantHeader} names another tenant than the path or THANOS-TENANT: remove one`,
    );
  }
  if (header === undefined || header === '') return { ok: true, tenant: defaultTenant };
  if (isValidTenant(header)) return { ok: true, tenant: header };
  return refuse(400, 'invalid-tenant', `invalid tenant name: expected ${TENANT_RULE}`);
}
