import { neverBack, withTimeout } from '@tandem/runtime/time';

import type { Claim, RecordReader } from '../log.ts';
import { firstRecordFrom } from '../read.ts';

export interface Lag {
  /** Offsets between the consumer's position and the end of the partition. */
  readonly records: number;
  /** The age of the record at the consumer's position, or 0 without a backlog. */
  readonly seconds: number;
}

interface Progress {
  /** The first offset that has not been consumed. */
  readonly next: number;
  readonly end: number;
  /** The append time of the last consumed record, if there was one. */
  readonly timestampMs: number | undefined;
}

/** After this long without progress, only the log can tell whether a consumer is idle or stuck. */
const STALLED_MS = 5000;
/** A partition that was found idle is left alone for this long. */
const IDLE_MS = 15_000;
/** A scrape must succeed while the log is down, so it waits no longer than this. */
const PROBE_WAIT_MS = 250;

/** Measures the lag of a claimed partition, which keeps growing while its consumer is stuck. */
export class LagTracker {
  readonly #reader: Pick<RecordReader, 'read' | 'bounds'>;
  readonly #claim: Claim;
  readonly #now: () => number;
  readonly #steadyNow: () => number;
  #progress: Progress;
  #probeFromMs: number;
  #isProbing = false;

  /** @param now the wall clock, Unix ms */
  constructor(reader: Pick<RecordReader, 'read' | 'bounds'>, claim: Claim, now: () => number) {
    this.#reader = reader;
    this.#claim = claim;
    this.#now = now;
    this.#steadyNow = neverBack(now);
    this.#progress = { next: claim.position, end: claim.position, timestampMs: undefined };
    this.#probeFromMs = this.#steadyNow() + STALLED_MS;
  }

  advance({ next, end, timestampMs = this.#progress.timestampMs }: Progress): void {
    if (next <= this.#progress.next) return;
    this.#progress = { next, end, timestampMs };
    this.#probeFromMs = this.#steadyNow() + STALLED_MS;
  }

  /** Never rejects. If the log does not answer, the last known backlog keeps ageing. */
  async measure(): Promise<Lag> {
    if (!this.#isProbing && this.#steadyNow() >= this.#probeFromMs) {
      await withTimeout(this.#probe(), PROBE_WAIT_MS, () => undefined);
    }
    const nowMs = this.#now();
    const { next, end, timestampMs = nowMs } = this.#progress;
    if (next >= end) return { records: 0, seconds: 0 };
    return { records: end - next, seconds: Math.max(0, nowMs - timestampMs) / 1000 };
  }

  async #probe(): Promise<void> {
    const { topic, partition, signal } = this.#claim;
    const { next } = this.#progress;
    this.#isProbing = true;
    try {
      const { end } = await this.#reader.bounds(topic, partition);
      if (this.#progress.next !== next) return;
      if (end <= next) {
        this.#probeFromMs = this.#steadyNow() + IDLE_MS;
        return;
      }
      // The backlog starts to age now, in case this read hangs like the consumer's.
      const knownMs = next < this.#progress.end ? this.#progress.timestampMs : undefined;
      this.#progress = { next, end, timestampMs: knownMs ?? this.#now() };
      const first = await firstRecordFrom(this.#reader, { topic, partition, signal }, { from: next, until: end });
      if (this.#progress.next !== next) return;
      // The remaining offsets may hold nothing but transaction markers.
      this.#progress = { next: first === undefined ? end : next, end, timestampMs: first?.timestampMs };
    } catch {
      // The consumer itself reports an unavailable log.
    } finally {
      this.#isProbing = false;
    }
  }
}
