import type { LogRecord, RecordBatch } from '@tandem/log';
import { decodeDedupedHeaders, isBody } from '@tandem/records';

/** A number of samples, and the timestamps of the oldest and the newest. */
export interface SampleCount {
  readonly samples: number;
  readonly oldestMs: number;
  readonly newestMs: number;
  readonly isExact: boolean;
}

export const NO_SAMPLES: SampleCount = { samples: 0, oldestMs: Infinity, newestMs: -Infinity, isExact: true };

export function sum(a: SampleCount, b: SampleCount): SampleCount {
  return {
    samples: a.samples + b.samples,
    oldestMs: Math.min(a.oldestMs, b.oldestMs),
    newestMs: Math.max(a.newestMs, b.newestMs),
    isExact: a.isExact && b.isExact,
  };
}

/** The offsets from `from` up to `to`. */
interface Stretch {
  readonly from: number;
  readonly to: number;
  /** Its samples are in the records from this offset on. Watermarks and transaction markers come before it. */
  readonly samplesFrom: number;
  /** How many of the offsets were seen. Retention can have removed the others first. */
  readonly seen: number;
  readonly count: SampleCount;
}

const MAX_STRETCHES = 4096;

/**
 * Remembers how many samples the records of one partition had, so that they can be counted when the records are gone.
 * Each record has an entry of its own until there are too many. Then neighbours share one.
 */
export class BacklogCensus {
  readonly #isWanted: (tenant: string) => boolean;
  readonly #shareOf: ((record: LogRecord) => number) | undefined;
  #stretches: Stretch[] = [];
  #maxWidth = 1;

  /** @param shareOf returns how many of a record's samples count, if not all do */
  constructor(isWanted: (tenant: string) => boolean, shareOf?: (record: LogRecord) => number) {
    this.#shareOf = shareOf;
    this.#isWanted = isWanted;
  }

  /** The offset after the last one that was seen. */
  get end(): number {
    return this.#stretches.at(-1)?.to ?? 0;
  }

  /** Adds a batch that was read from an offset at or after {@link end}. */
  add(readFrom: number, { records, nextOffset, lostFrom }: RecordBatch): void {
    let from = lostFrom === undefined ? readFrom : (records[0]?.offset ?? nextOffset);
    for (const record of records) {
      const { offset, headers } = record;
      const decoded = isBody(headers) ? decodeDedupedHeaders(headers) : undefined;
      if (decoded?.ok !== true) continue;
      const { span, tenant } = decoded.headers;
      if (span === undefined || !this.#isWanted(tenant)) continue;
      const samples = this.#shareOf?.(record) ?? decoded.headers.samples;
      if (samples === 0) continue;
      const count = { samples, oldestMs: span.minTimestampMs, newestMs: span.maxTimestampMs, isExact: true };
      this.#append({ from, to: offset + 1, samplesFrom: offset, seen: offset + 1 - from, count });
      from = offset + 1;
    }
    if (nextOffset > from)
      this.#append({ from, to: nextOffset, samplesFrom: nextOffset - 1, seen: nextOffset - from, count: NO_SAMPLES });
    while (this.#stretches.length > MAX_STRETCHES) {
      this.#maxWidth *= 2;
      for (const stretch of this.#stretches.splice(0)) this.#append(stretch);
    }
  }

  forgetBefore(offset: number): void {
    this.#stretches = this.#stretches.filter(({ to }) => to > offset);
    if (this.#stretches.length === 0) this.#maxWidth = 1;
  }

  /**
   * Counts the samples from the offset `from` up to `to`. Offsets that were not seen are taken to be like those that
   * were. Returns `undefined` if that is needed and no samples were seen.
   */
  count(from: number, to: number): SampleCount | undefined {
    const share = (start: number, end: number): number =>
      Math.max(0, Math.min(to, end) - Math.max(from, start)) / (end - start);
    let count = NO_SAMPLES;
    let unseen = to - from;
    for (const stretch of this.#stretches) {
      unseen -= stretch.seen * share(stretch.from, stretch.to);
      const part = share(stretch.samplesFrom, stretch.to);
      const { samples } = stretch.count;
      if (part * samples > 0) count = sum(count, { ...stretch.count, samples: part * samples, isExact: part === 1 });
    }
    if (unseen >= 0.5) {
      const estimate = this.#estimate(from, to, unseen);
      if (estimate === undefined) return undefined;
      count = sum(count, estimate);
    }
    return { ...count, samples: Math.round(count.samples) };
  }

  #estimate(from: number, to: number, offsets: number): SampleCount | undefined {
    const all = this.#stretches.map(({ count }) => count).reduce(sum, NO_SAMPLES);
    const [first] = this.#stretches;
    if (first === undefined || all.samples === 0) return undefined;
    const seen = this.#stretches.reduce((total, stretch) => total + stretch.seen, 0);
    const msPerOffset = (all.newestMs - all.oldestMs) / Math.max(1, this.end - 1 - first.from);
    const timeAt = (offset: number): number => Math.round(all.oldestMs + (offset - first.from) * msPerOffset);
    return {
      samples: (offsets * all.samples) / seen,
      oldestMs: timeAt(from),
      newestMs: timeAt(to - 1),
      isExact: false,
    };
  }

  #append(next: Stretch): void {
    const last = this.#stretches.at(-1);
    if (last === undefined || next.to - last.samplesFrom > this.#maxWidth) this.#stretches.push(next);
    else
      this.#stretches.splice(-1, 1, {
        ...last,
        to: next.to,
        seen: last.seen + next.seen,
        count: sum(last.count, next.count),
      });
  }
}
