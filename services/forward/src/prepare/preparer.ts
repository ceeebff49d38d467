import type { LogRecord } from '@tandem/log';
import type { Relabeling } from '@tandem/prometheus/relabel';
import { decodeDedupedHeaders, HEADER, isBody } from '@tandem/records';
import {
  compress,
  encodeFamilies,
  type Failure,
  type Family,
  holdsCustomBuckets,
  inflate,
  type Protocol,
  removeBlanked,
  removeClassicSamples,
  strip,
  type StripOptions,
  takeHistograms,
  throwIfNoMemory,
  toSnappy,
  toV1,
  toV2,
} from '@tandem/remote-write';

import type { Target } from '../config/target.ts';
import { isSent } from '../config/tenants.ts';
import type { Admission, Obstacle } from '../routing/admission.ts';
import { ageCutoffMs, withoutOldSamples } from './age-limit.ts';
import type { ClassicOrigins } from './classic-origins.ts';
import { asTheyAre, ClassicSeries } from './classic-series.ts';
import type { DropCounts } from './drop-reasons.ts';
import type { FamilyCache } from './family-cache.ts';
import { MetadataSchedule } from './metadata-schedule.ts';
import { relabelerFor } from './relabeler.ts';
import { toV1InParts } from './to-v1-in-parts.ts';
import { WaitingExemplars } from './waiting-exemplars.ts';
import type { RawFilter, Reduce } from '../aggregates/raw-filter.ts';

/** A request body that is ready to be merged and sent. */
export interface Body {
  /** Snappy block. A 2.0 body may stay uncompressed in it until it is merged. */
  readonly body: Uint8Array;
  readonly protocol: Protocol;
  /** Float samples and histograms. A body with only metadata or exemplars has none. */
  readonly samples: number;
  /** The body has only metadata, and merging it could exceed the target's limit. */
  readonly isMetadata?: true;
}

/** With `as-needed`, a record is prepared in 2.0 if 1.0 would lose some of it. */
export type ProtocolChoice = Protocol | 'as-needed';

export interface Prepared {
  readonly ok: true;
  /** Whether histograms with custom buckets have changed the bodies in a way that another owner may not repeat. */
  readonly isReshaped?: boolean;
  /** To be sent in this order. Empty if the record has nothing for the target. */
  readonly bodies: readonly Body[];
  /** What was left out. */
  readonly dropped: Readonly<DropCounts>;
}

/** A record that cannot be converted, or has no tenant to go to. The detail is stored in `rejects`. */
export interface Unsendable extends Obstacle {
  readonly ok: false;
  readonly samples: number;
}

export interface PreparerOptions {
  readonly target: Pick<
    Target,
    'tenancy' | 'relabelingOf' | 'metadata' | 'sendExemplars' | 'sendNativeHistograms' | 'unfit' | 'takesSingleSamples'
  > & {
    readonly queue: Pick<Target['queue'], 'sampleAgeLimitMs'>;
  };
  /** Shared by all partitions of the target. */
  readonly families: FamilyCache;
  /** Shared too, because the series of a sender without a cluster label are in all partitions. */
  readonly origins: ClassicOrigins;
  readonly maxDecodedBytes: number;
  /** Whether the records are Tandem's own results, which are in 1.0 even if they have custom buckets. */
  readonly hasResults?: boolean;
  /** It is set for the topic whose series can be aggregated. */
  readonly aggregated?: Pick<RawFilter, 'reducerOf'> | undefined;
  /** It is set if labels name the tenants. */
  readonly admission?: Admission | undefined;
  /** Wall clock, Unix ms. */
  readonly now: (newestSampleMs: number | undefined) => number;
}

/** What later requests still have to carry. It must not reach another tenant at the target. */
interface Pending {
  readonly schedule: MetadataSchedule;
  readonly exemplars: WaitingExemplars;
}

/** Tenants come and go with the values of a label, so those that came first are forgotten beyond this many. */
const MAX_PENDING = 20_000;

/** A record on its way through the steps. */
interface Draft {
  readonly tenant: string;
  readonly pending: Pending;
  readonly relabeling: Relabeling | undefined;
  /** Samples before this time are left out. It is set only if the record has some. */
  readonly cutoffMs: number | undefined;
  readonly reduce: Reduce | undefined;
  readonly timestampMs: number;
  readonly isLate: boolean;
  readonly protocol: Protocol;
  /** Uncompressed request. */
  data: Uint8Array;
  /** The record's snappy block, until a step changes `data`. */
  block: Uint8Array | undefined;
  samples: number;
  /** They take the place of `block` after a conversion to 1.0. */
  parts: readonly Body[];
  /** They stand for the histograms with custom buckets. It is set only if those have changed `data`. */
  histograms: readonly Body[] | undefined;
  /** Metadata that a 1.0 target gets in bodies of its own. */
  families: readonly Family[];
  readonly dropped: DropCounts;
}

/** Turns the records of one partition into request bodies for one target. */
export class Preparer {
  readonly #options: PreparerOptions;
  readonly #pending = new Map<string, Pending>();
  readonly #classic: ClassicSeries;
  #forgottenExemplars = 0;
  #hasNeededV2 = false;

  constructor(options: PreparerOptions) {
    this.#options = options;
    this.#classic = new ClassicSeries(() => options.now(undefined));
  }

  /** @throws {NoMemoryError} so that the record is reread instead of rejected */
  prepare(record: Pick<LogRecord, 'headers' | 'value' | 'timestampMs'>, to: ProtocolChoice): Prepared | Unsendable {
    if (!isBody(record.headers)) return { ok: true, bodies: [], dropped: {} };
    const decoded = decodeDedupedHeaders(record.headers);
    if (!decoded.ok) return { ok: false, reason: 'unreadable', detail: decoded.problem, samples: 0 };
    const { samples, tenant, span } = decoded.headers;
    const { value, timestampMs } = record;
    if (!isSent(this.#options.target.tenancy, tenant))
      return { ok: true, bodies: [], dropped: { 'other-tenant': samples } };
    if (value === null) return { ok: false, reason: 'unreadable', detail: 'the record has no value', samples };
    const sendable = toSnappy(value, this.#options.maxDecodedBytes);
    if (!sendable.ok) return unreadable(sendable, samples);
    const block = sendable.value;
    const protocol = decoded.headers.protocol === '1.0' ? 'v1' : 'v2';
    const isRaw = !(HEADER.relabeled in record.headers);
    const relabeling = isRaw ? this.#options.target.relabelingOf(tenant) : undefined;
    const reduce = isRaw ? this.#options.aggregated?.reducerOf(decoded.headers, timestampMs) : undefined;
    const receiver = record.headers[HEADER.targetTenant] ?? tenant;
    const isNew = isRaw && receiver !== tenant && this.#options.admission?.has(receiver) === false;
    const keptOut = isNew ? this.#admit(receiver, { body: block, protocol, samples }, relabeling) : undefined;
    if (keptOut !== undefined) return keptOut;
    const pending = this.#pendingOf(receiver);
    const cutoffMs = ageCutoffMs(
      span,
      this.#options.target.queue.sampleAgeLimitMs,
      this.#options.now(span?.maxTimestampMs),
    );
    if ((relabeling ?? cutoffMs ?? reduce) === undefined && this.#passesUnread(pending, protocol, to, samples))
      return { ok: true, bodies: [{ body: block, protocol, samples }], dropped: {} };
    const isLate = HEADER.outOfOrder in record.headers;
    const draft = {
      tenant,
      pending,
      relabeling,
      cutoffMs,
      reduce,
      timestampMs,
      isLate,
      protocol,
      block,
      samples,
    } as const;
    const inflated = inflate(block, this.#options.maxDecodedBytes, (data) =>
      this.#convert({ data, parts: [], histograms: undefined, families: [], dropped: {}, ...draft }, to),
    );
    const result = inflated.ok ? inflated.value : inflated;
    return result.ok ? result : unreadable(result, samples);
  }

  /** Gives up the exemplars that still wait for a sample. */
  close(): Prepared['dropped'] {
    for (const key of this.#pending.keys()) this.#forget(key);
    return { 'exemplar-without-sample': this.#takeForgotten() };
  }

  /** Returns what becomes of a part if it is not sent. One that the relabeling drops needs no valid tenant or place. */
  #admit(tenant: string, part: Body, relabeling: Relabeling | undefined): Prepared | Unsendable | undefined {
    const { admission, maxDecodedBytes } = this.#options;
    const { body, protocol, samples } = part;
    const left =
      relabeling && inflate(body, maxDecodedBytes, (data) => relabelerFor(relabeling).relabel(protocol, data));
    if (left?.ok === true && left.value.ok && left.value.body?.length === 0)
      return { ok: true, bodies: [], dropped: { relabeled: samples } };
    const obstacle = admission?.admit(tenant);
    return obstacle && { ok: false, samples, ...obstacle };
  }

  #forget(key: string): void {
    const exemplars = this.#pending.get(key)?.exemplars;
    exemplars?.advance(Infinity);
    this.#forgottenExemplars += exemplars?.trim() ?? 0;
    this.#pending.delete(key);
  }

  #takeForgotten(): number {
    const count = this.#forgottenExemplars;
    this.#forgottenExemplars = 0;
    return count;
  }

  #pendingOf(tenant: string): Pending {
    const { tenancy, metadata } = this.#options.target;
    const key = tenancy.isInRequest ? tenant : '';
    let pending = this.#pending.get(key);
    // A tenant that is still active gets its metadata once more than it is due.
    const [oldest] = pending === undefined && this.#pending.size >= MAX_PENDING ? this.#pending.keys() : [];
    if (oldest !== undefined) this.#forget(oldest);
    pending ??= { schedule: new MetadataSchedule(metadata.sendIntervalMs), exemplars: new WaitingExemplars() };
    this.#pending.set(key, pending);
    return pending;
  }

  #passesUnread({ exemplars }: Pending, from: Protocol, to: ProtocolChoice, samples: number): boolean {
    // Exemplars that were waiting when the target fell back to 1.0 still have to expire and be counted.
    if (!exemplars.isEmpty || this.#mustReadV1) return false;
    return from === 'v1' && to !== 'v2' && this.#toStrip(from, 'v1', samples) === undefined;
  }

  /** Whether a 1.0 record can have histograms that the target does not take as they are. */
  get #mustReadV1(): boolean {
    return this.#options.hasResults === true && !this.#options.target.takesSingleSamples;
  }

  /** Once a record has needed 2.0, the later ones keep to it, so that a series does not change its protocol all the time. */
  #neededFor({ protocol, data }: Draft): Protocol {
    if (protocol === 'v1' && this.#options.hasResults !== true) return 'v1';
    this.#hasNeededV2 ||= protocol === 'v1' ? holdsCustomBuckets(protocol, data) : losesInV1(data);
    return this.#hasNeededV2 ? 'v2' : 'v1';
  }

  #convert(draft: Draft, choice: ProtocolChoice): Prepared | Failure {
    const to = choice === 'as-needed' ? this.#neededFor(draft) : choice;
    draft.pending.exemplars.advance(draft.timestampMs);
    const failure =
      leaveOutAggregated(draft) ??
      relabel(draft) ??
      limitAge(draft) ??
      this.#strip(draft, to) ??
      (to === 'v1' ? this.#toV1(draft) : this.#toV2(draft));
    if (failure !== undefined) return failure;
    const { block, parts, histograms, samples, dropped, families } = draft;
    dropped['exemplar-without-sample'] = draft.pending.exemplars.trim() + this.#takeForgotten();
    const series = [...(block === undefined ? parts : [{ body: block, protocol: to, samples }]), ...(histograms ?? [])];
    const isReshaped = histograms !== undefined && { isReshaped: true };
    if (this.#options.target.unfit.has('metadata'))
      return {
        ok: true,
        bodies: series,
        dropped: { ...dropped, 'metadata-not-in-format': families.length },
        ...isReshaped,
      };
    return { ok: true, bodies: [...series, ...this.#metadataBodies(families)], dropped, ...isReshaped };
  }

  /**
   * As in Prometheus, 2.0 always carries histograms and metadata. A record without samples usually holds metadata,
   * which is taken out to be sent in bodies of the target's size.
   */
  #toStrip(from: Protocol, to: Protocol, samples: number): StripOptions | undefined {
    const { metadata, sendExemplars, sendNativeHistograms } = this.#options.target;
    const histograms = to === 'v1' && !sendNativeHistograms;
    const families = from === 'v1' && to === 'v1' && (!metadata.send || samples === 0);
    return !sendExemplars || histograms || families ? { exemplars: !sendExemplars, histograms, families } : undefined;
  }

  #strip(draft: Draft, to: Protocol): Failure | undefined {
    const options = this.#toStrip(draft.protocol, to, draft.samples);
    const stripped = options && strip(draft.protocol, draft.data, options);
    if (stripped?.ok !== true) return stripped;
    if (stripped.body !== draft.data) draft.block = undefined;
    draft.data = stripped.body;
    draft.samples -= stripped.histograms;
    const { metadata, unfit } = this.#options.target;
    if (metadata.send) draft.families = stripped.families;
    draft.dropped[unfit.has('exemplars') ? 'exemplars-not-in-format' : 'exemplars-disabled'] = stripped.exemplars;
    draft.dropped['native-histograms-disabled'] = stripped.histograms;
    return undefined;
  }

  /** Like {@link #toV2}, this leaves what is to be sent in `block`, or else in `parts`. */
  #toV1(draft: Draft): Failure | undefined {
    if (draft.protocol === 'v1') {
      const failure = this.#mustReadV1 ? this.#reshape(draft, true) : undefined;
      if (failure === undefined && draft.data.length > 0) draft.block ??= compress(draft.data);
      return failure;
    }
    const isDue = (family: string): boolean => draft.pending.schedule.claim(family, draft.timestampMs);
    const converted = toV1InParts(draft, this.#options.target.metadata.send ? isDue : undefined);
    if (!converted.ok) return converted;
    draft.block = undefined;
    draft.parts = converted.bodies;
    draft.families = converted.families;
    draft.dropped['start-timestamp-on-1.0'] = converted.droppedStartTimestamps;
    const failure = this.#reshape(draft, converted.droppedHistograms > 0 || !this.#classic.isEmpty);
    if (failure !== undefined || draft.histograms === undefined) return failure;
    // The first conversion has given the metadata, which the rest lacks for the histograms.
    const rest = toV1InParts(draft);
    if (!rest.ok) return rest;
    draft.parts = rest.bodies;
    return undefined;
  }

  /** Moves the histograms with custom buckets from `data` to `histograms`, in a form that the target takes. */
  #reshape(draft: Draft, mayHaveAny: boolean): Failure | undefined {
    const { target, origins } = this.#options;
    const { tenant } = draft;
    const failure = target.takesSingleSamples ? undefined : this.#leaveOutConverted(draft);
    if (failure !== undefined || !mayHaveAny) return failure;
    const rest = takeHistograms(draft.protocol, draft.data, (key) => this.#classic.has(tenant, key));
    if (!rest.ok) return rest;
    if (rest.taken.length === 0) return undefined;
    draft.data = rest.body;
    draft.block = undefined;
    draft.samples -= rest.taken.length;
    draft.histograms = target.takesSingleSamples
      ? asTheyAre(rest.taken)
      : this.#classic.convert(tenant, rest.taken, (series, timestampMs) => {
          const isWanted = origins.claim(tenant, series, timestampMs);
          if (!isWanted) countCopies(draft, 1);
          return isWanted;
        });
    return undefined;
  }

  /** Late samples fill a gap, so conversion has not given them even if it has given earlier and later ones. */
  #leaveOutConverted(draft: Draft): Failure | undefined {
    if (draft.isLate) return undefined;
    const rest = removeClassicSamples(draft.protocol, draft.data, (series, timestampMs, isStale) =>
      this.#options.origins.wasConverted(draft.tenant, series, timestampMs, isStale),
    );
    if (!rest.ok) return rest;
    if (rest.removed === 0) return undefined;
    draft.data = rest.body;
    draft.block = undefined;
    draft.samples -= rest.removed;
    draft.histograms = [];
    countCopies(draft, rest.removed);
    return undefined;
  }

  #toV2(draft: Draft): Failure | undefined {
    // A changed request is rebuilt, so that what was removed does not stay behind in its symbols.
    if (draft.protocol === 'v2' && draft.block !== undefined && draft.pending.exemplars.isEmpty) {
      const removed = removeBlanked(draft.data);
      if (!removed.ok) return removed;
      if (typeof removed.block !== 'string') draft.block = removed.block;
      if (removed.block !== 'unusual') return undefined;
    }
    const families = this.#options.families.of(draft.tenant);
    const converted = toV2(draft.protocol, draft.data, { families, exemplars: draft.pending.exemplars });
    if (!converted.ok) return converted;
    draft.block = converted.series > 0 ? converted.block : undefined;
    return undefined;
  }

  #metadataBodies(families: readonly Family[]): Body[] {
    const { maxSamplesPerSend: size } = this.#options.target.metadata;
    const bodies: Body[] = [];
    for (let from = 0; from < families.length; from += size)
      bodies.push({
        body: compress(encodeFamilies(families.slice(from, from + size))),
        protocol: 'v1',
        samples: 0,
        isMetadata: true,
      });
    return bodies;
  }
}

function countCopies({ dropped }: Draft, count: number): void {
  dropped['histogram-in-both-forms'] = (dropped['histogram-in-both-forms'] ?? 0) + count;
}

/** Metadata counts, because Prometheus ignores it in 1.0. */
function losesInV1(data: Uint8Array): boolean {
  const converted = toV1(data, () => true);
  if (!converted.ok) return true;
  return converted.droppedHistograms + converted.droppedStartTimestamps + converted.families.length > 0;
}

function leaveOutAggregated(draft: Draft): Failure | undefined {
  const reduced = draft.reduce?.(draft.protocol, draft.data);
  if (reduced?.ok !== true) return reduced;
  if (reduced.body === undefined) return undefined;
  draft.data = reduced.body;
  draft.block = undefined;
  draft.samples += reduced.markers - reduced.removedSamples;
  draft.dropped.aggregated = reduced.removedSamples;
  return undefined;
}

function relabel(draft: Draft): Failure | undefined {
  const relabeled = draft.relabeling && relabelerFor(draft.relabeling).relabel(draft.protocol, draft.data);
  if (relabeled?.ok !== true) return relabeled;
  if (relabeled.body === undefined) return undefined;
  draft.data = relabeled.body;
  draft.block = undefined;
  draft.samples -= relabeled.droppedSamples;
  draft.dropped.relabeled = relabeled.droppedSamples;
  return undefined;
}

function limitAge(draft: Draft): Failure | undefined {
  if (draft.cutoffMs === undefined) return undefined;
  const limited = withoutOldSamples(draft.protocol, draft.data, draft.cutoffMs);
  if (!limited.ok) return limited;
  draft.data = limited.body;
  draft.block = undefined;
  draft.samples -= limited.droppedSamples;
  draft.dropped['too-old'] = limited.droppedSamples;
  return undefined;
}

function unreadable({ problem }: Failure, samples: number): Unsendable {
  throwIfNoMemory(problem);
  return { ok: false, reason: 'unreadable', detail: problem.message, samples };
}
