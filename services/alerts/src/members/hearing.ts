import type { Alert } from '@tandem/alertmanager';
import type { Clock } from '@tandem/runtime/time';

interface HearingOptions {
  readonly clock: Pick<Clock, 'now'>;
  /** Time without a heartbeat after which nothing is heard through an instance. */
  readonly timeoutMs: number;
  /** The longest wait for a silent peer, and for a sender once it can be heard again. */
  readonly patienceMs: number;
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
  #own: HeartbeatRun | undefined;

  constructor(options: HearingOptions) {
    this.#options = options;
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

  /**
   * Checks whether an alert whose end has passed may have been repeated unheard. Take one that was posted at 10:00 to
   * last until 10:04. If the instance is down from 10:01 to 10:07, its sender has until 10:11.
   *
   * @param via the peer to which the alert was last posted, if it was not posted here
   */
  mayHaveMissed({ endsAtMs, updatedAtMs }: Alert, via: string | undefined): boolean {
    const lifetimeMs = endsAtMs - updatedAtMs;
    // An alert that arrived with its end in the past was resolved by its sender.
    if (lifetimeMs <= 0) return false;
    if (this.#own === undefined || this.#isTooShort(this.#own, lifetimeMs)) return true;
    const peer = via === undefined ? undefined : this.#peers.get(via);
    return peer !== undefined && !this.#isGivenUp(peer) && this.#isTooShort(peer, lifetimeMs);
  }

  #isTooShort(run: HeartbeatRun, lifetimeMs: number): boolean {
    const { clock, timeoutMs } = this.#options;
    return this.#silentForMs(run) >= timeoutMs || clock.now() < Math.min(run.fromMs + lifetimeMs, run.excusesUntilMs);
  }

  #isGivenUp(run: HeartbeatRun): boolean {
    return this.#silentForMs(run) >= this.#options.patienceMs;
  }

  /** A clock that jumps in either direction breaks a run too. */
  #silentForMs({ lastMs }: HeartbeatRun): number {
    return Math.abs(this.#options.clock.now() - lastMs);
  }

  #extended(run: HeartbeatRun | undefined, atMs: number): HeartbeatRun {
    const { timeoutMs, patienceMs } = this.#options;
    const gapMs = Math.abs(atMs - (run?.lastMs ?? -Infinity));
    if (run !== undefined && gapMs < timeoutMs) return { ...run, lastMs: atMs };
    const excusedMs = Math.min(Math.max(gapMs, (run?.excusesUntilMs ?? 0) - atMs), patienceMs);
    return { fromMs: atMs, lastMs: atMs, excusesUntilMs: atMs + excusedMs };
  }
}
