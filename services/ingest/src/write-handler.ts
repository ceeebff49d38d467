import { LogError, type OutgoingRecord, type RecordAppender, type RecordReader } from '@tandem/log';
import { isValidTenant, TENANT_RULE } from '@tandem/records';
import {
  checkEncoding,
  type Encoding,
  type Protocol,
  protocolOf,
  receiveBody,
  type Summary,
  WRITTEN_HEADERS,
} from '@tandem/remote-write';
import type { HttpRequest, HttpResponse } from '@tandem/runtime/server';
import { type Logger, throttleLogger } from '@tandem/runtime/telemetry';

import { ActiveTenants, limitsOf, RateLimiter } from './limits.ts';
import type { IngestMetrics } from './metrics.ts';
import { NewestSamples } from './newest-samples.ts';
import type { Partitioner } from './plan/partitioner.ts';
import { planRequest } from './plan/plan.ts';
import type { Plan, PlanSettings } from './plan/records.ts';
import { parseNamedPair } from './plan/request.ts';
import { type Refusal, refuse, toRefusal } from './refusal.ts';
import { missingLabel, SenderNotes } from './senders/sender-notes.ts';
import { originOf, SenderSamples } from './senders/sender-samples.ts';
import type { IngestSettings, TenantSettings } from './settings.ts';
import { tenantOfStore } from './write-paths.ts';

export interface WriteHandlerOptions {
  readonly log: RecordAppender & Pick<RecordReader, 'partitions'>;
  readonly settings: IngestSettings;
  readonly metrics: IngestMetrics;
  readonly logger: Logger;
  /** Called once the log has acknowledged a request's records. */
  readonly onAppended: (plan: Plan) => void;
  /** Called after the log first responds, when the layout is known. */
  readonly createPartitioner: () => Partitioner;
  /** Returns the encoding to write now. The default is `snappy`. */
  readonly encoding?: () => Encoding;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
}

/** Version 2.0 requires the written counts even on errors. */
const NOTHING_WRITTEN: Pick<Summary, 'samples' | 'histograms' | 'exemplars'> = {
  samples: 0,
  histograms: 0,
  exemplars: 0,
};

/** Senders retry within this time after an outage. Prometheus waits 5 s at most. */
const RESUMING_MS = 15_000;

/**
 * Handles remote write 1.0 and 2.0. The cheapest checks run first: content type, encoding, tenant, size, declared
 * length, protobuf. It responds 204 only after the log has acknowledged every record, and 503 with Retry-After if the
 * log cannot accept them.
 */
export class WriteHandler {
  readonly #options: WriteHandlerOptions;
  readonly #logger: Logger;
  readonly #notes = new SenderNotes();
  readonly #senders = new SenderSamples();
  readonly #rate = new RateLimiter();
  readonly #tenants = new ActiveTenants();
  readonly #newest = new NewestSamples();
  #tenantSettings: TenantSettings;
  /** Cached after the log first responds, because partition counts are fixed for the life of the process. */
  #planSettings: PlanSettings | undefined;
  /** The arrival of the first request since the start or the last failed append, Unix ms. */
  #resumedAtMs: number | undefined;

  constructor(options: WriteHandlerOptions) {
    this.#options = options;
    this.#logger = throttleLogger(options.logger);
    const { labelsOf, limits } = options.settings;
    this.#tenantSettings = { labelsOf, limits };
  }

  /** Updates gauges before a scrape. */
  collect(): void {
    this.#newest.collect(this.#options.metrics.newestSample, this.#options.now());
  }

  /** Updates the tenants and senders in the instance's report. */
  collectReported(): void {
    const { metrics, now } = this.#options;
    this.#newest.collectTenants(metrics.tenants, now());
    this.#senders.collect(metrics.sampledSenders, now());
  }

  /** Applies new tenant labels and limits. */
  reload({ labelsOf, limits }: TenantSettings): void {
    this.#tenantSettings = { labelsOf, limits };
    if (this.#planSettings !== undefined) this.#planSettings = { ...this.#planSettings, ...this.#tenantSettings };
  }

  async handle(request: HttpRequest): Promise<HttpResponse> {
    const protocol = this.#negotiateProtocol(request);
    if (typeof protocol !== 'string') return this.#refused(protocol, 'v1');
    const { tenantHeader, defaultTenant } = this.#options.settings;
    const tenant = resolveTenant(request, tenantHeader, defaultTenant);
    if (!tenant.ok) return this.#refused(tenant, protocol);
    const body = await request.readBody();
    if (body.outcome === 'refused') {
      this.#options.metrics.refused.inc({ reason: body.reason });
      return { ...body.response, headers: { ...body.response.headers, ...writtenHeaders(protocol, NOTHING_WRITTEN) } };
    }
    const block = receiveBody(body.bytes, this.#options.settings.maxDecodedBytes);
    if (!block.ok) return this.#refused(toRefusal(block), protocol);
    const receivedAtMs = this.#options.now();
    const settings = this.#planSettings ?? (await this.#loadPlanSettings());
    if (!('topic' in settings)) return this.#appendFailed(settings.error, protocol);
    const named = parseNamedPair(request.query);
    const labels = settings.labelsOf(tenant.tenant);
    this.#resumedAtMs ??= receivedAtMs;
    const isResuming = receivedAtMs - this.#resumedAtMs < RESUMING_MS;
    const origin = originOf(request, tenant.tenant, labels, named);
    const sampler = this.#senders.samplerOf(origin);
    const incoming = {
      protocol,
      tenant: tenant.tenant,
      labels,
      named,
      body: block.value,
      receivedAtMs,
      isResuming,
      isUnordered: isVmagent(request),
      sampler,
      encoding: this.#options.encoding?.(),
    };
    const plan = planRequest(incoming, settings);
    if (!plan.ok) return this.#refused(plan, protocol);
    const limitRefusal = this.#limitRefusal(tenant.tenant, plan.summary, receivedAtMs);
    if (limitRefusal !== undefined) return this.#refused(limitRefusal, protocol);
    const { metrics } = this.#options;
    const { identity } = plan.summary;
    const lacks = missingLabel(identity);
    if (lacks !== undefined) metrics.missingLabel.inc({ lacks });
    const note = this.#notes.noteOf(identity, tenant.tenant, receivedAtMs, settings);
    const response = await this.#append(plan, protocol);
    if (note !== undefined) this.#appendNote(note);
    if (response.status < 500) this.#newest.observe(tenant.tenant, plan, receivedAtMs);
    else this.#rate.refund(tenant.tenant, plan.summary.samples + plan.summary.histograms);
    if (response.status === 204) this.#senders.observe(origin, incoming, plan.summary);
    return response;
  }

  #limitRefusal(tenant: string, { samples, histograms }: Summary, nowMs: number): Refusal | undefined {
    const tenantRefusal = this.#tenants.admit(tenant, this.#tenantSettings.limits, nowMs);
    if (tenantRefusal !== undefined) return tenantRefusal;
    const { samplesPerSecond: perSecond } = limitsOf(this.#tenantSettings.limits, tenant);
    const retryAfterSeconds = this.#rate.take(tenant, samples + histograms, perSecond, nowMs);
    if (retryAfterSeconds === undefined) return undefined;
    const message = `the tenant ${tenant} exceeds the limit of ${perSecond} samples per second`;
    return { ...refuse(429, 'rate-limited', message), retryAfterSeconds };
  }

  async #loadPlanSettings(): Promise<PlanSettings | { readonly error: unknown }> {
    const { log, settings } = this.#options;
    try {
      const partitions = await log.partitions(settings.topic);
      const unpairedPartitions = await log.partitions(settings.unpairedTopic ?? settings.topic);
      const partitioner = this.#options.createPartitioner();
      this.#planSettings = { ...settings, ...this.#tenantSettings, partitions, unpairedPartitions, partitioner };
      return this.#planSettings;
    } catch (error) {
      return { error };
    }
  }

  #negotiateProtocol(request: HttpRequest): Protocol | Refusal {
    const result = protocolOf(request.headers['content-type']);
    if (!result.ok) return toRefusal(result);
    const encoding = checkEncoding(request.headers['content-encoding']);
    return encoding.ok ? result.protocol : toRefusal(encoding);
  }

  /** Appends in the background, so that the response does not depend on the note's partition. */
  #appendNote(note: OutgoingRecord): void {
    this.#options.log.append([note]).catch((error: unknown) => {
      this.#logger.debug({ error }, 'cannot report a sender that lacks a label');
    });
  }

  async #append(plan: Plan, protocol: Protocol): Promise<HttpResponse> {
    const { log, metrics, onAppended } = this.#options;
    const stopTimer = metrics.appendDuration.startTimer();
    try {
      if (plan.records.length > 0) await log.append(plan.records);
    } catch (error) {
      return this.#appendFailed(error, protocol);
    } finally {
      stopTimer();
    }
    onAppended(plan);
    this.#count(plan, protocol);
    if (plan.partial !== undefined) return this.#refused(plan.partial, protocol, plan.summary);
    // Prometheus reports samples as failed unless they count as written, even if a rule has dropped them.
    return { status: 204, headers: writtenHeaders(protocol, plan.relabeled?.received ?? plan.summary) };
  }

  #count(plan: Plan, protocol: Protocol): void {
    const { metrics } = this.#options;
    const { samples, histograms, exemplars } = plan.summary;
    metrics.requests.inc({ protocol });
    metrics.samples.inc({ protocol }, samples);
    metrics.histograms.inc({ protocol }, histograms);
    metrics.exemplars.inc({ protocol }, exemplars);
    metrics.records.inc({ form: plan.untouched ? 'untouched' : 'split' }, plan.records.length);
    for (const { reason, samples: count } of plan.partial?.dropped ?? []) metrics.dropped.inc({ reason }, count);
    if (plan.relabeled !== undefined) metrics.relabelDropped.inc(plan.relabeled.droppedSamples);
    for (const record of plan.records) metrics.bytes.inc(record.value?.length ?? 0);
  }

  /** Failures unrelated to the request's content must make the sender retry rather than drop data. */
  #appendFailed(error: unknown, protocol: Protocol): HttpResponse {
    this.#resumedAtMs = undefined;
    this.#logger.warn({ error }, 'cannot append a request to the log');
    if (!(error instanceof LogError)) return this.#refused(refuse(500, 'internal', 'internal error'), protocol);
    if (error.reason === 'too-large') {
      return this.#refused(refuse(413, 'too-large', 'the record is too large for the log'), protocol);
    }
    const reason =
      error.reason === 'full' ? 'log-full' : error.reason === 'unknown-topic' ? 'log-unknown-topic' : 'log-unavailable';
    return this.#refused(refuse(503, reason, `the log cannot accept the request right now: ${error.reason}`), protocol);
  }

  #refused(refusal: Refusal, protocol: Protocol, written: typeof NOTHING_WRITTEN = NOTHING_WRITTEN): HttpResponse {
    const { metrics, settings } = this.#options;
    const { retryAfterSeconds = refusal.status === 503 ? settings.retryAfterSeconds : undefined } = refusal;
    metrics.refused.inc({ reason: refusal.reason });
    return {
      status: refusal.status,
      headers: {
        'content-type': 'text/plain; charset=utf-8',
        ...(retryAfterSeconds === undefined ? {} : { 'retry-after': String(retryAfterSeconds) }),
        ...writtenHeaders(protocol, written),
      },
      body: `${refusal.message}\n`,
    };
  }
}

/** Any queue of a vmagent takes the next request, and each waits by itself after a failure. */
function isVmagent({ headers }: HttpRequest): boolean {
  return headers['user-agent'] === 'vmagent';
}

function getHeader(request: HttpRequest, name: string): string | undefined {
  const value = request.headers[name];
  return Array.isArray(value) ? value.join(',') : value;
}

/** Only 2.0 responses report the written counts, because they would mislead 1.0 senders. */
function writtenHeaders(protocol: Protocol, written: typeof NOTHING_WRITTEN): Readonly<Record<string, string>> {
  if (protocol === 'v1') return {};
  return {
    [WRITTEN_HEADERS.samples]: String(written.samples),
    [WRITTEN_HEADERS.histograms]: String(written.histograms),
    [WRITTEN_HEADERS.exemplars]: String(written.exemplars),
  };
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
