import { QUEUES_APART_MS } from '@tandem/prometheus/series';
import type { AbsorbedStage, TenantSeries } from '@tandem/rules/source';
import type { PlannedGroup } from '@tandem/rules/groups';

import { type Delivery, hasSamples, USUAL_DELAY_MS } from './delivery.ts';
import { SenderClock, type SenderKind, type SenderName } from './sender-clock.ts';
import { SeriesPace } from './series-pace.ts';

/** If the horizon moves further in one step, Tandem may have been away. */
const PAUSE_MS = 20_000;
/** A sender waits no longer between two attempts than it has been trying, and by default vmagent waits at most this long. */
const LONGEST_BACKOFF_MS = 60_000;
/** A silent sender counts as lacking, and keeps recording rules at the watermark, for this long. */
export const LACKING_MS = 900_000;
/** By default, dedup's watermark trails its slowest sender by the first time, and waits for a lag up to the second. */
const TRAIL_MS = 70_000;
const LONGEST_LAG_MS = 600_000;

/** The senders of a partition, and the time up to which they have been heard. */
export class Senders {
  readonly #byKey = new Map<string, SenderClock>();
  readonly #byTenant = new Map<string, readonly SenderClock[]>();
  /** The senders that had a backlog when the horizon last moved. */
  readonly #behind = new Set<SenderClock>();
  readonly #paces = new WeakMap<TenantSeries, SeriesPace>();
  /** Everything that had arrived by this time has been read, Unix ms. */
  horizonMs = -Infinity;
  /** The end of the last outage. Silence before it was not the senders' own. */
  resumedMs = -Infinity;
  /** By this time, every sender that the outage has turned away has tried again. */
  retriedMs = -Infinity;
  watermarkMs = -Infinity;
  /** Tandem was at work until this time at least, although the replayed records may end sooner. */
  #workedMs = -Infinity;
  /** By this time, all queues of a sender that is back have resumed. At the first start none has been turned away. */
  #queuesBackMs = -Infinity;
  #surveyedMs: number | undefined;

  get size(): number {
    return this.#byKey.size;
  }

  get byTenant(): ReadonlyMap<string, readonly SenderClock[]> {
    return this.#byTenant;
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

  get(key: string): SenderClock | undefined {
    return this.#byKey.get(key);
  }

  /** Returns a sender's delay, or ∞ if it is unknown. */
  delayOf(key: string): number {
    return this.#byKey.get(key)?.delayMs ?? Infinity;
  }

  /** Notes a record, and returns its sender. */
  heard(key: string, name: SenderName, delivery: Delivery, kind?: SenderKind): SenderClock {
    this.reach(delivery.receivedAtMs);
    let sender = this.#byKey.get(key);
    if (sender === undefined) {
      this.#byKey.set(key, (sender = new SenderClock(name, kind)));
      this.#byTenant.set(name.tenant, [...(this.#byTenant.get(name.tenant) ?? []), sender]);
    }
    this.#surveyedMs = undefined;
    sender.note(delivery);
    if (sender.hasBacklog) this.#behind.add(sender);
    if (hasSamples(delivery) && this.#hasCaughtUp(sender, delivery)) sender.owesOutage = false;
    return sender;
  }

  #hasCaughtUp(sender: SenderClock, { newestMs, receivedAtMs }: Delivery): boolean {
    if (sender.completeMs(-Infinity) >= this.resumedMs) return true;
    if (sender.hasBacklog) return false;
    // One exporter with old timestamps gives its sender a long delay for good, so in the end a fresh sample is enough.
    const delayMs = receivedAtMs < this.#queuesBackMs ? sender.delayMs : receivedAtMs - newestMs;
    return delayMs <= USUAL_DELAY_MS;
  }

  /** Notes that some senders will not come back. */
  end(standing: 'retired' | 'gone', isMeant: (sender: SenderClock) => boolean): void {
    for (const sender of this.#byKey.values()) {
      if (!isMeant(sender)) continue;
      sender.standing = standing;
      sender.owesOutage = false;
    }
  }

  /** Finds the requests up to a horizon that only other partitions have had a part of. */
  nextRequestsIn(partitions: readonly Senders[], horizonMs: number): ReadonlyMap<SenderClock, Delivery> {
    const nextRequests = new Map<SenderClock, Delivery>();
    for (const [key, sender] of this.#byKey) {
      for (const partition of partitions) {
        const other = partition.#byKey.get(key);
        const nextRequest = other && sender.nextRequestIn(other, horizonMs);
        if (nextRequest !== undefined) nextRequests.set(sender, nextRequest);
      }
    }
    return nextRequests;
  }

  /** Notes those requests, once the horizon has been reached. */
  follow(nextRequests: ReadonlyMap<SenderClock, Delivery>): void {
    for (const [sender, delivery] of nextRequests) sender.note(delivery);
    if (nextRequests.size > 0) this.#surveyedMs = undefined;
  }

  paceOf(stage: TenantSeries): SeriesPace {
    const known = this.#paces.get(stage);
    if (known !== undefined) return known;
    const pace = new SeriesPace();
    stage.onDropped = (series) => pace.forget(series);
    this.#paces.set(stage, pace);
    return pace;
  }

  /** Expects the samples of the series that a reload has read for new leaves, from the senders that it still knows. */
  absorb(other: Senders, stages: readonly AbsorbedStage<TenantSeries>[]): void {
    const own = new Map<unknown, SenderClock | undefined>();
    for (const [key, sender] of other.#byKey) own.set(sender, this.#byKey.get(key));
    for (const { into, from, ids } of stages) {
      this.paceOf(into).absorb(other.paceOf(from), ids, (sender, series) =>
        own.get(sender)?.selections.of(into.leavesOf(series)),
      );
    }
    this.#surveyedMs = undefined;
  }

  /** Moves the horizon. */
  reach(horizonMs: number): void {
    const pauseMs = horizonMs - Math.max(this.horizonMs, this.#workedMs);
    if (pauseMs > PAUSE_MS) {
      this.resumedMs = horizonMs;
      this.retriedMs = horizonMs + Math.min(pauseMs, LONGEST_BACKOFF_MS) + USUAL_DELAY_MS;
      if (pauseMs < Infinity) this.#queuesBackMs = horizonMs + QUEUES_APART_MS;
      const lastMs = Math.max(this.horizonMs - USUAL_DELAY_MS, this.#workedMs);
      for (const sender of this.#byKey.values())
        sender.owesOutage ||= !sender.hasBacklog && !sender.owesSampleBefore(lastMs);
    }
    this.horizonMs = Math.max(this.horizonMs, horizonMs);
    for (const sender of this.#behind) {
      if (sender.catchUp(this.horizonMs - Math.max(sender.heardAtMs, this.resumedMs))) this.#surveyedMs = undefined;
      if (!sender.hasBacklog) this.#behind.delete(sender);
    }
  }

  /**
   * After a replay, notes a tenant's last recorded evaluations. A sender that they have passed was silent.
   *
   * @param workedMs the last tick of any lane
   */
  recall(recordedOf: (tenant: string) => readonly number[], workedMs = -Infinity): void {
    this.#workedMs = workedMs;
    for (const [tenant, senders] of this.#byTenant) {
      const recordedMs = recordedOf(tenant);
      if (recordedMs.length === 0) continue;
      this.#workedMs = Math.max(this.#workedMs, ...recordedMs);
      for (const sender of senders) {
        sender.passedMs = Math.min(...recordedMs);
        // In a replay, the pause of a partition's only sender looks like an outage, unless the results went on in it.
        const lastMs = Math.max(...recordedMs, sender.hasBacklog ? workedMs : -Infinity);
        const wasAway = Math.min(this.resumedMs, sender.behindSinceMs) - lastMs > PAUSE_MS;
        if (!wasAway || sender.owesSampleBefore(Math.max(...recordedMs))) sender.owesOutage = false;
      }
    }
  }

  /** Takes over what a replay of the same records does not show. */
  inherit(previous: Senders): void {
    this.watermarkMs = previous.watermarkMs;
    this.horizonMs = Math.max(this.horizonMs, previous.horizonMs);
    this.resumedMs = previous.resumedMs;
    this.retriedMs = previous.retriedMs;
    this.#queuesBackMs = previous.#queuesBackMs;
    for (const [key, sender] of this.#byKey) {
      const { owesOutage = false, passedMs } = previous.#byKey.get(key) ?? {};
      Object.assign(sender, { owesOutage, passedMs });
    }
  }

  /** Notes a watermark, and returns the senders that it has left behind for good, and those that are retired. */
  pass(watermarkMs: number, keptMs: number): readonly SenderName[] {
    if (watermarkMs <= this.watermarkMs) return [];
    this.watermarkMs = watermarkMs;
    const gone = [...this.#byKey].filter(([, { heardAtMs }]) => heardAtMs + Math.max(LACKING_MS, keptMs) < watermarkMs);
    for (const [key, sender] of gone) {
      const { tenant } = sender.name;
      const others = this.#byTenant.get(tenant)?.filter((other) => other !== sender) ?? [];
      this.#byKey.delete(key);
      this.#behind.delete(sender);
      if (others.length === 0) this.#byTenant.delete(tenant);
      else this.#byTenant.set(tenant, others);
    }
    const retired = this.#byKey.values().filter(({ standing }) => standing === 'retired');
    return [...gone.map(([, { name }]) => name), ...retired.map(({ name }) => name)];
  }

  /**
   * Checks whether an evaluation that is due now has waited only for series or silence, and not for any backlog.
   *
   * @param groups all that advance together, because one that reads only their results waits for their senders
   */
  isPrompt(senders: readonly SenderClock[], groups: readonly PlannedGroup[], timeMs: number, nowMs: number): boolean {
    if (timeMs < this.resumedMs || nowMs > this.horizonMs + USUAL_DELAY_MS) return false;
    const isLate = (sender: SenderClock): boolean => sender.hadBacklogAfter(timeMs) || sender.delayMs > TRAIL_MS;
    // An agent's series may be in another partition. This one waits for it too, and may be the last to go on.
    const isRead = (sender: SenderClock): boolean =>
      sender.kind === 'agent' || groups.some((group) => sender.readBy(group).length > 0);
    return !senders.some((sender) => isLate(sender) && isRead(sender));
  }

  /** Brings every sender's own watermark, and the time of its next selected samples, up to date. */
  survey(stages: Iterable<TenantSeries>, watermarkMs: number, delayMs: number): void {
    if (this.#surveyedMs === watermarkMs) return;
    this.#surveyedMs = watermarkMs;
    for (const sender of this.#byKey.values()) {
      if (!sender.isResuming(this.horizonMs)) sender.follow(watermarkMs, delayMs);
      for (const selection of sender.selections.all) selection.nextMs = Infinity;
    }
    for (const stage of stages) this.#paces.get(stage)?.survey();
  }
}
