import { type Fingerprint, LabelHasher, POD_LABEL, RESOURCE_LABEL, SITE_LABEL, toHex } from '@tandem/prometheus/series';

import type { Failure } from '../problem.ts';
import { spanEquals, textOf } from '../protobuf/cursor.ts';
import type { Protocol } from '../protocol.ts';
import { FLOAT, type LabelSpan } from '../wire/series-state.ts';
import { type SeriesLimits, type Walker, walkOver } from '../wire/walker.ts';
import { type DecodedSeries, decodeLabels, decodeSamples } from './decode.ts';
import { UpLabelCollector } from './up-labels.ts';

/** Names of the HA labels. The HA tracker's defaults are `cluster` and `__replica__`. */
export interface HaLabels {
  readonly clusterLabel: string;
  readonly replicaLabel: string;
}

/** A tenant's HA labels. */
export interface TenantLabels extends HaLabels {
  /** Further labels that name a replica, if there are any. Ingest folds them into the replica label. */
  readonly extraReplicaLabels?: readonly string[];
  /** The default HA labels, present only if the tenant overrides them. */
  readonly defaults?: HaLabels;
}

/**
 * Whether a tenant's pairs may also have the labels of the Prometheus Operator. They may not if its settings give those
 * labels another meaning.
 */
export function recognisesOperator({ clusterLabel, replicaLabel, extraReplicaLabels = [] }: TenantLabels): boolean {
  const isTaken = (name: string): boolean => name === POD_LABEL || name === RESOURCE_LABEL;
  return clusterLabel === SITE_LABEL && !isTaken(replicaLabel) && !extraReplicaLabels.some(isTaken);
}

export interface ScannedLabels extends HaLabels {
  /** The summary says whether the request may have a further label of this name. */
  readonly watchedLabel?: string | undefined;
}

/**
 * The cluster and replica of a request's first series, `undefined` if missing or empty. The kind is `uniform` if no
 * other series differs.
 */
export interface Identity {
  readonly kind: 'uniform' | 'mixed';
  readonly cluster: string | undefined;
  readonly replica: string | undefined;
}

export interface Summary {
  readonly series: number;
  /** Float samples. */
  readonly samples: number;
  /** Native histogram samples. */
  readonly histograms: number;
  readonly exemplars: number;
  /** 1.0: metadata records of the request; 2.0: series that carry metadata. */
  readonly metadata: number;
  /** Number of series that may be invalid and need {@link toCanonical}. It is 0 if no limits were given. */
  readonly suspectSeries: number;
  /** Oldest timestamp of samples and histograms, Unix ms; `undefined` when there are none. */
  readonly minTimestampMs: number | undefined;
  /** Newest timestamp of samples and histograms, Unix ms; `undefined` when there are none. */
  readonly maxTimestampMs: number | undefined;
  readonly identity: Identity;
  /** Hashes (16 hexadecimal digits) of the job and instance of each target with an `up` sample of 0; at most 64. */
  readonly downTargets: readonly string[];
  /** Number of `up` samples, and of `up` samples with value 0. */
  readonly upSamples: number;
  readonly downSamples: number;
  /** The labels of the `up` series that are no stale markers, if the replica label is the Operator's. */
  readonly upLabels?: string | undefined;
  /** The `up` series that a {@link TargetSampler} has asked for, if there are any. */
  readonly sampledTargets?: readonly SampledTarget[];
  /** It is set if a series has the `watchedLabel`. In 2.0, any symbol with that text counts. */
  readonly hasWatchedLabel?: boolean;
}

export interface SampledTarget extends Pick<DecodedSeries, 'labels' | 'samples'> {
  /** An unsigned 32-bit hash of `job` and `instance`, which is the same for every sender. */
  readonly hash: number;
}

/** Returns the highest hash that is wanted, given the HA labels of a request's first `up` series. */
export type TargetSampler = (sender: Omit<Identity, 'kind'>) => number;

export type ScanResult = { readonly ok: true; readonly summary: Summary } | Failure;

/** The list of down targets is capped because it is stored in a record header. */
const MAX_DOWN_TARGETS = 64;
const MAX_SAMPLED_TARGETS = 256;
/** Only this many bytes of `job` and `instance` are hashed, because many 2.0 series can share one huge symbol. */
const MAX_HASHED_BYTES = 4096;
const JOB = Buffer.from('job');
const INSTANCE = Buffer.from('instance');
/** Series of 2.0 can share huge symbols, so the size of a request does not bound that of its labels. */
const MAX_SAMPLED_BYTES = 2048;

/**
 * Summarises an uncompressed request in one pass, without allocating per series or sample. It validates framing,
 * symbol references, UTF-8 in labels and the timestamp range. Labels may be in any order.
 *
 * @param seriesLimits enables counting suspect series, which need {@link toCanonical}
 */
export function scan(
  protocol: Protocol,
  data: Uint8Array,
  { clusterLabel, replicaLabel, watchedLabel }: ScannedLabels,
  seriesLimits?: SeriesLimits,
  sampler?: TargetSampler,
): ScanResult {
  const options = { clusterLabel, replicaLabel, watchedLabel, checkUtf8: true, seriesLimits };
  return walkOver(protocol, data, options, (walker) => {
    const targets = new Targets(walker, sampler, replicaLabel === POD_LABEL);
    walker.walk.beginSum();
    // The walk pauses at every `up` series.
    while (walker.walk.sum() !== 0) targets.add();
    return { ok: true, summary: summaryOf(walker, targets) };
  });
}

/** Collects the health of scrape targets from `up` series. */
class Targets {
  readonly #walker: Walker;
  #hasher: LabelHasher | undefined;
  readonly #sampler: TargetSampler | undefined;
  #highestHash: number | undefined;
  readonly sampled: SampledTarget[] = [];
  readonly down = new Set<string>();
  upSamples = 0;
  downSamples = 0;
  labels: UpLabelCollector | undefined;
  readonly #wantsLabels: boolean;

  constructor(walker: Walker, sampler: TargetSampler | undefined, wantsLabels: boolean) {
    this.#wantsLabels = wantsLabels;
    this.#walker = walker;
    this.#sampler = sampler;
  }

  /** Adds the walker's current series, which must be `up`. */
  add(): void {
    const { items } = this.#walker.series;
    const { view } = this.#walker.cursor;
    let zeros = 0;
    let isLive = false;
    for (let i = 0; i < items.length; i++) {
      if (items.kind(i) !== FLOAT) continue;
      this.upSamples++;
      const at = items.valueAt(i);
      const value = at < 0 ? 0 : view.getFloat64(at, true);
      if (value === 0) zeros++;
      isLive ||= !Number.isNaN(value);
    }
    if (isLive && this.#wantsLabels) (this.labels ??= new UpLabelCollector(this.#walker)).add();
    this.downSamples += zeros;
    if (zeros > 0 && this.down.size < MAX_DOWN_TARGETS) this.down.add(toHex(this.#hashTarget()));
    if (this.#sampler !== undefined && this.sampled.length < MAX_SAMPLED_TARGETS) this.#sample(this.#sampler);
  }

  #sample(sampler: TargetSampler): void {
    const walker = this.#walker;
    const { series, cursor } = walker;
    this.#highestHash ??= sampler({
      cluster: valueOf(cursor.data, series.clusterFrom, series.clusterTo),
      replica: valueOf(cursor.data, series.replicaFrom, series.replicaTo),
    });
    const hash = this.#hashTarget().low >>> 0;
    if (hash > this.#highestHash || labelBytes(walker) > MAX_SAMPLED_BYTES) return;
    this.sampled.push({ hash, labels: decodeLabels(walker), samples: decodeSamples(walker) });
  }

  /** Hashes `job` and `instance` like a label's name and value, so targets that lack either remain distinct. */
  #hashTarget(): Fingerprint {
    const walker = this.#walker;
    const { data, view } = walker.cursor;
    const span: LabelSpan = { nameFrom: 0, nameTo: 0, valueFrom: 0, valueTo: 0 };
    const job = { from: 0, to: 0 };
    const instance = { from: 0, to: 0 };
    for (let index = 0; index < walker.labelCount(); index++) {
      walker.readLabel(index, span);
      const isJob = spanEquals(data, span.nameFrom, span.nameTo, JOB);
      if (!isJob && !spanEquals(data, span.nameFrom, span.nameTo, INSTANCE)) continue;
      const value = isJob ? job : instance;
      value.from = span.valueFrom;
      value.to = Math.min(span.valueTo, span.valueFrom + MAX_HASHED_BYTES);
    }
    this.#hasher ??= new LabelHasher(view);
    this.#hasher.hash(job.from, job.to, instance.from, instance.to);
    return this.#hasher;
  }
}

function labelBytes(walker: Walker): number {
  const span: LabelSpan = { nameFrom: 0, nameTo: 0, valueFrom: 0, valueTo: 0 };
  let bytes = 0;
  for (let index = 0; index < walker.labelCount(); index++) {
    walker.readLabel(index, span);
    bytes += span.nameTo - span.nameFrom + span.valueTo - span.valueFrom;
  }
  return bytes;
}

function summaryOf(walker: Walker, { down, upSamples, downSamples, sampled, labels }: Targets): Summary {
  const samples = walker.field('samples');
  const histograms = walker.field('histograms');
  const timed = samples + histograms > 0;
  const summary = {
    series: walker.field('series'),
    samples,
    histograms,
    exemplars: walker.field('exemplars'),
    metadata: walker.field('metadata'),
    suspectSeries: walker.field('suspectSeries'),
    minTimestampMs: timed ? walker.oldestMs : undefined,
    maxTimestampMs: timed ? walker.newestMs : undefined,
    identity: identityOf(walker),
    downTargets: [...down],
    upSamples,
    downSamples,
  };
  if (walker.field('hasWatchedLabel') !== 0) Object.assign(summary, { hasWatchedLabel: true });
  if (labels !== undefined) Object.assign(summary, { upLabels: labels.toString() });
  return sampled.length === 0 ? summary : Object.assign(summary, { sampledTargets: sampled });
}

function identityOf(walker: Walker): Identity {
  const { data } = walker.cursor;
  return {
    kind: walker.field('mixed') === 0 ? 'uniform' : 'mixed',
    cluster: valueOf(data, walker.field('clusterFrom'), walker.field('clusterTo')),
    replica: valueOf(data, walker.field('replicaFrom'), walker.field('replicaTo')),
  };
}

/** An empty label value counts as a missing label. */
function valueOf(data: Uint8Array, from: number, to: number): string | undefined {
  return from === to ? undefined : textOf(data, from, to);
}
