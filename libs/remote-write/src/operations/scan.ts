import { toHex } from '@tandem/prometheus/series';

import type { Failure } from '../problem.ts';
import { textOf } from '../protobuf/cursor.ts';
import type { Protocol } from '../protocol.ts';
import { TargetHasher } from '../wire/current-item.ts';
import { FLOAT } from '../wire/series-state.ts';
import { type SeriesLimits, type Walker, walkOver } from '../wire/walker.ts';

/** Names of the HA labels. The HA tracker's defaults are `cluster` and `__replica__`. */
export interface HaLabels {
  readonly clusterLabel: string;
  readonly replicaLabel: string;
}

/** A tenant's HA labels. */
export interface TenantLabels extends HaLabels {
  /** The default HA labels, present only if the tenant overrides them. */
  readonly defaults?: HaLabels;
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
}

export type ScanResult = { readonly ok: true; readonly summary: Summary } | Failure;

/** The list of down targets is capped because it is stored in a record header. */
const MAX_DOWN_TARGETS = 64;

/**
 * Summarises an uncompressed request in one pass, without allocating per series or sample. It validates framing,
 * symbol references, UTF-8 in labels and the timestamp range. Labels may be in any order.
 *
 * @param seriesLimits enables counting suspect series, which need {@link toCanonical}
 */
export function scan(
  protocol: Protocol,
  data: Uint8Array,
  { clusterLabel, replicaLabel }: HaLabels,
  seriesLimits?: SeriesLimits,
): ScanResult {
  return walkOver(protocol, data, { clusterLabel, replicaLabel, checkUtf8: true, seriesLimits }, (walker) => {
    const targets = new Targets(walker);
    walker.walk.beginSum();
    // The walk pauses at every `up` series.
    while (walker.walk.sum() !== 0) targets.add();
    return { ok: true, summary: summaryOf(walker, targets) };
  });
}

/** Collects the health of scrape targets from `up` series. */
class Targets {
  readonly #walker: Walker;
  readonly #target: TargetHasher;
  readonly down = new Set<string>();
  upSamples = 0;
  downSamples = 0;

  constructor(walker: Walker) {
    this.#walker = walker;
    this.#target = new TargetHasher(walker);
  }

  /** Adds the walker's current series, which must be `up`. */
  add(): void {
    const { items } = this.#walker.series;
    const { view } = this.#walker.cursor;
    let zeros = 0;
    for (let i = 0; i < items.length; i++) {
      if (items.kind(i) !== FLOAT) continue;
      this.upSamples++;
      const at = items.valueAt(i);
      if (at < 0 || view.getFloat64(at, true) === 0) zeros++;
    }
    this.downSamples += zeros;
    if (zeros > 0 && this.down.size < MAX_DOWN_TARGETS) this.down.add(toHex(this.#target.hash()));
  }
}

function summaryOf(walker: Walker, { down, upSamples, downSamples }: Targets): Summary {
  const samples = walker.field('samples');
  const histograms = walker.field('histograms');
  const timed = samples + histograms > 0;
  return {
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
