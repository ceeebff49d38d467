import type { SampleSpan } from '@tandem/records';

import type { WatermarkSettings } from '../settings/output-settings.ts';

/** A key has series that wait for a standby. None of their pending samples is at or before `lastMs`, Unix ms. */
export interface WatermarkHold {
  readonly key: string;
  readonly lastMs: number;
}

/** The oldest sample and the oldest stale marker that a key holds back, Unix ms, or `Infinity`. */
export interface Held {
  readonly sampleMs: number;
  readonly markerMs: number;
}

export const NOTHING_HELD: Held = { sampleMs: Infinity, markerMs: Infinity };

/** The minimum log time between two watermarks. */
const INTERVAL_MS = 1000;
/** A gap between two records counts at most this much toward each key's timeout. */
const LONGEST_PAUSE_MS = 10_000;
/** A lagging key holds the watermark back by at most this much behind the senders' clock. */
const MAX_LAG_MS = 600_000;
/** A longer gap between two records may be an outage of Tandem, in which the senders' clock stands still. */
const OUTAGE_MS = 70_000;
/** After an outage the senders' clock runs this much faster, so a backlog that never shrinks is given up. */
const CATCH_UP = 1.25;
/** The queues of one sender resume within this time of each other. */
const QUEUES_APART_MS = 30_000;

/** The progress of a key that the watermark waits for. Times named `At` are active time. */
interface Frontier {
  /** Its newest sample, capped at the log time of emission, or `-Infinity` if unknown. */
  newestMs: number;
  passedAtMs: number;
  /** When it was last behind as a whole, or far behind with one queue. Its queues are told apart for a while after. */
  behindAtMs: number;
  /** Where its recent records of a backlog began, ascending in both times. The first is its slowest queue. */
  readonly backlog: { readonly atMs: number; readonly fromMs: number }[];
}

/**
 * Tracks the time up to which a partition has emitted all in-order samples (SPEC.md, "Watermarks"). The value depends
 * on takeovers as well as on the log, but its guarantee holds regardless.
 */
export class Watermark {
  readonly #held = new Map<string, Held>();
  readonly #settings: WatermarkSettings;
  readonly #frontiers = new Map<string, Frontier>();
  #currentMs: number;
  #nowMs = -Infinity;
  /** The elapsed log time, with gaps capped at `LONGEST_PAUSE_MS`. */
  #activeMs = 0;
  /** The time up to which senders have had the chance to deliver. It trails log time after an outage. */
  #sendersMs = -Infinity;
  #checkedAtMs = -Infinity;

  /** @param currentMs the last watermark written, Unix ms, or `-Infinity` */
  constructor(settings: WatermarkSettings, currentMs: number) {
    this.#settings = settings;
    this.#currentMs = currentMs;
  }

  /** The latest watermark, Unix ms, or `-Infinity`. */
  get currentMs(): number {
    return this.#currentMs;
  }

  /** The number of keys that the watermark waits for. */
  get size(): number {
    return this.#frontiers.size;
  }

  /**
   * Returns what a key holds back although the pace of its series does not announce it. A consumer that runs ahead
   * of the watermark cannot tell that such a sample is missing.
   */
  heldBy(key: string): Held {
    return this.#held.get(key) ?? NOTHING_HELD;
  }

  setHeld(key: string, held: Held): void {
    if (Math.min(held.sampleMs, held.markerMs) === Infinity) this.#held.delete(key);
    else this.#held.set(key, held);
  }

  noteHeld(key: string, sampleMs: number, markerMs = Infinity): void {
    const known = this.heldBy(key);
    this.setHeld(key, { sampleMs: Math.min(sampleMs, known.sampleMs), markerMs: Math.min(markerMs, known.markerMs) });
  }

  /** Starts waiting for a key whose progress is unknown. */
  expect(key: string): void {
    if (!this.#frontiers.has(key)) this.#open(key);
  }

  /** Notes some in-order samples that were emitted at log time `nowMs`. */
  passed(key: string, { minTimestampMs, maxTimestampMs }: SampleSpan, nowMs: number): void {
    const frontier = this.#frontiers.get(key) ?? this.#open(key);
    const dueMs = nowMs - this.#settings.delayMs;
    // A series whose timestamps are always too old says nothing about its queue. The first watermark tells them apart.
    const fromMs = minTimestampMs > this.#currentMs && this.#currentMs !== -Infinity ? minTimestampMs : maxTimestampMs;
    if (fromMs > this.#currentMs && fromMs < dueMs) {
      if (frontier.newestMs < dueMs || fromMs < nowMs - MAX_LAG_MS) frontier.behindAtMs = this.#activeMs;
      if (this.#activeMs - frontier.behindAtMs < MAX_LAG_MS) this.#noteBacklog(frontier, fromMs);
    }
    frontier.newestMs = Math.max(frontier.newestMs, Math.min(maxTimestampMs, nowMs));
    frontier.passedAtMs = this.#activeMs;
    // A new owner passes the last output again before it advances.
    if (this.#nowMs === -Infinity) this.#sendersMs = nowMs;
  }

  /** Moves to the next record's log time. Returns the watermark to write before that record, if it has advanced. */
  advance(nowMs: number, holds: () => Iterable<WatermarkHold>): number | undefined {
    if (this.#nowMs === -Infinity) this.#resume(nowMs);
    if (nowMs > this.#nowMs) {
      const gapMs = nowMs - this.#nowMs;
      this.#activeMs += Math.min(gapMs, LONGEST_PAUSE_MS);
      this.#sendersMs = Math.min(nowMs, this.#sendersMs + CATCH_UP * (gapMs > OUTAGE_MS ? LONGEST_PAUSE_MS : gapMs));
      this.#nowMs = nowMs;
    }
    if (this.#nowMs < this.#checkedAtMs + INTERVAL_MS || this.#frontiers.size === 0) return undefined;
    this.#checkedAtMs = this.#nowMs;
    const reachedMs = Math.floor(this.#reached([...holds()]));
    if (reachedMs <= this.#currentMs) return undefined;
    this.#currentMs = reachedMs;
    return reachedMs;
  }

  /** The previous owner may have been waiting for a backlog, so the watermark's key gets the timeout to go on. */
  #resume(nowMs: number): void {
    const { delayMs, timeoutMs } = this.#settings;
    const waitingMs = this.#currentMs + delayMs + Math.max(0, MAX_LAG_MS - timeoutMs);
    this.#sendersMs = Math.min(...[nowMs, this.#sendersMs, waitingMs].filter(Number.isFinite));
    this.#nowMs = nowMs;
  }

  #open(key: string): Frontier {
    const frontier = { newestMs: -Infinity, passedAtMs: this.#activeMs, behindAtMs: -Infinity, backlog: [] };
    this.#frontiers.set(key, frontier);
    return frontier;
  }

  #noteBacklog({ backlog }: Frontier, fromMs: number): void {
    const atMs = Math.ceil(this.#activeMs / INTERVAL_MS) * INTERVAL_MS;
    while ((backlog.at(-1)?.fromMs ?? -Infinity) >= fromMs) backlog.pop();
    if (backlog.at(-1)?.atMs !== atMs) backlog.push({ atMs, fromMs });
  }

  /** Returns how far the slowest queue of a key has come. */
  #progressOf({ newestMs, backlog }: Frontier): number {
    const sinceMs = this.#activeMs - Math.min(QUEUES_APART_MS, this.#settings.delayMs / 2);
    while ((backlog[0]?.atMs ?? Infinity) < sinceMs) backlog.shift();
    return Math.min(newestMs, backlog[0]?.fromMs ?? Infinity);
  }

  /** Returns the time up to which all keys are complete. */
  #reached(holds: readonly WatermarkHold[]): number {
    const { delayMs, timeoutMs } = this.#settings;
    const floorMs = this.#sendersMs - MAX_LAG_MS;
    let slowestMs = Infinity;
    let isLagging = false;
    for (const [key, frontier] of this.#frontiers) {
      const progressMs = this.#progressOf(frontier);
      if (this.#activeMs - frontier.passedAtMs >= timeoutMs) this.#frontiers.delete(key);
      else if (progressMs < floorMs && progressMs !== -Infinity) isLagging = true;
      else slowestMs = Math.min(slowestMs, progressMs);
    }
    if (this.#frontiers.size === 0) return -Infinity;
    if (slowestMs !== Infinity) this.#sendersMs = Math.max(this.#sendersMs, slowestMs);
    const limited = (timeMs: number): number => Math.max(timeMs, this.#sendersMs - MAX_LAG_MS);
    const completeMs = Math.min(this.#nowMs, slowestMs, isLagging ? limited(floorMs) : Infinity) - delayMs;
    const held = holds.filter(({ key }) => this.#frontiers.has(key));
    return held.reduce((leastMs, { lastMs }) => Math.min(leastMs, limited(lastMs)), completeMs);
  }
}
