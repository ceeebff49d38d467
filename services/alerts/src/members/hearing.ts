import { type Alert, isResolved } from '@tandem/alertmanager';
import type { Clock } from '@tandem/runtime/time';

/** The longest wait for a sender once it can be heard again, and for an instance that this one may have replaced. */
const PATIENCE_MS = 3_600_000;
/** A peer that falls silent may only have lost the log, and go on taking posts. */
const PEER_PATIENCE_MS = 24 * 3_600_000;
/** Prometheus gives a request up after this time, and sends the next one from its queue. */
const NEXT_REQUEST_MS = 10_000;

interface HearingOptions {
  readonly clock: Pick<Clock, 'now'>;
  /** Time without a heartbeat after which nothing is heard through an instance. */
  readonly timeoutMs: number;
  /** Replaces both limits on waiting. */
  readonly patienceMs?: number | undefined;
}

/** How an alert is repeated. */
export interface AlertSender {
  /** The peer to which it was last posted, if it was not posted here. */
  readonly via: string | undefined;
  /** How long its posts last. */
  readonly lifetimeMs: number;
}

/** An unbroken run of an instance's heartbeats. Times are log time, Unix ms. */
interface HeartbeatRun {
  readonly fromMs: number;
  readonly lastMs: number;
  /** A gap delays an expiry by no more than its own length, so that frequent short ones cannot do so for ever. */
  readonly excusesUntilMs: number;
}

/**
 * Knows when senders could be heard. An instance hears while its own heartbeats come back through the log, and hears
 * what is posted to a peer while that peer's heartbeats arrive too.
 */
export class Hearing {
  readonly #options: HearingOptions;
  readonly #peers = new Map<string, HeartbeatRun>();
  readonly #startedAtMs: number;
  #own: HeartbeatRun | undefined;
  #readUpToMs = -Infinity;
  #heardLateAtMs = -Infinity;

  constructor(options: HearingOptions) {
    this.#options = options;
    this.#startedAtMs = options.clock.now();
  }

  get isDeaf(): boolean {
    return this.#own === undefined || this.#silentForMs(this.#own) >= this.#options.timeoutMs;
  }

  heardItself(): void {
    this.#own = this.#extended(this.#own, this.#options.clock.now());
  }

  heardPeer(name: string, atMs: number): void {
    this.#peers.set(name, this.#extended(this.#peers.get(name), atMs));
    for (const [peer, run] of this.#peers) if (this.#isGivenUp(run)) this.#peers.delete(peer);
  }

  /** Notes that a sender's queue is long enough for alerts to expire while their repetitions wait in it. */
  heardLate(): void {
    this.#heardLateAtMs = this.#options.clock.now();
  }

  /** Notes that all alerts which had reached the log by a time have been read. */
  readAlertsUpTo(timeMs: number): void {
    this.#readUpToMs = timeMs;
  }

  /**
   * Checks whether an alert whose end has passed may have been repeated unheard. Take one that was posted at 10:00 to
   * last until 10:04. If the instance is down from 10:01 to 10:07, its sender has until 10:11.
   */
  mayHaveMissed(alert: Alert, sender: AlertSender): boolean {
    if (isEndedBySender(alert)) return false;
    return this.#hadGap(sender) || this.#isUnread(alert, sender) || this.#mayBeQueued(alert, sender);
  }

  /** Checks whether reading the alerts to their end would settle that. Their partitions can fail or lag alone. */
  needsReading(alert: Alert, sender: AlertSender): boolean {
    return !isEndedBySender(alert) && !this.#hadGap(sender) && this.#isUnread(alert, sender);
  }

  /** Checks whether an alert is known only from the log, and news of it may be missing. */
  isOutOfTouch(alert: Alert, sender: AlertSender): boolean {
    const isFromLog = sender.via !== undefined || alert.updatedAtMs < this.#startedAtMs;
    return isFromLog && !isEndedBySender(alert) && this.#hadGap(sender);
  }

  #mayBeQueued({ endsAtMs }: Alert, { lifetimeMs }: AlertSender): boolean {
    const { clock, patienceMs = PATIENCE_MS } = this.#options;
    const isQueueLong = Math.abs(clock.now() - this.#heardLateAtMs) < Math.max(lifetimeMs, NEXT_REQUEST_MS);
    return isQueueLong && clock.now() < endsAtMs + patienceMs;
  }

  #isUnread({ endsAtMs }: Alert, { via }: AlertSender): boolean {
    return via !== undefined && endsAtMs > this.#readUpToMs;
  }

  #hadGap({ via, lifetimeMs }: AlertSender): boolean {
    if (this.#own === undefined || this.#isTooShort(this.#own, lifetimeMs)) return true;
    const peer = via === undefined ? undefined : this.#peers.get(via);
    return peer !== undefined && !this.#isGivenUp(peer) && this.#isTooShort(peer, lifetimeMs);
  }

  #isTooShort(run: HeartbeatRun, lifetimeMs: number): boolean {
    const { clock, timeoutMs } = this.#options;
    return this.#silentForMs(run) >= timeoutMs || clock.now() < Math.min(run.fromMs + lifetimeMs, run.excusesUntilMs);
  }

  #isGivenUp(run: HeartbeatRun): boolean {
    const { patienceMs = run.lastMs < this.#startedAtMs ? PATIENCE_MS : PEER_PATIENCE_MS } = this.#options;
    return this.#silentForMs(run) >= patienceMs;
  }

  /** A clock that jumps in either direction breaks a run too. */
  #silentForMs({ lastMs }: HeartbeatRun): number {
    return Math.abs(this.#options.clock.now() - lastMs);
  }

  #extended(run: HeartbeatRun | undefined, atMs: number): HeartbeatRun {
    const { timeoutMs, patienceMs = PATIENCE_MS } = this.#options;
    const gapMs = Math.abs(atMs - (run?.lastMs ?? -Infinity));
    if (run !== undefined && gapMs < timeoutMs) return { ...run, lastMs: atMs };
    const excusedMs = Math.min(Math.max(gapMs, (run?.excusesUntilMs ?? 0) - atMs), patienceMs);
    return { fromMs: atMs, lastMs: atMs, excusesUntilMs: atMs + excusedMs };
  }
}

/** Such an alert arrived with its end in the past. */
function isEndedBySender(alert: Alert): boolean {
  return isResolved(alert, alert.updatedAtMs);
}
