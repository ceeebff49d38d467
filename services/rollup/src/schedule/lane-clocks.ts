// When a lane's evaluations run, and which clusters they lack (SPEC.md, "Time").
import type { RuleWindows } from '@tandem/rules/source';
import { hasAlertingRules, hasLanePerCluster, type PlannedGroup } from '@tandem/rules/groups';
import { clusterOf, isRecordingLane, type Lane, tenantOf } from '@tandem/rules/lanes';

import { MARGIN_MS, USUAL_DELAY_MS } from './delivery.ts';
import { isAwaited, type LinkedGroups } from './linked-groups.ts';
import type { Clocks } from './schedule.ts';
import type { SenderClock } from './sender-clock.ts';
import { LACKING_MS, type Senders } from './senders.ts';
import { reasonOf, type Wait } from './waits.ts';

/** How long evaluations wait, in ms. */
export interface Waiting {
  readonly watermarkDelayMs: number;
  /** How long a tenant's recording rules wait for a silent sender. */
  readonly patienceMs: number;
  /** How long alerts wait for samples that are no backlog of an outage, or ∞. */
  readonly alertDelayMs: number;
  /** How long the clock of a silent cluster stands still before the cluster counts as gone. */
  readonly stopMs: number;
  /** Holds back what would run too far ahead of the other sources. */
  readonly lead?: { limit(timeMs: number, groups: readonly PlannedGroup[], lane?: Lane): number };
}

/** What a source knows about the present. Times are Unix ms. */
export interface Horizon {
  /** Everything that had arrived by this time has been read. */
  readonly atMs: number;
  /** The delay that is expected of a sender which has not been heard yet. */
  readonly newcomerDelayMs: number;
}

interface Present {
  readonly senders: Senders;
  readonly windows: RuleWindows;
  readonly waiting: Waiting;
  readonly watermarkMs: number;
  readonly horizon: Horizon | undefined;
}

/** The clocks of a source's lanes at one moment. Each depends only on the lane's own senders. */
export class LaneClocks implements Clocks {
  readonly #present: Present;
  readonly #atMs: number;
  readonly #watermarkMs: number;

  constructor(present: Present) {
    this.#present = present;
    this.#atMs = present.horizon?.atMs ?? -Infinity;
    this.#watermarkMs = Math.max(present.watermarkMs, present.senders.watermarkMs);
  }

  lanesOf({ laneScheme, group }: PlannedGroup): Iterable<Lane> {
    const { senders, windows } = this.#present;
    const all = senders.byTenant;
    const tenants = group.tenant === undefined ? all.keys() : [group.tenant].filter((tenant) => all.has(tenant));
    const clustersOf = (tenant: string): readonly string[] => [
      ...(all.get(tenant) ?? []).map(({ name }) => name.cluster),
      ...(windows.stages.get(tenant)?.shares.keys() ?? []),
    ];
    return [...tenants].flatMap((tenant) => laneScheme.lanesOf(tenant, () => clustersOf(tenant)));
  }

  ofOthers({ groups }: LinkedGroups): number {
    const { waiting, horizon } = this.#present;
    const delayMs = (horizon?.newcomerDelayMs ?? 0) + MARGIN_MS;
    const timeMs = this.#atMs - Math.min(delayMs, groups.some(hasAlertingRules) ? waiting.alertDelayMs : Infinity) - 1;
    return waiting.lead?.limit(timeMs, groups) ?? timeMs;
  }

  of(lane: Lane, { groups }: LinkedGroups): number | undefined {
    const { lead } = this.#present.waiting;
    const timeMs = this.#of(lane, groups);
    if (timeMs === undefined || lead === undefined) return timeMs;
    return Math.max(lead.limit(timeMs, groups, lane), clusterOf(lane) === undefined ? this.#watermarkMs : -Infinity);
  }

  /** Says why a lane is not complete up to a time, Unix ms. */
  waitOf(lane: Lane, { groups }: LinkedGroups, dueMs: number): Wait {
    const { horizonMs, resumedMs } = this.#present.senders;
    const sender = this.#slowestOf(lane, groups, dueMs);
    if (sender === undefined) return { lane, reason: 'watermark', cluster: '' };
    const reason = reasonOf({
      isComplete: (this.#of(lane, groups) ?? Infinity) >= dueMs,
      owesOutage: sender.owesOutage && sender.completeMs(horizonMs) < resumedMs,
      hasBacklog: sender.hasBacklog || sender.delayMs > USUAL_DELAY_MS,
      isSilent: sender.isOverdue(horizonMs - USUAL_DELAY_MS),
      isHeld: sender.heldFromMs <= dueMs,
      hasSeriesDue: sender.nextMsOf(groups) <= dueMs,
    });
    return { lane, reason, cluster: sender.name.cluster };
  }

  /** Finds the sender that would hold a lane back longest by itself, or else the one that holds its watermark. */
  #slowestOf(lane: Lane, groups: readonly PlannedGroup[], dueMs: number): SenderClock | undefined {
    const own = this.sendersOf(lane);
    const lacksSeries = (sender: SenderClock): number => Number(sender.nextMsOf(groups) <= dueMs);
    const [slowest] = own
      .map((sender) => ({ sender, ms: this.#of(lane, groups, [sender]) ?? Infinity }))
      .filter(({ ms }) => ms < dueMs)
      .sort((a, b) => a.ms - b.ms || lacksSeries(b.sender) - lacksSeries(a.sender));
    const sending = own.filter((sender) => !sender.isOverdue(this.#present.senders.horizonMs - USUAL_DELAY_MS));
    return slowest?.sender ?? sending.sort((a, b) => a.watermarkMs - b.watermarkMs)[0];
  }

  #of(lane: Lane, groups: readonly PlannedGroup[], own = this.sendersOf(lane)): number | undefined {
    const { senders, windows, waiting } = this.#present;
    senders.survey(windows.stages.values(), this.#watermarkMs, waiting.watermarkDelayMs);
    const isTenant = clusterOf(lane) === undefined;
    const isUrgent = !isRecordingLane(lane) && isAwaited({ groups }, isTenant ? 'tenant' : 'cluster');
    if (isTenant) return this.#ofAll(own, groups, isUrgent);
    const ownGroups = groups.filter(hasLanePerCluster);
    if (waiting.stopMs === 0) return this.#ofAll(own, ownGroups, isUrgent);
    const times = own.flatMap((sender) => {
      // Other senders may have series of many clusters, or share one.
      if (!sender.hasClock || !this.#isOwn(sender, lane)) return this.#ofAll([sender], ownGroups, isUrgent);
      // Dedup holds the watermark back while a backlog may come, and does not move it in an idle partition. A retired
      // cluster will send no backlog, so rollup measures its silence by the horizon instead.
      const usualMs = sender.standing === 'retired' ? this.#atMs - waiting.watermarkDelayMs : -Infinity;
      const nowMs = Math.max(usualMs, this.#watermarkMs);
      return sender.isGone(nowMs, waiting.stopMs) ? [] : this.#ofPair(sender, ownGroups, isUrgent);
    });
    // The bound is for a cluster that sends, but never catches up. Memory and restarts grow with its lag.
    return times.length === 0 ? undefined : Math.max(Math.min(...times), this.#watermarkMs - 2 * waiting.stopMs);
  }

  #isOwn({ name: { tenant, cluster } }: SenderClock, lane: Lane): boolean {
    const own = clusterOf(lane);
    return cluster === own || this.#present.windows.stages.get(tenant)?.clusterOfSender(cluster) === own;
  }

  sendersOf(lane: Lane): readonly SenderClock[] {
    const { senders, windows } = this.#present;
    const all = senders.byTenant.get(tenantOf(lane)) ?? [];
    const cluster = clusterOf(lane);
    if (cluster === undefined) return all;
    const pairs = windows.stages.get(tenantOf(lane))?.shares.get(cluster);
    return all.filter(({ name }) => name.cluster === cluster || pairs?.has(name.cluster) === true);
  }

  /** The clock of one cluster. It stops when the cluster does. */
  #ofPair(sender: SenderClock, groups: readonly PlannedGroup[], isUrgent: boolean): number {
    const { alertDelayMs } = this.#present.waiting;
    const exactMs = Math.min(sender.completeMs(this.#atMs), sender.nextMsOf(groups));
    const latestMs = isUrgent ? sender.deadlineMs(this.#atMs, alertDelayMs) : -Infinity;
    const shownMs = isUrgent ? Math.min(sender.backlogReachedMs, sender.nextMsOf(groups)) : -Infinity;
    const awaitedMs = sender.isResuming(this.#present.senders.horizonMs) ? sender.nextMsOf(groups) : Infinity;
    return Math.max(sender.watermarkMs, exactMs - 1, shownMs - 1, Math.min(latestMs, awaitedMs) - 1);
  }

  /** The clock of several senders, which goes on without one that is silent or far behind. */
  #ofAll(own: readonly SenderClock[], groups: readonly PlannedGroup[], isUrgent: boolean): number {
    const { senders, waiting } = this.#present;
    const { horizonMs, resumedMs, retriedMs } = senders;
    const atMs = this.#atMs;
    const awaited = own.filter(({ heardAtMs }) => horizonMs - Math.max(heardAtMs, resumedMs) < waiting.patienceMs);
    const ownMs = Math.min(horizonMs - waiting.watermarkDelayMs, ...awaited.map(({ watermarkMs }) => watermarkMs));
    const watermarkMs = Math.max(this.#watermarkMs, ownMs);
    let exactMs = atMs;
    let outageMs = Infinity;
    for (const sender of own) {
      const completeMs = sender.completeMs(atMs);
      const isGivenUp = sender.owesSampleBefore(Math.max(watermarkMs, sender.passedMs ?? watermarkMs));
      const hasDied = sender.heardAtMs < resumedMs && horizonMs > retriedMs;
      // Any sender may begin a series that a group selects. Only one that falls behind on its own is not waited for.
      if (sender.owesOutage && !isGivenUp && !(isUrgent && hasDied) && completeMs < resumedMs)
        outageMs = Math.min(outageMs, completeMs);
      else if (sender.delayMs <= USUAL_DELAY_MS) exactMs = Math.min(exactMs, atMs - sender.delayMs - MARGIN_MS);
      if (!sender.owesSampleBefore(atMs - USUAL_DELAY_MS)) exactMs = Math.min(exactMs, sender.heldFromMs);
      // Recording rules keep the watermark's distance for a while, so that they lose less if the sender returns.
      const mayReturn = sender.isMissed && sender.newestMs + LACKING_MS >= watermarkMs;
      if (isGivenUp && (isUrgent || !mayReturn)) continue;
      if (groups.some((group) => sender.readBy(group).length > 0))
        exactMs = Math.min(exactMs, completeMs, sender.nextMsOf(groups));
    }
    const latestMs = isUrgent ? atMs - waiting.alertDelayMs : -Infinity;
    return Math.max(watermarkMs, Math.min(outageMs, Math.max(exactMs, latestMs)) - 1);
  }
}
