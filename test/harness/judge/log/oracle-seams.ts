import type { Sample } from '../../data/samples.ts';
import type { TracedSample } from '../../data/traced-samples.ts';

/** The default of `dedup.seam_window`. */
const SEAM_WINDOW_MS = 120_000;
const SEND_SKEW_MS = 10_000;
const MAX_INTERVAL_MS = 60_000;
/** A series has ended once the successor is two intervals and this much past its last sample. */
const END_TIMEOUT_MS = 30_000;
/** A counter that seems to fall is held back at least this often and this long. */
const HOLD = { samples: 2, ms: 30_000 };
/** Two steps count as equal if they differ by at most this share. */
const JITTER = 0.02;

export interface Succession {
  readonly epoch: number;
  /** The log time of the previous replica's last record. */
  readonly seenMs: number;
  /** The log time of the election. */
  readonly nowMs: number;
}

/** A series that earlier epochs forwarded within the seam window. */
interface KnownSeries {
  readonly last: Sample;
  readonly epoch: number;
  /** The distances between consecutive samples of one epoch. */
  readonly stepsMs: number[];
  /** The successor's newest sample. */
  own?: Sample;
  held: number;
}

/**
 * Models "Seams" in services/dedup/SPEC.md without using dedup's code. It covers the synthetic load, in which every
 * series is a counter that never resets and NaN is a stale marker.
 */
export class OracleSeam {
  readonly sinceMs: number;
  readonly epoch: number;
  readonly #untilMs: number;
  readonly #known = new Map<string, KnownSeries>();
  /** The timestamp from which the successor continues each series. */
  readonly #takenAtMs = new Map<string, number>();
  /** The timestamps of the seam's own stale markers that no sample has followed yet. */
  readonly #endedAtMs = new Map<string, number>();
  #previousHighMs = -Infinity;
  #successorHighMs = -Infinity;
  #longestStepMs = 0;

  /** `forwarded` holds the cluster's records so far, with each series in ascending order. */
  constructor(
    { epoch, seenMs, nowMs }: Succession,
    forwarded: readonly { readonly epoch: number | undefined; readonly samples: readonly TracedSample[] }[],
  ) {
    this.epoch = epoch;
    this.sinceMs = seenMs - SEAM_WINDOW_MS;
    this.#untilMs = nowMs + SEAM_WINDOW_MS;
    for (const record of forwarded) {
      for (const sample of record.samples) {
        if (sample.timestampMs >= this.sinceMs) this.#learn(sample, record.epoch ?? 0);
      }
    }
  }

  isOpen(nowMs: number): boolean {
    return nowMs < this.#untilMs;
  }

  /** Decides whether a sample of the successor may be forwarded. Samples must come in log order. */
  admits(sample: TracedSample): boolean {
    const { series, timestampMs } = sample;
    this.#successorHighMs = Math.max(this.#successorHighMs, timestampMs);
    const takenAtMs = this.#takenAtMs.get(series);
    if (takenAtMs !== undefined) {
      if (timestampMs < takenAtMs) return false;
      if (isStale(sample)) return !this.#endedAtMs.has(series);
      if (timestampMs > (this.#endedAtMs.get(series) ?? Infinity)) this.#endedAtMs.delete(series);
      return true;
    }
    const known = this.#known.get(series);
    const newSeriesFromMs = this.#previousHighMs - SEND_SKEW_MS - this.#longestStepMs;
    const isTaken = known ? continues(known, sample) : !isStale(sample) && timestampMs > newSeriesFromMs;
    if (isTaken) this.#takenAtMs.set(series, timestampMs);
    return isTaken;
  }

  /** Ends the series that the successor does not have, and returns the timestamps of their stale markers. */
  takeOrphans(): ReadonlyMap<string, number> {
    const orphans = new Map<string, number>();
    for (const [series, { last, stepsMs, own, held }] of this.#known) {
      if (this.#takenAtMs.has(series) || isStale(last) || held > 0) continue;
      const intervalMs = intervalOf(stepsMs) ?? (this.#longestStepMs || MAX_INTERVAL_MS);
      if (this.#successorHighMs < last.timestampMs + 2 * intervalMs + END_TIMEOUT_MS) continue;
      orphans.set(series, last.timestampMs + intervalMs);
      this.#endedAtMs.set(series, last.timestampMs + intervalMs);
      this.#takenAtMs.set(series, own?.timestampMs ?? -Infinity);
    }
    return orphans;
  }

  #learn(sample: TracedSample, epoch: number): void {
    const before = this.#known.get(sample.series);
    const stepsMs = before?.stepsMs ?? [];
    if (before?.epoch === epoch && !isStale(before.last)) {
      const stepMs = Math.min(sample.timestampMs - before.last.timestampMs, MAX_INTERVAL_MS);
      stepsMs.push(stepMs);
      this.#longestStepMs = Math.max(this.#longestStepMs, stepMs);
    }
    this.#known.set(sample.series, { last: sample, epoch, stepsMs, held: 0 });
    this.#previousHighMs = Math.max(this.#previousHighMs, sample.timestampMs);
  }
}

/** Decides whether the successor takes over a known series with this sample. */
function continues(known: KnownSeries, sample: Sample): boolean {
  const { last, own } = known;
  if (own && sample.timestampMs <= own.timestampMs) return false;
  known.own = sample;
  const gapMs = sample.timestampMs - last.timestampMs;
  if (gapMs <= 0) return false;
  if (isStale(last)) return !isStale(sample);
  const ownStepMs = own ? Math.min(sample.timestampMs - own.timestampMs, MAX_INTERVAL_MS) : 0;
  if (gapMs < (intervalOf(known.stepsMs) ?? ownStepMs) / 2) return false;
  const seemsToFall = sample.value < last.value && !(own && sample.value < own.value);
  if (!seemsToFall) return true;
  known.held++;
  return known.held > HOLD.samples && gapMs >= HOLD.ms;
}

/** Returns the shortest step that occurs twice in a row, or else the shortest. */
function intervalOf(stepsMs: readonly number[]): number | undefined {
  const steady = stepsMs.filter((stepMs, i) => Math.abs(stepMs - (stepsMs[i - 1] ?? 0)) <= JITTER * stepMs);
  return stepsMs.length === 0 ? undefined : (steady.length > 0 ? steady : stepsMs).reduce((a, b) => Math.min(a, b));
}

function isStale({ value }: Sample): boolean {
  return Number.isNaN(value);
}
