import { type Alert, isEndedBySender } from '@tandem/alertmanager';
import type { Clock } from '@tandem/runtime/time';

/** The longest wait for a sender once it can be heard again, and for a peer that has gone without a goodbye. */
const PATIENCE_MS = 3_600_000;

interface HearingOptions {
  readonly clock: Pick<Clock, 'now'>;
  /** Time without a heartbeat after which the log counts as away. */
  readonly timeoutMs: number;
}

/** How an alert is repeated. */
export interface AlertSender {
  /** Whether its last post came only through the log. */
  readonly isViaPeer: boolean;
  /** The peer that took that post, unless the sender reaches this instance too. */
  readonly onlyPeer: string | undefined;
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
 * Knows when this instance could hear a sender. That is while its own heartbeats come back through the log. A sender
 * that posts only to a peer is heard as far as that peer's heartbeats go, because one that cannot append sends none.
 */
export class Hearing {
  readonly #options: HearingOptions;
  readonly #startedAtMs: number;
  readonly #peers = new Map<string, HeartbeatRun>();
  #own: HeartbeatRun | undefined;
  #readUpToMs = -Infinity;

  constructor(options: HearingOptions) {
    this.#options = options;
    this.#startedAtMs = options.clock.now();
  }

  /** A clock that jumps in either direction breaks a run too. */
  get isDeaf(): boolean {
    return this.#own === undefined || this.#isBroken(this.#own);
  }

  heardItself(): void {
    this.#own = this.#extended(this.#own, this.#options.clock.now());
  }

  heardPeer(name: string, atMs: number): void {
    this.#peers.set(name, this.#extended(this.#peers.get(name), atMs));
  }

  /** A peer that has said goodbye takes no more posts. */
  peerLeft(name: string): void {
    this.#peers.delete(name);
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
    return this.#hadGap(alert, sender) || this.needsHeartbeat(alert, sender) || this.#isUnread(alert, sender);
  }

  /** Checks whether reading the alerts to their end would settle that. Their partitions can fail or lag alone. */
  needsReading(alert: Alert, sender: AlertSender): boolean {
    return !isEndedBySender(alert) && !this.#hadGap(alert, sender) && this.#isUnread(alert, sender);
  }

  /** Checks whether the only peer that takes an alert fell silent before its end, while this instance has the log. */
  awaitsPeer(alert: Alert, sender: AlertSender): boolean {
    const peer = this.#peerBehind(alert, sender);
    return peer !== undefined && this.#isBroken(peer);
  }

  /** Checks whether that peer's next heartbeat, which is not overdue, would show that an expiry is real. */
  needsHeartbeat(alert: Alert, sender: AlertSender): boolean {
    const peer = this.#peerBehind(alert, sender);
    return peer !== undefined && !this.#isBroken(peer);
  }

  /** Checks whether an alert is known only from the log, and news of it may be missing. */
  isOutOfTouch(alert: Alert, sender: AlertSender): boolean {
    const isFromLog = sender.isViaPeer || alert.updatedAtMs < this.#startedAtMs;
    return isFromLog && !isEndedBySender(alert) && this.#hadGap(alert, sender);
  }

  /** A peer that has returned appended what it had taken before its first heartbeat. */
  #isUnread({ endsAtMs }: Alert, sender: AlertSender): boolean {
    return sender.isViaPeer && Math.max(endsAtMs, this.#peerOf(sender)?.fromMs ?? 0) > this.#readUpToMs;
  }

  #hadGap(alert: Alert, sender: AlertSender): boolean {
    if (this.isDeaf || this.awaitsPeer(alert, sender)) return true;
    return this.#excuses(this.#own, alert, sender) || this.#excuses(this.#peerOf(sender), alert, sender);
  }

  /** The gap before a run says nothing about an alert that was posted after it. */
  #excuses(run: HeartbeatRun | undefined, { updatedAtMs }: Alert, { lifetimeMs }: AlertSender): boolean {
    if (run === undefined || updatedAtMs >= run.fromMs) return false;
    return this.#options.clock.now() < Math.min(run.fromMs + lifetimeMs, run.excusesUntilMs);
  }

  #peerBehind(alert: Alert, sender: AlertSender): HeartbeatRun | undefined {
    const peer = this.isDeaf || isEndedBySender(alert) ? undefined : this.#peerOf(sender);
    return peer !== undefined && peer.lastMs < alert.endsAtMs ? peer : undefined;
  }

  #peerOf({ onlyPeer }: AlertSender): HeartbeatRun | undefined {
    const run = onlyPeer === undefined ? undefined : this.#peers.get(onlyPeer);
    return run !== undefined && this.#silentForMs(run) < PATIENCE_MS ? run : undefined;
  }

  #extended(run: HeartbeatRun | undefined, atMs: number): HeartbeatRun {
    const gapMs = Math.abs(atMs - (run?.lastMs ?? -Infinity));
    if (run !== undefined && gapMs < this.#options.timeoutMs) return { ...run, lastMs: atMs };
    const excusedMs = Math.min(Math.max(gapMs, (run?.excusesUntilMs ?? 0) - atMs), PATIENCE_MS);
    return { fromMs: atMs, lastMs: atMs, excusesUntilMs: atMs + excusedMs };
  }

  #isBroken(run: HeartbeatRun): boolean {
    return this.#silentForMs(run) >= this.#options.timeoutMs;
  }

  #silentForMs({ lastMs }: HeartbeatRun): number {
    return Math.abs(this.#options.clock.now() - lastMs);
  }
}
