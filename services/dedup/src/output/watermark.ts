import { ActiveTime, isFarAhead } from '@tandem/prometheus/series';
import { type DedupedHeaders, requestSpanOf } from '@tandem/records';

import type { WatermarkSettings } from '../settings/output-settings.ts';
import { ClusterClock, type Delivery } from './cluster-clock.ts';

/** A key has series that wait for an overtaken request. None of their pending samples is at or before `lastMs`, Unix ms. */
export interface WatermarkHold {
  readonly key: string;
  readonly lastMs: number;
}

/** The minimum log time between two watermarks. */
const INTERVAL_MS = 1000;
/** A lagging key holds the watermark back by at most this much behind the senders' clock. */
const MAX_LAG_MS = 600_000;
/** After an outage the senders' clock runs this much faster, so a backlog that never shrinks is given up. */
const CATCH_UP = 1.25;
/** A silent key keeps its clock for as long as Prometheus keeps a backlog. */
const FORGET_MS = 2 * 3_600_000;
/** Every partition has a clock for every single agent, up to this number. */
const MAX_AGENTS = 1024;

/** These stale markers are backdated, or dedup's own, so their age says nothing about the sender. */
const OF_MARKERS: ReadonlySet<string | undefined> = new Set(['orphan', 'end']);

type Emitted = Pick<
  DedupedHeaders,
  'span' | 'receivedAtMs' | 'outOfOrder' | 'reason' | 'behindMs' | 'pair' | 'agent' | 'agentFromMs' | 'agentUntilMs'
>;

interface Key {
  readonly clock: ClusterClock;
  /** Active time. */
  passedAtMs: number;
  /** The key of its records. Single agents share one, and with it the samples that wait. */
  readonly recordKey: string;
}

/**
 * Tracks the time up to which a partition has emitted all in-order samples (SPEC.md, "Watermarks"). The value depends
 * on takeovers as well as on the log, but its guarantee holds regardless.
 */
export class Watermark {
  readonly #held = new Map<string, number>();
  readonly #settings: WatermarkSettings;
  /** By {@link clockKeyOf}. */
  readonly #keys = new Map<string, Key>();
  readonly #agents = new Set<string>();
  #holds = new Map<string, number>();
  #currentMs: number;
  #nowMs = -Infinity;
  readonly #time = new ActiveTime();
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

  /**
   * Returns the oldest sample that a key holds back although the pace of its series does not announce it, or `Infinity`.
   * A consumer that runs ahead of the watermark cannot tell that such a sample is missing.
   */
  heldBy(key: string): number {
    return this.#held.get(key) ?? Infinity;
  }

  setHeld(key: string, sampleMs: number): void {
    if (sampleMs === Infinity) this.#held.delete(key);
    else this.#held.set(key, sampleMs);
  }

  /** Applies a hold before the next look at all of them, so that a clock does not pass it meanwhile. */
  noteHold({ key, lastMs }: WatermarkHold): void {
    this.#holds.set(key, lastMs);
  }

  /** Returns the last sample of the series of a key that wait (Unix ms), or ∞. */
  holdOf(key: string): number {
    return this.#holds.get(key) ?? Infinity;
  }

  /** Returns the watermark that a key would have alone, if other keys hold the partition's back. */
  aheadOf(key: string, agent?: string): number | undefined {
    const reachedMs = (this.#keys.get(clockKeyOf(key, agent))?.clock.reachedMs ?? -Infinity) - this.#settings.delayMs;
    const ownMs = Math.floor(Math.min(reachedMs, this.#holds.get(key) ?? Infinity));
    return ownMs > this.#currentMs + INTERVAL_MS ? ownMs : undefined;
  }

  /** Starts waiting for a key whose progress is unknown. */
  expect(key: string, agent?: string): void {
    const clockKey = clockKeyOf(key, agent);
    if (this.#keys.has(clockKey) || (agent !== undefined && this.#agents.size >= MAX_AGENTS)) return;
    this.#keys.set(clockKey, { clock: new ClusterClock(), passedAtMs: this.#time.elapsedMs, recordKey: key });
    if (agent !== undefined) this.#agents.add(clockKey);
  }

  /**
   * Takes the time before a partition's first watermark for an outage, if a backlog from then has begun to arrive.
   * Returns the watermark to write before it.
   *
   * @param oldestMs its oldest sample, Unix ms
   */
  beginAt(oldestMs: number): number | undefined {
    if (this.#currentMs !== -Infinity || oldestMs < this.#nowMs - FORGET_MS) return undefined;
    this.#sendersMs = Math.min(this.#sendersMs, oldestMs);
    return (this.#currentMs = Math.floor(this.#sendersMs - this.#settings.delayMs));
  }

  /** Checks whether a single agent has a clock of its own. If not, its records count for their key. */
  hasClock(key: string, agent: string): boolean {
    return this.#agents.has(clockKeyOf(key, agent));
  }

  endClock(key: string, agent: string): void {
    this.#forget(clockKeyOf(key, agent));
  }

  #forget(clockKey: string): void {
    this.#keys.delete(clockKey);
    this.#agents.delete(clockKey);
  }

  /** Returns how far a key is complete, if it is behind. */
  behindMs(key: string, agent?: string): number | undefined {
    return this.#keys.get(clockKeyOf(key, agent))?.clock.behindMs;
  }

  isBacklogEnding(key: string, agent?: string): boolean {
    return this.#keys.get(clockKeyOf(key, agent))?.clock.isBacklogEnding === true;
  }

  /** Notes a record that is emitted at log time `nowMs`. */
  passed(key: string, record: Emitted, nowMs: number): void {
    const heldMs = Math.min(this.#holds.get(key) ?? Infinity, this.heldBy(key));
    this.#note(key, record, nowMs, (clock, delivery) => clock.note(delivery, heldMs));
  }

  /** Notes the last watermark that the previous owner has written, Unix ms. */
  recallWritten(watermarkMs: number): void {
    this.#currentMs = watermarkMs;
  }

  /** Notes a record of the previous owner. A new owner does so with the last output before it advances. */
  recall(key: string, record: Emitted, nowMs: number): void {
    this.#note(key, record, nowMs, (clock, delivery) => clock.recall(delivery, record.behindMs));
  }

  #note(key: string, record: Emitted, nowMs: number, note: (clock: ClusterClock, delivery: Delivery) => void): void {
    const { receivedAtMs, outOfOrder, reason, pair, agent } = record;
    const span = agent === undefined ? record.span : requestSpanOf(record);
    // Guests say nothing about how far the cluster's own senders have come.
    if (span === undefined || outOfOrder === true || pair?.isGuest === true || OF_MARKERS.has(reason)) return;
    const clockKey = clockKeyOf(key, agent);
    const before = this.#keys.get(clockKey);
    const isRight = before !== undefined && !isFarAhead(before.clock.nowMs, nowMs);
    const known = isRight ? before : { clock: new ClusterClock(), passedAtMs: 0, recordKey: key };
    this.#keys.set(clockKey, known);
    if (agent !== undefined) this.#agents.add(clockKey);
    known.passedAtMs = this.#time.elapsedMs;
    note(known.clock, { span, receivedAtMs, nowMs });
    if (this.#nowMs === -Infinity) this.#sendersMs = nowMs;
  }

  /** Moves to the next record's log time. Returns the watermark to write before that record, if it has advanced. */
  advance(nowMs: number, holds: () => Iterable<WatermarkHold>): number | undefined {
    if (isFarAhead(this.#nowMs, nowMs)) this.#nowMs = this.#checkedAtMs = -Infinity;
    // A watermark from a clock that was ahead would make every sample late until that time.
    if (this.#currentMs > nowMs) this.#currentMs = -Infinity;
    if (this.#nowMs === -Infinity) this.#resume(nowMs);
    this.#nowMs = Math.max(this.#nowMs, nowMs);
    this.#sendersMs = Math.min(this.#nowMs, this.#sendersMs + CATCH_UP * this.#time.advance(this.#nowMs));
    if (this.#nowMs < this.#checkedAtMs + INTERVAL_MS || this.#keys.size === 0) return undefined;
    this.#checkedAtMs = this.#nowMs;
    this.#holds = new Map(Array.from(holds(), ({ key, lastMs }) => [key, lastMs]));
    const reachedMs = Math.floor(this.#reached());
    if (reachedMs <= this.#currentMs) return undefined;
    this.#currentMs = reachedMs;
    return reachedMs;
  }

  /** The previous owner may have been waiting for a backlog, so the watermark's key gets the timeout to go on. */
  #resume(nowMs: number): void {
    const { delayMs, timeoutMs } = this.#settings;
    const waitingMs = this.#currentMs + delayMs + Math.max(0, MAX_LAG_MS - timeoutMs);
    this.#sendersMs = Math.min(...[nowMs, this.#sendersMs, waitingMs].filter(Number.isFinite));
  }

  /** Returns the time up to which all keys that are not silent are complete. */
  #reached(): number {
    const { delayMs, timeoutMs } = this.#settings;
    const floorMs = this.#sendersMs - MAX_LAG_MS;
    let slowestMs = Infinity;
    let heldMs = Infinity;
    let isLagging = false;
    for (const [clockKey, { clock, passedAtMs, recordKey }] of this.#keys) {
      if (this.#time.elapsedMs - passedAtMs >= timeoutMs + FORGET_MS) this.#forget(clockKey);
      if (this.#time.elapsedMs - passedAtMs >= timeoutMs) continue;
      if (clock.reachedMs < floorMs && clock.reachedMs !== -Infinity) isLagging = true;
      else slowestMs = Math.min(slowestMs, clock.reachedMs);
      heldMs = Math.min(heldMs, this.#holds.get(recordKey) ?? Infinity);
    }
    if (slowestMs === Infinity && !isLagging) return -Infinity;
    if (slowestMs !== Infinity) this.#sendersMs = Math.max(this.#sendersMs, slowestMs);
    const limitMs = this.#sendersMs - MAX_LAG_MS;
    return Math.min(
      Math.min(this.#nowMs, slowestMs, isLagging ? limitMs : Infinity) - delayMs,
      Math.max(heldMs, limitMs),
    );
  }
}

/** Each single agent among the senders of a record key has a clock of its own. */
function clockKeyOf(key: string, agent: string | undefined): string {
  return agent === undefined ? key : `${key}/${agent}`;
}
