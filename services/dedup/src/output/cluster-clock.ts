import { isFarAhead, QUEUE_RETRY_MS, QUEUES_APART_MS } from '@tandem/prometheus/series';
import type { SampleSpan } from '@tandem/records';

/** Some in-order samples of one key, as they are emitted. Times are Unix ms. */
export interface Delivery {
  readonly span: SampleSpan;
  /** When they reached ingest, which for a standby's samples is well before they are emitted. */
  readonly receivedAtMs: number;
  /** Log time. */
  readonly nowMs: number;
}

/** A record is late if it is this much older than usual. A slow scrape puts a queue as far out of order. */
const LATE_MS = 10_000;
/** What is usual is learned in periods of this length, and a lag that has not changed for as long is usual. */
const PERIOD_MS = 60_000;
/** A queue that gains nothing for this long while the newest samples are on time has only timestamps of their own. */
const NO_GAIN_MS = 120_000;

/** The greatest values of one period. */
interface Peaks {
  /** The age of a record that has the key's newest sample, and of any record. */
  delayMs: number;
  oldestMs: number;
  /** The time between the arrivals of two records. */
  gapMs: number;
}

/** Follows the slowest queue of a backlog, which is the least newest sample among the recent records. */
class SlowestQueue {
  reachedMs: number;
  readonly #windowMs: number;
  /** Ascending in both times. */
  readonly #marks: { readonly atMs: number; readonly timeMs: number }[];
  #atMs = 0;

  constructor(fromMs: number, windowMs: number) {
    this.reachedMs = fromMs;
    this.#windowMs = windowMs;
    this.#marks = [{ atMs: 0, timeMs: fromMs }];
  }

  /** Returns false for samples that it has long passed: series whose timestamps are always old, or stale markers. */
  note(timeMs: number, passedMs: number, limitMs = Infinity): boolean {
    const marks = this.#marks;
    this.#atMs += passedMs;
    if (timeMs <= this.reachedMs - LATE_MS) return false;
    const atMs = Math.ceil(this.#atMs / 250) * 250;
    while ((marks.at(-1)?.timeMs ?? -Infinity) >= timeMs) marks.pop();
    if (marks.at(-1)?.atMs !== atMs) marks.push({ atMs, timeMs });
    while ((marks[0]?.atMs ?? Infinity) < this.#atMs - this.#windowMs) marks.shift();
    this.reachedMs = Math.max(this.reachedMs, Math.min(marks[0]?.timeMs ?? timeMs, limitMs));
    return true;
  }
}

/** The timestamps of a record's oldest and newest sample, Unix ms. */
interface Stretch {
  readonly fromMs: number;
  readonly untilMs: number;
}

interface Backlog {
  /** For rules, which cannot wait long, and for the watermark, which also waits for a queue that resumes late. */
  readonly prompt: SlowestQueue;
  readonly patient: SlowestQueue;
  /** Log time of the last late record. */
  lateAtMs: number;
  /** The samples of the last record that has taken it further. */
  last: Stretch;
  /**
   * The newest sample of the last late record. A sender ends its backlog with requests that reach from there to the
   * present. The clock resets this at the first of them, so that it takes no later request for one.
   */
  restFromMs: number;
  /** Whether some of it waits for another replica. Its last minute does not count, because live samples wait as long. */
  isHeld: boolean;
  /** The least age of a late record since `sinceMs`, and in the half period before. */
  lag: { readonly sinceMs: number; leastMs: number; readonly beforeMs: number };
  /** The least lag of the slowest queue since the newest samples have been on time, and the log time at which it had that. */
  best: { readonly lagMs: number; readonly atMs: number };
}

/**
 * Decides how far one key of `deduped` is complete, and whether it is behind (SPEC.md, "Clocks"). It knows nothing of
 * other keys.
 */
export class ClusterClock {
  /** Its newest sample, capped at the log time of emission. */
  #newestMs = -Infinity;
  #nowMs = -Infinity;
  #arrivedMs = -Infinity;
  /** Whether an earlier owner wrote its last record. The new one needs a moment to find out what waits. */
  #isRecalled = false;
  #isOnTime = true;
  #backlog: Backlog | undefined;
  #periodFromMs = -Infinity;
  #peaks: Peaks = { delayMs: 0, oldestMs: 0, gapMs: 0 };
  #usual: Peaks = { ...this.#peaks };

  /** Log time of its last record. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** While the key is behind, the time up to which its in-order samples have been emitted. It never goes back. */
  get behindMs(): number | undefined {
    const backlog = this.#backlog;
    return backlog === undefined || this.#hasCaughtUp(backlog, QUEUE_RETRY_MS)
      ? undefined
      : backlog.prompt.reachedMs - LATE_MS;
  }

  /** Whether it is behind only because another queue may yet try again. No record may come to say that none has. */
  get isBacklogEnding(): boolean {
    return this.#backlog !== undefined && this.behindMs !== undefined && this.#hasCaughtUp(this.#backlog, 0);
  }

  #hasCaughtUp({ lateAtMs, isHeld }: Backlog, forMs: number): boolean {
    return this.#isOnTime && !isHeld && this.#nowMs - lateAtMs >= forMs;
  }

  /** How far its slowest queue has come, or `-Infinity` before its first record. */
  get reachedMs(): number {
    return Math.min(this.#newestMs, this.#backlog?.patient.reachedMs ?? Infinity);
  }

  /** @param heldMs the oldest sample of the key that waits for a standby */
  note({ span, receivedAtMs, nowMs }: Delivery, heldMs = Infinity): void {
    // If the log's clock is ahead as well as the sender's, only that of ingest shows the time.
    const timeMs = Math.min(isFarAhead(span.maxTimestampMs, receivedAtMs) ? receivedAtMs : span.maxTimestampMs, nowMs);
    const ageMs = receivedAtMs - timeMs;
    const beforeMs = this.#newestMs;
    const gapMs = beforeMs === -Infinity ? 0 : Math.max(0, nowMs - this.#nowMs);
    // A pause lies between arrivals, so a standby's sample from before it does not end it.
    const arrivedMs = Math.max(this.#arrivedMs, Math.min(receivedAtMs, nowMs));
    const pauseMs = beforeMs === -Infinity ? 0 : arrivedMs - this.#arrivedMs;
    this.#arrivedMs = arrivedMs;
    const isAfterPause = pauseMs > Math.max(this.#usual.gapMs, this.#peaks.gapMs) + LATE_MS;
    const isLate = ageMs > this.#usual.delayMs + LATE_MS;
    if (this.#backlog !== undefined && (isAfterPause || this.#isRecalled) && this.behindMs !== undefined)
      this.#backlog.lateAtMs = nowMs;
    this.#isRecalled = false;
    if (this.#backlog !== undefined) this.#backlog.isHeld = heldMs < this.#backlog.lateAtMs - PERIOD_MS;
    this.#moveTo(nowMs, pauseMs);
    const open = this.#backlog;
    if (timeMs > beforeMs) {
      this.#newestMs = timeMs;
      this.#isOnTime = !isLate;
      // One request may hold all that a queue has kept during the pause, while other queues have yet to resume.
      const keptMs = isAfterPause ? receivedAtMs - Math.max(span.minTimestampMs, beforeMs) : 0;
      if (isLate || keptMs > this.#usual.delayMs + LATE_MS) {
        const firstMs = Math.min(span.minTimestampMs, nowMs, heldMs);
        this.#backlog ??= backlogFrom(beforeMs === -Infinity ? firstMs : beforeMs, nowMs);
        this.#backlog.lateAtMs = nowMs;
      }
      // If the sender has not paused, a slow scrape probably made this record late, so the clock learns that delay.
      if (open === undefined && !isAfterPause && ageMs <= PERIOD_MS) this.#learn(ageMs, 0);
    }
    const backlog = this.#backlog;
    if (backlog === undefined) {
      this.#learn(timeMs > beforeMs ? ageMs : 0, ageMs);
      return;
    }
    const stretch = { fromMs: span.minTimestampMs, untilMs: timeMs };
    const beginsLate = receivedAtMs - stretch.fromMs > this.#usual.delayMs + LATE_MS;
    // A sender that falls behind divides its backlog among many new queues, and one says nothing about the others.
    const isBeside = beginsLate && isSameStretch(stretch, backlog.last);
    const isRest = beginsLate && !isLate && isNear(stretch.fromMs, backlog.restFromMs);
    const isShare = isBeside || isRest;
    if (isShare) backlog.lateAtMs = nowMs;
    const queueMs = isShare ? stretch.fromMs : timeMs;
    const passedMs = open === undefined ? 0 : sendingTimeOf(gapMs, stretch.fromMs - beforeMs);
    backlog.prompt.note(queueMs, passedMs, heldMs);
    if (!backlog.patient.note(queueMs, passedMs)) return;
    if ((isLate || isRest) && !isBeside) backlog.last = stretch;
    if (isRest) backlog.restFromMs = -Infinity;
    if (!isLate || this.#isAlwaysOld(ageMs)) return;
    backlog.restFromMs = backlog.last.untilMs;
    this.#noteLate(backlog, ageMs, heldMs < timeMs - PERIOD_MS);
  }

  /** Notes a record that an earlier owner wrote, and takes over its verdict. */
  recall(delivery: Delivery, behindMs: number | undefined): void {
    const reachedMs = (behindMs ?? Infinity) + LATE_MS;
    this.#isRecalled = false;
    this.note(delivery);
    this.#isRecalled = true;
    if (behindMs === undefined) {
      if (this.behindMs !== undefined) this.#settle(delivery.receivedAtMs - delivery.span.maxTimestampMs);
      return;
    }
    if (this.behindMs === undefined) this.#backlog = backlogFrom(reachedMs, delivery.nowMs);
    if (this.#backlog !== undefined) this.#backlog.prompt.reachedMs = reachedMs;
  }

  #moveTo(nowMs: number, gapMs: number): void {
    this.#nowMs = Math.max(this.#nowMs, nowMs);
    if (this.#backlog !== undefined && this.#hasCaughtUp(this.#backlog, QUEUES_APART_MS)) this.#backlog = undefined;
    if (nowMs >= this.#periodFromMs + PERIOD_MS) {
      this.#periodFromMs = nowMs;
      // A backlog says nothing about the usual ages.
      this.#usual = this.#peaks;
      this.#peaks = this.#backlog === undefined ? { delayMs: 0, oldestMs: 0, gapMs } : { ...this.#usual, gapMs };
    }
    this.#peaks.gapMs = Math.max(this.#peaks.gapMs, gapMs);
  }

  #learn(delayMs: number, oldestMs: number, peaks = this.#peaks): void {
    peaks.delayMs = Math.max(peaks.delayMs, delayMs);
    peaks.oldestMs = Math.max(peaks.oldestMs, oldestMs);
  }

  /** Checks whether a record is late only because it has series whose exporter always sets old timestamps. */
  #isAlwaysOld(ageMs: number): boolean {
    return this.#isOnTime && isNear(ageMs, Math.max(this.#usual.oldestMs, this.#peaks.oldestMs));
  }

  /** @param isHeld whether much older samples still wait, so that the backlog is not over at any lag */
  #noteLate(backlog: Backlog, ageMs: number, isHeld: boolean): void {
    backlog.lateAtMs = this.#nowMs;
    const { lag } = backlog;
    lag.leastMs = Math.min(lag.leastMs, ageMs);
    const lagMs = this.#nowMs - backlog.patient.reachedMs;
    if (!this.#isOnTime || lagMs < backlog.best.lagMs - LATE_MS) backlog.best = { lagMs, atMs: this.#nowMs };
    if (this.#nowMs < lag.sinceMs + PERIOD_MS / 2) return;
    const isSteady = Math.abs(lag.leastMs - lag.beforeMs) <= QUEUE_RETRY_MS / 2 && ageMs <= lag.leastMs + LATE_MS;
    const hasStalled = this.#nowMs >= backlog.best.atMs + NO_GAIN_MS;
    if ((isSteady || hasStalled) && !isHeld) this.#settle(ageMs);
    else backlog.lag = { sinceMs: this.#nowMs, leastMs: Infinity, beforeMs: lag.leastMs };
  }

  /** Takes the age of a late record as usual. */
  #settle(ageMs: number): void {
    for (const peaks of [this.#usual, this.#peaks]) this.#learn(this.#isOnTime ? 0 : ageMs, ageMs, peaks);
    this.#backlog = undefined;
    this.#isOnTime = true;
  }
}

function backlogFrom(fromMs: number, nowMs: number): Backlog {
  return {
    prompt: new SlowestQueue(fromMs, LATE_MS),
    patient: new SlowestQueue(fromMs, QUEUES_APART_MS),
    lateAtMs: nowMs,
    last: { fromMs, untilMs: fromMs },
    restFromMs: fromMs,
    isHeld: false,
    lag: { sinceMs: nowMs, leastMs: Infinity, beforeMs: -Infinity },
    best: { lagMs: Infinity, atMs: nowMs },
  };
}

/**
 * Returns for how much of the time between two records the sender's other queues could have sent. A gap of 20 s counts
 * in full if the sender scraped nothing for 15 s. Otherwise it is a pause, after which the queues resume one by one.
 */
function sendingTimeOf(gapMs: number, idleMs: number): number {
  const isExplained = idleMs > 0 && gapMs <= 2 * idleMs + QUEUE_RETRY_MS;
  return isExplained ? gapMs : Math.min(gapMs, QUEUE_RETRY_MS / 2);
}

function isNear(oneMs: number, otherMs: number): boolean {
  return Math.abs(oneMs - otherMs) <= LATE_MS;
}

/** Any two records in a row may be near each other if they are short. */
function isSameStretch(one: Stretch, other: Stretch): boolean {
  return !isNear(one.fromMs, one.untilMs) && isNear(one.fromMs, other.fromMs) && isNear(one.untilMs, other.untilMs);
}
