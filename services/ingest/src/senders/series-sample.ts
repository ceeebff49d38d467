import type { SampledTarget } from '@tandem/remote-write';

import type { SampledSender, SampledSeries } from './sampled-sender.ts';

export const HIGHEST_HASH = 0xffffffff;

/** Two senders show in the distances between five timestamps. */
const MAX_TIMES = 5;
/** Copies of one series, or series of one target. */
const MAX_PER_HASH = 4;
const MAX_STARTS = 3;
const MAX_ORDINARY_LABELS = 32;
/** A series is forgotten after two of the longest usual scrape intervals and some delay. */
const FORGET_AFTER_MS = 150_000;
/** The labels of the series in one report take about this much. */
const MAX_REPORTED_LENGTH = 12_000;

interface Entry extends SampledSeries {
  timesMs: number[];
  starts: number[];
  heardAtMs: number;
}

type Labels = SampledSeries['labels'];

/**
 * Keeps the series with the lowest hashes. Every instance therefore chooses the same ones from two senders of the same
 * series, without knowing of each other.
 */
export class SeriesSample {
  readonly #size: number;
  /** By hash, and then by the labels other than the metric name. */
  readonly #entries = new Map<number, Map<string, Entry>>();
  readonly #ordinaryLabels = new Set<string>();
  #reach = HIGHEST_HASH;

  /** @param size the number of hashes */
  constructor(size: number) {
    this.#size = size;
  }

  /** Series with a higher hash are not wanted. */
  get reach(): number {
    return this.#reach;
  }

  get isEmpty(): boolean {
    return this.#entries.size === 0;
  }

  /**
   * Takes series that arrived in one request. A timestamp that a retry repeats is no sign of a second sender. Not every
   * retry says that it is one, but only a backlog that is sent again repeats several scrapes at once.
   */
  add(series: readonly SampledTarget[], nowMs: number, isRetry: boolean): void {
    let first: Labels | undefined;
    const arrived = new Map<Entry, number[]>();
    for (const { hash, labels: list, samples } of series) {
      const timesMs = samples.filter(({ stale }) => !stale).map(({ timestampMs }) => timestampMs);
      if (hash > this.#reach || timesMs.length === 0) continue;
      const labels = Object.fromEntries(list.map(({ name, value }) => [name, value]));
      this.#noteDifferences((first ??= labels), labels);
      const entry = this.#entryOf(hash, labels);
      if (entry !== undefined) arrived.set(entry, [...(arrived.get(entry) ?? []), ...timesMs]);
    }
    for (const [entry, timesMs] of arrived) {
      const unknown = timesMs.filter((timeMs) => !entry.timesMs.includes(timeMs));
      const fresh = isRetry || timesMs.length - unknown.length > 1 ? unknown : timesMs;
      entry.timesMs = [...entry.timesMs, ...fresh].sort((a, b) => a - b).slice(-MAX_TIMES);
      entry.heardAtMs = nowMs;
    }
  }

  /** Notes the start time of a target, given the labels of any of its series. */
  started(labels: Labels, seconds: number): void {
    const key = keyOf(labels);
    for (const copies of this.#entries.values()) {
      const entry = copies.get(key);
      if (entry?.starts.includes(seconds) === false) entry.starts = [...entry.starts, seconds].slice(-MAX_STARTS);
    }
  }

  expire(nowMs: number): void {
    for (const [hash, copies] of this.#entries) {
      for (const [key, { heardAtMs }] of copies) if (Math.abs(nowMs - heardAtMs) > FORGET_AFTER_MS) copies.delete(key);
      if (copies.size === 0) this.#entries.delete(hash);
    }
    if (this.#entries.size < this.#size) this.#reach = HIGHEST_HASH;
  }

  report(): Pick<SampledSender, 'reach' | 'ordinaryLabels' | 'series'> {
    const ordinaryLabels = [...this.#ordinaryLabels];
    const series: SampledSeries[] = [];
    let length = 0;
    for (const [hash, copies] of [...this.#entries].sort(([a], [b]) => a - b)) {
      length += [...copies.keys()].join('').length;
      if (length > MAX_REPORTED_LENGTH) return { reach: hash - 1, ordinaryLabels, series };
      for (const { labels, timesMs, starts } of copies.values()) series.push({ hash, labels, timesMs, starts });
    }
    return { reach: this.#reach, ordinaryLabels, series };
  }

  #entryOf(hash: number, labels: Labels): Entry | undefined {
    const copies = this.#entries.get(hash) ?? this.#admit(hash);
    const key = keyOf(labels);
    if (!copies.has(key) && copies.size < MAX_PER_HASH) {
      copies.set(key, { hash, labels, timesMs: [], starts: [], heardAtMs: 0 });
    }
    return copies.get(key);
  }

  #admit(hash: number): Map<string, Entry> {
    const copies = new Map<string, Entry>();
    this.#entries.set(hash, copies);
    if (this.#entries.size > this.#size) this.#entries.delete(Math.max(...this.#entries.keys()));
    if (this.#entries.size === this.#size) this.#reach = Math.max(...this.#entries.keys());
    return copies;
  }

  #noteDifferences(one: Labels, other: Labels): void {
    for (const name of Object.keys({ ...one, ...other })) {
      if (one[name] !== other[name] && this.#ordinaryLabels.size < MAX_ORDINARY_LABELS) this.#ordinaryLabels.add(name);
    }
  }
}

function keyOf({ __name__: _metric, ...labels }: Labels): string {
  return JSON.stringify(labels);
}
