import { QUEUE_RETRY_MS, QUEUES_APART_MS } from '@tandem/prometheus/series';
import { LOOKBACK_MS, type PlannedGroup } from '@tandem/rules/groups';

import { type Delivery, hasSamples, MARGIN_MS, type SampleDelivery, USUAL_DELAY_MS } from './delivery.ts';
import { LeafSelections } from './leaf-selections.ts';
import { RequestForecast } from './request-forecast.ts';
import { REFILL_MS, ScrapeGaps } from './scrape-gaps.ts';
import { flowAfter, heardAfter, LIVE, NEVER_HEARD, resumesQueue, type Expectation } from './sender-states.ts';
import type { Selection } from './series-pace.ts';

/** The origin of samples. Senders that are neither a pair nor a single agent have the empty string as their cluster. */
export interface SenderName {
  readonly tenant: string;
  readonly cluster: string;
}

/** How far a cluster has come that is behind an evaluation. */
export interface LastSeen {
  /** Unix ms. */
  readonly ms: number;
  /** Whether rollup holds the cluster's alerts. It does not while the cluster's samples only arrive late. */
  readonly isMissing: boolean;
}

/** Scrapes may be a tenth of an interval early. A standby may take over after half an interval. */
const OWN_SHARE = 0.9;
const PAIR_SHARE = OWN_SHARE / 2;

/** `others` are a tenant's senders that have no clock of their own. */
export type SenderKind = 'pair' | 'agent' | 'others';

/**
 * Follows one of dedup's clocks, which is that of a pair, a shard of one, a single agent, or a tenant's other senders.
 */
export class SenderClock {
  readonly name: SenderName;
  readonly kind: SenderKind;
  readonly selections: LeafSelections;
  /** The last evaluation of each group that was counted as lacking its samples. */
  readonly missedMs = new Map<string, number>();
  /** None of its later samples in order is at or before this time. */
  watermarkMs = -Infinity;
  /** Whether it may still have a backlog from an outage of Tandem, which is waited for. */
  owesOutage = true;
  /** After a restart, the time that all results had passed. */
  passedMs: number | undefined;
  standing: Expectation = 'expected';
  readonly #share: number;
  readonly #forecast = new RequestForecast();
  readonly #gaps = new ScrapeGaps();
  #flow = LIVE;
  #heard = NEVER_HEARD;
  #firstHeardAtMs: number | undefined;
  /** What dedup has said with its last record. */
  #heldFromMs = Infinity;
  /** When one of its queues was last seen to resume with a backlog. */
  #resumedAtMs: number | undefined;
  /** When the last sample of a backlog arrived. */
  #backlogAtMs: number | undefined;

  constructor(name: SenderName, kind: SenderKind = name.cluster === '' ? 'others' : 'pair') {
    this.name = name;
    this.kind = kind;
    this.#share = kind === 'pair' ? PAIR_SHARE : OWN_SHARE;
    this.selections = new LeafSelections({
      sender: this,
      share: this.#share,
      isLeftOut: (lastMs, intervalMs) => this.#isLeftOut(lastMs, intervalMs),
    });
  }

  /** Whether it is a cluster, whose lane waits for it and whose alerts are held. */
  get hasClock(): boolean {
    return this.kind !== 'others' && this.standing !== 'gone' && this.standing !== 'label';
  }

  /** Whether its silence is a lack, which may yet be made up for. */
  get isMissed(): boolean {
    return this.standing === 'expected' || this.standing === 'relieved';
  }

  /** Whether dedup's clock says that it is sending a backlog. */
  get hasBacklog(): boolean {
    return this.#flow.state === 'behind';
  }

  /** When the first record of its backlog arrived, or ∞ if it has none. */
  get behindSinceMs(): number {
    return this.#flow.state === 'behind' ? this.#flow.sinceMs : Infinity;
  }

  /**
   * The timestamp that the sender's slowest remote-write queue has reached, or −∞ if the sender has no backlog. Dedup
   * reports a time 10 s earlier, to allow for slow scrapes. Alerts can do without that margin, because rollup also waits
   * for each series that it knows. They can then lack only the first sample of a new series.
   */
  get backlogReachedMs(): number {
    return this.#flow.state === 'behind'
      ? Math.min(this.heldFromMs, this.#flow.completeMs + USUAL_DELAY_MS)
      : -Infinity;
  }

  /** Its newest timestamp, but no later than the arrival. */
  get newestMs(): number {
    return this.#heard.newestMs;
  }

  get heardAtMs(): number {
    return this.#heard.atMs;
  }

  /** The longest time that a recent sample took to arrive. */
  get delayMs(): number {
    return this.#forecast.delayMs;
  }

  /** The oldest sample that dedup holds back, or ∞. */
  get heldFromMs(): number {
    return this.#heldFromMs;
  }

  /** Notes that one of its series has come from another sender. */
  relieve(): void {
    if (this.standing === 'expected') this.standing = 'relieved';
  }

  note(delivery: Delivery): void {
    const { receivedAtMs, watermarkMs = this.watermarkMs } = delivery;
    if (resumesQueue(this.#flow, delivery))
      this.#resumedAtMs = Math.max(this.#resumedAtMs ?? receivedAtMs, receivedAtMs);
    this.#flow = flowAfter(this.#flow, delivery);
    this.#heldFromMs = delivery.heldFromMs ?? Infinity;
    this.watermarkMs = Math.max(this.watermarkMs, watermarkMs);
    if (!hasSamples(delivery)) return;
    this.standing = 'expected';
    this.#firstHeardAtMs ??= receivedAtMs;
    if (this.hasBacklog) this.#backlogAtMs = receivedAtMs;
    this.#learn(delivery);
    this.#heard = heardAfter(this.#heard, delivery);
  }

  /**
   * Marks the sender as live once the end of its backlog, which dedup has announced, has come. Its alerts would otherwise
   * wait for its next request.
   *
   * @param quietMs for how long Tandem has been listening without hearing more
   * @returns whether the sender has just become live
   */
  catchUp(quietMs: number): boolean {
    if (this.#flow.state !== 'behind' || !this.#flow.isEnding || quietMs < QUEUE_RETRY_MS) return false;
    this.#flow = LIVE;
    this.#heard = { ...this.#heard, liveMs: this.newestMs };
    return true;
  }

  /** The delay of a backlog says nothing about later samples. Nor does its step, or the one over a rare gap. */
  #learn(delivery: SampleDelivery): void {
    const { oldestMs, newestMs, receivedAtMs } = delivery;
    const forecast = this.#forecast;
    const usualMs = forecast.longestStepMs;
    const followsRareGap = this.#gaps.note(delivery, usualMs);
    forecast.arrive(receivedAtMs);
    if (!this.hasBacklog) forecast.noteDelay(receivedAtMs - oldestMs);
    const stepMs = Math.min(newestMs, receivedAtMs) - this.newestMs;
    if (this.#heard === NEVER_HEARD || stepMs <= 0) return;
    const isUsual = usualMs === 0 || !(followsRareGap || this.hasBacklog);
    forecast.noteStep(stepMs, isUsual ? stepMs : Math.min(stepMs, usualMs));
  }

  /**
   * Checks whether another of its queues may have yet to resume. If one resumes at 12:05:00, others may follow until
   * 12:05:30. Until then, a series whose last sample is from 12:01 may still get those of the four minutes since.
   */
  isResuming(horizonMs: number): boolean {
    return this.#resumedAtMs !== undefined && horizonMs <= this.#resumedAtMs + QUEUES_APART_MS;
  }

  /** Checks whether a sample was on its usual way when the sender was still unknown, so that nothing could wait for it. */
  isAmongFirst(sampleMs: number): boolean {
    const firstMs = this.#firstHeardAtMs ?? -Infinity;
    return sampleMs <= firstMs && sampleMs >= firstMs - USUAL_DELAY_MS;
  }

  /** Checks whether samples of a backlog have arrived after a time. */
  hadBacklogAfter(timeMs: number): boolean {
    return this.#backlogAtMs !== undefined && this.#backlogAtMs > timeMs;
  }

  /** Follows the partition's watermark, as far as this sender has come. */
  follow(watermarkMs: number, delayMs: number): void {
    const flow = this.#flow;
    const ownMs = Math.min(watermarkMs, this.newestMs - delayMs);
    this.watermarkMs = Math.max(this.watermarkMs, flow.state === 'behind' ? Math.min(ownMs, flow.completeMs) : ownMs);
  }

  /**
   * The series of senders without a clock are spread over the partitions. Returns the request that has followed the
   * last one with series for this partition, if it had none and so shows that the sender is not silent.
   *
   * @param other the same key in another partition
   */
  nextRequestIn(other: SenderClock, horizonMs: number): Delivery | undefined {
    const { last, closestMs } = this.#heard;
    const { beforeLast: shared, last: next, closestMs: otherMs } = other.#heard;
    if (this.kind !== 'others' || shared === undefined || next === undefined) return undefined;
    const isSameRequest = shared.receivedAtMs === last?.receivedAtMs && shared.newestMs === last.newestMs;
    const isSingleQueue = Math.min(closestMs, otherMs) >= OWN_SHARE * (next.oldestMs - shared.newestMs);
    const isLater = next.oldestMs > shared.newestMs && next.receivedAtMs + MARGIN_MS <= horizonMs;
    return isSameRequest && isSingleQueue && isLater ? next : undefined;
  }

  /**
   * Returns the time before which no new series can begin, given all that had arrived by `horizonMs`.
   *
   * With a delay of 2 s, a request at 12:00:02 shows that all before 11:59:59 has come. Silence adds to that only
   * while the sender has nothing to send: an agent that has sent 12:00:00 and scrapes every 10 s gets to 12:00:09.
   */
  completeMs(horizonMs: number): number {
    if (this.#flow.state === 'behind') return Math.min(this.heldFromMs, this.#flow.completeMs);
    const nextMs = this.newestMs + this.#share * this.#forecast.shortestStepMs;
    const waitMs = this.delayMs + MARGIN_MS;
    return Math.min(this.heldFromMs, Math.max(this.heardAtMs - waitMs, Math.min(horizonMs - waitMs, nextMs)));
  }

  /** Checks whether this sender's next sample was due before a time, Unix ms, and has not arrived. */
  owesSampleBefore(timeMs: number): boolean {
    return this.newestMs + this.#forecast.longestStepMs + MARGIN_MS < timeMs;
  }

  /**
   * Checks whether its next request was due before a time, Unix ms, and has not arrived. That holds its alerts at once.
   * Dedup calls it silent only after two have failed to come, when short windows would already be empty.
   */
  isOverdue(timeMs: number): boolean {
    return this.heardAtMs + this.#forecast.longestStepMs + MARGIN_MS < timeMs;
  }

  /**
   * Returns the time up to which its alerts run without waiting any longer for single series. With a wait of 10 s that
   * is 12:00:50 at 12:01:00. The wait covers only a usual delay, so if its samples arrive 25 s late, it is 12:00:25.
   */
  deadlineMs(horizonMs: number, waitMs: number): number {
    if (this.#flow.state === 'behind') return this.#flow.completeMs - waitMs;
    const delayMs = this.heardAtMs - this.newestMs;
    const lagMs = delayMs > USUAL_DELAY_MS ? delayMs : 0;
    return Math.min(horizonMs - waitMs - lagMs, this.newestMs + this.#forecast.longestStepMs);
  }

  /** Checks whether it has been silent for `stopMs` at a time. One that is retired is gone with its series. */
  isGone(timeMs: number, stopMs: number): boolean {
    return this.heardAtMs + (this.standing === 'retired' ? Math.min(stopMs, LOOKBACK_MS) : stopMs) < timeMs;
  }

  /** Returns how far this cluster has come, unless it has reached an evaluation or is gone. */
  lastSeenAt(timeMs: number, stopMs: number): LastSeen | undefined {
    if (!this.hasClock || stopMs === 0) return undefined;
    const gap = this.#gaps.at(timeMs);
    if (gap !== undefined) return timeMs - gap.fromMs > stopMs ? undefined : { ms: gap.fromMs, isMissing: true };
    if (this.isGone(timeMs, stopMs)) return undefined;
    const flow = this.#flow;
    if (flow.state === 'behind' && flow.completeMs < timeMs) {
      // A backlog that begins to arrive at 12:10 and has come to 12:03 may show problems that ended at 12:04. So
      // rollup holds the cluster's alerts until it has passed 12:09, and is less than five minutes behind.
      const isOld = flow.completeMs < Math.max(flow.sinceMs - REFILL_MS, timeMs - LOOKBACK_MS);
      const ms = isOld ? this.#lastSeenMs(stopMs) : Math.max(this.#heard.liveMs, flow.completeMs);
      return { ms: Math.min(timeMs, ms), isMissing: isOld || this.isOverdue(timeMs) };
    }
    return this.owesSampleBefore(timeMs) ? { ms: this.newestMs, isMissing: this.isOverdue(timeMs) } : undefined;
  }

  /** Returns the earliest time at which evaluations from `nextMs` on may see it, and forgets earlier gaps. */
  keep(nextMs: number, stopMs: number): number | undefined {
    this.#gaps.forgetBefore(nextMs, stopMs);
    if (!this.hasClock || this.isGone(nextMs, stopMs)) return undefined;
    return Math.max(nextMs - 2 * stopMs, Math.min(this.#lastSeenMs(stopMs), ...this.#gaps.startsMs));
  }

  #lastSeenMs(stopMs: number): number {
    const { liveMs } = this.#heard;
    return this.#flow.state === 'behind' ? Math.max(liveMs, this.#flow.completeMs - stopMs) : liveMs;
  }

  /** Returns the time before which no series that some groups read has another sample to come, or ∞. */
  nextMsOf(groups: readonly PlannedGroup[]): number {
    return groups.reduce((ms, group) => Math.min(ms, ...this.readBy(group).map(({ nextMs }) => nextMs)), Infinity);
  }

  /**
   * Returns this sender's selections that a group reads. Rollup expects no new series from a sender that is gone, is
   * only a label, or has lost its series to another. The group then waits only for the samples that are still due.
   */
  readBy(group: PlannedGroup): readonly Selection[] {
    const read = this.selections.selectedBy(group);
    const isDone = this.standing !== 'expected' && this.standing !== 'retired';
    return isDone ? read.filter(({ nextMs }) => nextMs !== Infinity) : read;
  }

  /**
   * A sender that has always made one request per interval has no second queue that could stall. If it has sent
   * 12:00:15 and a series ends at 12:00:00, that series is left out and not late. In a pair, the standby may still
   * supply it.
   */
  #isLeftOut(lastMs: number, intervalMs: number): boolean {
    const soonestMs = OWN_SHARE * intervalMs;
    const isSingleQueue = this.kind !== 'pair' && soonestMs > 0 && this.#heard.closestMs >= soonestMs;
    return isSingleQueue && this.newestMs >= lastMs + soonestMs;
  }
}
