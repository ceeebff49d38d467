import type { PlannedGroup } from '../plan/planned-group.ts';
import type { Completeness } from './schedule.ts';
import { type Delivery, MARGIN_MS, Sender, type SenderName, USUAL_DELAY_MS } from './sender.ts';
import { SeriesPace } from './series-pace.ts';
import type { SourceStage } from './source-stage.ts';

/** What a source knows about the present. Times are Unix ms. */
export interface Horizon {
  /** Everything that had arrived by this time has been read. */
  readonly atMs: number;
  /** The delay that is expected of a sender which has not been heard yet. With ∞, no pace is trusted. */
  readonly newcomerDelayMs: number;
  /** How long alerts wait at most for samples that are no backlog of an outage, or ∞. */
  readonly alertDelayMs: number;
}

/** If the horizon moves further in one step, Tandem may have been away. */
const PAUSE_MS = 20_000;
/** A sender is forgotten once the watermark is this far past its newest sample. */
const FORGET_MS = 900_000;
/** By default, dedup's watermark trails its slowest sender by the first time, and waits for a lag up to the second. */
const TRAIL_MS = 70_000;
const LONGEST_LAG_MS = 600_000;

/** Tells from the senders of a partition how far each group's samples are complete (SPEC.md, "Time"). */
export class Senders {
  readonly #byKey = new Map<string, Sender>();
  readonly #paces = new WeakMap<SourceStage, SeriesPace>();
  /** Everything that had arrived by this time has been read, Unix ms. */
  horizonMs = -Infinity;
  /** The end of the last pause. */
  #resumedMs = -Infinity;
  /** The senders that have no backlog from the pauses so far, so their silence is their own. */
  readonly #withoutBacklog = new Set<Sender>();
  /** Tandem was at work until this time at least, although the replayed records may end sooner. */
  #workedMs = -Infinity;
  #watermarkMs = -Infinity;
  #isSurveyed = false;

  get size(): number {
    return this.#byKey.size;
  }

  /** The delay of the fastest sender, or ∞. */
  get shortestDelayMs(): number {
    return [...this.#byKey.values()].reduce((leastMs, { delayMs }) => Math.min(leastMs, delayMs), Infinity);
  }

  /** The time at which groups begin if dedup has written no watermark, as after a single request, or −∞. */
  get beginningMs(): number {
    if (this.size === 0) return -Infinity;
    const oldestMs = Math.min(...Array.from(this.#byKey.values(), (sender) => sender.completeMs(-Infinity)));
    return Math.max(oldestMs, this.horizonMs - LONGEST_LAG_MS) - TRAIL_MS;
  }

  /** Returns a sender's delay, or ∞ if it is unknown. */
  delayOf(key: string): number {
    return this.#byKey.get(key)?.delayMs ?? Infinity;
  }

  /** Notes a record, and returns its sender. */
  heard(key: string, name: SenderName, delivery: Delivery): Sender {
    const sender = this.#byKey.get(key) ?? new Sender(name);
    this.reach(delivery.receivedAtMs);
    this.#byKey.set(key, sender);
    this.#isSurveyed = false;
    sender.note(delivery);
    if (delivery.oldestMs === Infinity) return sender;
    const hasCaughtUp = sender.delayMs <= USUAL_DELAY_MS || sender.completeMs(-Infinity) >= this.#resumedMs;
    if (hasCaughtUp) this.#withoutBacklog.add(sender);
    else this.#withoutBacklog.delete(sender);
    return sender;
  }

  /** Finds the requests up to a horizon that only other partitions have had a part of. */
  sequelsIn(partitions: readonly Senders[], horizonMs: number): ReadonlyMap<Sender, Delivery> {
    const sequels = new Map<Sender, Delivery>();
    for (const [key, sender] of this.#byKey) {
      for (const partition of partitions) {
        const other = partition.#byKey.get(key);
        const sequel = other && sender.sequelIn(other, horizonMs);
        if (sequel !== undefined) sequels.set(sender, sequel);
      }
    }
    return sequels;
  }

  /** Notes those requests, once the horizon has been reached. */
  follow(sequels: ReadonlyMap<Sender, Delivery>): void {
    for (const [sender, delivery] of sequels) sender.note(delivery);
    this.#isSurveyed &&= sequels.size === 0;
  }

  paceOf(stage: SourceStage): SeriesPace {
    const pace = this.#paces.get(stage) ?? new SeriesPace();
    this.#paces.set(stage, pace);
    return pace;
  }

  /** Moves the horizon. */
  reach(horizonMs: number): void {
    if (horizonMs > this.horizonMs + PAUSE_MS) {
      this.#resumedMs = horizonMs;
      for (const sender of this.#withoutBacklog) if (!this.#wasBehind(sender)) this.#withoutBacklog.delete(sender);
    }
    this.horizonMs = Math.max(this.horizonMs, horizonMs);
  }

  /** After a replay, notes the last recorded evaluation of each group. A sender that they have passed was silent. */
  recall(recordedMs: readonly number[]): void {
    if (recordedMs.length === 0) return;
    this.pass(Math.min(...recordedMs));
    this.#workedMs = Math.max(...recordedMs);
    for (const sender of this.#byKey.values()) if (sender.isBehind(this.#workedMs)) this.#withoutBacklog.add(sender);
  }

  #wasBehind(sender: Sender): boolean {
    return sender.isBehind(Math.max(this.horizonMs - USUAL_DELAY_MS, this.#workedMs));
  }

  /** Notes a watermark, and returns the senders that are forgotten with it. */
  pass(watermarkMs: number): readonly SenderName[] {
    if (watermarkMs <= this.#watermarkMs) return [];
    this.#watermarkMs = watermarkMs;
    this.#isSurveyed = false;
    const gone = [...this.#byKey].filter(([, { newestMs }]) => newestMs + FORGET_MS < watermarkMs);
    for (const [key, sender] of gone) {
      this.#byKey.delete(key);
      this.#withoutBacklog.delete(sender);
    }
    return gone.map(([, { name }]) => name);
  }

  /** Returns a function that gives the time up to which a group has all of its samples, Unix ms. */
  completeness(stages: Iterable<SourceStage>, { atMs, newcomerDelayMs, alertDelayMs }: Horizon): Completeness {
    this.#survey(stages);
    const limits: { readonly sender: Sender; readonly completeMs: number; readonly isGivenUp: boolean }[] = [];
    let allMs = atMs - newcomerDelayMs - MARGIN_MS;
    let backlogMs = Infinity;
    for (const sender of this.#byKey.values()) {
      sender.settle(atMs);
      const completeMs = sender.completeMs(atMs);
      const isGivenUp = sender.isBehind(this.#watermarkMs);
      const hasBacklog = completeMs < this.#resumedMs && !isGivenUp && !this.#withoutBacklog.has(sender);
      // Any sender may begin a series that a group selects. Only one that falls behind on its own is not waited for.
      if (hasBacklog) backlogMs = Math.min(backlogMs, completeMs);
      else if (sender.delayMs <= USUAL_DELAY_MS) allMs = Math.min(allMs, atMs - sender.delayMs - MARGIN_MS);
      if (!sender.isBehind(atMs - USUAL_DELAY_MS)) allMs = Math.min(allMs, sender.heldFromMs);
      limits.push({ sender, completeMs, isGivenUp });
    }
    return (group, isUrgent) => {
      let leastMs = allMs;
      for (const { sender, completeMs, isGivenUp } of limits) {
        // Other groups keep the watermark's distance, so that they lose less if the sender returns.
        if (isGivenUp && isUrgent) continue;
        for (const { nextMs } of sender.readBy(group)) leastMs = Math.min(leastMs, completeMs, nextMs);
      }
      return Math.min(backlogMs, isUrgent ? Math.max(leastMs, atMs - alertDelayMs) : leastMs) - 1;
    };
  }

  /** Checks whether an evaluation that is due now has waited only for series or silence, and not for any backlog. */
  isPrompt(group: PlannedGroup, timeMs: number, nowMs: number): boolean {
    if (timeMs < this.#resumedMs || nowMs > this.horizonMs + USUAL_DELAY_MS) return false;
    const isLate = ({ backlogAtMs, delayMs }: Sender): boolean => backlogAtMs > timeMs || delayMs > TRAIL_MS;
    return ![...this.#byKey.values()].some((sender) => isLate(sender) && sender.readBy(group).length > 0);
  }

  /** Returns the senders that a group reads and that have not come as far as its evaluation. */
  missing(group: PlannedGroup, timeMs: number): readonly SenderName[] {
    const missing = new Map<string, SenderName>();
    for (const sender of this.#byKey.values()) {
      if (!sender.isBehind(timeMs) || sender.readBy(group).length === 0) continue;
      sender.missedMs.set(group.id, timeMs);
      missing.set(JSON.stringify(sender.name), sender.name);
    }
    return [...missing.values()];
  }

  #survey(stages: Iterable<SourceStage>): void {
    if (this.#isSurveyed) return;
    this.#isSurveyed = true;
    for (const { selections } of this.#byKey.values()) for (const selection of selections) selection.nextMs = Infinity;
    for (const stage of stages) this.#paces.get(stage)?.survey(this.#watermarkMs);
  }
}
