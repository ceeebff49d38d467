import {
  type Alert,
  AlertTable,
  type FlushedAlert,
  type Group,
  GroupOpenings,
  type GroupRef,
  type GroupTable,
  type Inhibitor,
  isEndedBySender,
  isResolved,
  isSameOpening,
  type SilenceTable,
} from '@tandem/alertmanager';

import type { DecodedAlertRecord } from './alert-codec.ts';
import { AlertSenders } from './alert-senders.ts';
import { AlertnameLimit } from './alertname-limit.ts';
import { Outbox } from './outbox.ts';
import { ReplicaVotes } from './replica-votes.ts';

/** The tables that alerts are sorted into under one configuration. */
export interface Grouping {
  readonly groups: GroupTable;
  readonly inhibitor: Inhibitor;
  /** Checks whether the group's last notification said that the alert fires, or an instance may have sent one unrecorded. */
  readonly mayShowFiring?: (group: GroupRef, alert: Alert) => boolean;
}

/** A group needs a timer because it `opened`, or its timer is `stale` because its ticks moved or it ended. */
export interface TimerChange {
  readonly kind: 'opened' | 'stale';
  readonly id: string;
}

/** Time to wait for another instance to write a missing record before writing it here. */
const REPAIR_AFTER_MS = 1000;
/** Time for which an ended group is remembered. */
const ENDED_MS = 24 * 3_600_000;
/** Prometheus repeats a resolution for this long. If the alert were forgotten, its group would report it again. */
const REPEATED_MS = 15 * 60_000;

/**
 * This instance's view of the cluster's alerts and groups (see "The log of alerts" in libs/alertmanager/SPEC.md).
 *
 * The state is passive. It queues the records to append in its outbox, and returns the timer changes that the caller
 * must pass to the dispatcher.
 */
export class AlertsState {
  readonly alerts = new AlertTable();
  readonly openings = new GroupOpenings();
  readonly outbox = new Outbox();
  readonly senders = new AlertSenders();
  readonly votes = new ReplicaVotes();
  readonly limit: AlertnameLimit;
  /** Learns of each alert that has left the table. */
  onForgotten: ((fingerprint: string) => void) | undefined;
  /** Learns of each version of an alert, once there are groups. */
  onReceived: ((fingerprint: string, before: Alert | undefined, alert: Alert) => void) | undefined;
  readonly #instance: string;
  readonly #silences: SilenceTable;
  /**
   * Local groups whose opening is missing from the log.
   * This map and the next three store when the gap was noticed.
   */
  readonly #unloggedGroups = new Map<string, number>();
  /** Groups that are open in the log but have no alerts here. */
  readonly #remoteGroups = new Map<string, number>();
  /**
   * Alerts and groups whose last record lacks part of their merged state. Its writer may be unaware of that, if
   * compaction removed a record that this instance has read.
   */
  readonly #incompleteAlerts = new Map<string, number>();
  readonly #incompleteGroups = new Map<string, number>();
  #grouping: Grouping | undefined;

  constructor(instance: string, silences: SilenceTable, perAlertnameLimit: number) {
    this.#instance = instance;
    this.#silences = silences;
    this.limit = new AlertnameLimit(perAlertnameLimit);
  }

  /** The active groups. There are none until `setGrouping` is called. */
  get groups(): GroupTable | undefined {
    return this.#grouping?.groups;
  }

  /** Switches to a grouping that is already populated, and ends the groups that no longer exist. */
  setGrouping(grouping: Grouping, nowMs: number): void {
    const before = this.#grouping?.groups;
    this.#grouping = grouping;
    this.#unloggedGroups.clear();
    this.#remoteGroups.clear();
    for (const group of grouping.groups.values()) this.#alignTicks(group, nowMs);
    for (const { id } of before?.values() ?? []) if (grouping.groups.get(id) === undefined) this.groupEnded(id);
  }

  /**
   * Accepts an alert that was posted to this instance.
   *
   * @param mayBeBehind whether the log may have records that this instance cannot read now
   */
  receive(fingerprint: string, alert: Alert, nowMs: number, mayBeBehind = false): readonly TimerChange[] {
    const before = this.alerts.get(fingerprint);
    this.limit.add(fingerprint, alert);
    this.senders.postedHere(fingerprint, alert);
    const merged = this.alerts.received(fingerprint, alert, nowMs, mayBeBehind);
    if (merged === undefined) return [];
    this.outbox.received(fingerprint);
    this.#incompleteAlerts.set(fingerprint, nowMs);
    const changes = this.#put(fingerprint, before, merged, nowMs);
    for (const { kind, id } of changes) if (kind === 'opened') this.#queueOpening(id);
    return changes;
  }

  /** Applies a record from the `alerts` topic. */
  apply(record: Exclude<DecodedAlertRecord, { kind: 'unreadable' }>, appendedAtMs: number): readonly TimerChange[] {
    switch (record.kind) {
      case 'alert':
        return this.#applyAlert(record, appendedAtMs);
      case 'alert-forgotten':
        this.#applyForgotten(record.fingerprint, appendedAtMs);
        return [];
      case 'group-opened':
        return this.#applyOpened(record, appendedAtMs);
      case 'group-ended':
        return this.#applyEnded(record.id, appendedAtMs);
    }
  }

  /** Applies a record that later ones may overrule. It reaches the groups only with the next `setGrouping`. */
  replay(record: Exclude<DecodedAlertRecord, { kind: 'unreadable' }>, appendedAtMs: number): void {
    const grouping = this.#grouping;
    this.#grouping = undefined;
    this.apply(record, appendedAtMs);
    this.#grouping = grouping;
  }

  /** Notes that a local group has ended, and queues its tombstone if the log has its opening. */
  groupEnded(id: string): void {
    this.#unloggedGroups.delete(id);
    if (this.openings.ended(id)) this.outbox.groupEnded(id);
    else this.outbox.cancelOpening(id);
  }

  /**
   * Keeps alerts in a group whose receiver has just been told that they fire. While the attempts went on, a peer may
   * have seen them end untold, and ended the group.
   */
  keepTold(id: string, told: readonly FlushedAlert[], nowMs: number): void {
    const groups = this.#grouping?.groups;
    for (const alert of told) {
      const { fingerprint, resolved } = alert;
      if (groups === undefined || resolved || groups.get(id)?.alerts.has(fingerprint) === true) continue;
      const opened = groups.restore(this.alerts.get(fingerprint) ?? alert, fingerprint, (group) => group.id === id);
      for (const group of opened) this.#alignTicks(group, nowMs);
    }
  }

  /** Queues the missing records that no other instance has written in time. */
  repairLog(nowMs: number): readonly TimerChange[] {
    forEachDue(this.#unloggedGroups, nowMs, (id) => this.#queueOpening(id));
    forEachDue(this.#incompleteAlerts, nowMs, (fingerprint) => this.outbox.incomplete(fingerprint));
    forEachDue(this.#incompleteGroups, nowMs, (id) => {
      const winner = this.openings.get(id);
      if (winner !== undefined) this.outbox.groupOpened(id, winner);
    });
    const remoteGroups = new Set<string>();
    forEachDue(this.#remoteGroups, nowMs, (id) => remoteGroups.add(id));
    for (const id of remoteGroups) this.#remoteGroups.delete(id);
    // The opening was read only after its alerts. The instance that saw them fire may have died before it resolved them.
    const hasEndedSince = ({ id }: GroupRef, { endsAtMs }: Alert): boolean =>
      remoteGroups.has(id) && endsAtMs >= (this.openings.get(id)?.openedAtMs ?? Infinity);
    return remoteGroups.size > 0 ? this.#restoreResolved(hasEndedSince, nowMs) : [];
  }

  /**
   * Queues tombstones for orphaned groups and for resolved alerts that have left all their groups. It takes up a group
   * instead if a peer has told its receiver of an alert after that had left it here.
   */
  collect(nowMs: number): readonly TimerChange[] {
    if (this.#grouping === undefined) return [];
    const { groups, mayShowFiring } = this.#grouping;
    this.openings.forgetEnded(nowMs - ENDED_MS);
    const orphans = new Set([...this.openings.ids()].filter((id) => groups.get(id) === undefined));
    const isOwed = (group: GroupRef, alert: Alert): boolean =>
      orphans.has(group.id) && mayShowFiring?.(group, alert) === true;
    const changes = orphans.size > 0 ? this.#restoreResolved(isOwed, nowMs) : [];
    // A group whose opening has just been read may yet get the alerts that have ended since, and owe their resolution.
    let settledMs = nowMs;
    for (const id of this.openings.ids()) {
      if (this.#remoteGroups.has(id)) settledMs = Math.min(settledMs, (this.openings.get(id)?.openedAtMs ?? nowMs) - 1);
      else if (groups.get(id) === undefined) this.outbox.groupEnded(id);
    }
    for (const [fingerprint, alert] of this.alerts.entries()) {
      const isOver = isResolved(alert, Math.min(settledMs, isEndedBySender(alert) ? nowMs - REPEATED_MS : nowMs));
      if (isOver && !groups.holds(alert, fingerprint)) this.outbox.forgotten(fingerprint);
    }
    return changes;
  }

  /** Queues tombstones for those of some alerts that have resolved and left all their groups, however recently. */
  collectEarly(fingerprints: Iterable<string>, nowMs: number): void {
    for (const fingerprint of fingerprints) {
      const alert = this.alerts.get(fingerprint);
      if (alert === undefined || !isResolved(alert, nowMs)) continue;
      if (this.#grouping?.groups.holds(alert, fingerprint) === false) this.outbox.forgotten(fingerprint);
    }
  }

  #applyAlert(
    { fingerprint, alert: record, receivedBy }: Extract<DecodedAlertRecord, { kind: 'alert' }>,
    appendedAtMs: number,
  ): readonly TimerChange[] {
    const before = this.alerts.get(fingerprint);
    const { alert, isComplete: isWhole } = this.alerts.apply(fingerprint, record, appendedAtMs);
    if (!isWhole && receivedBy === this.#instance) this.outbox.incomplete(fingerprint);
    if (!isWhole || this.alerts.pending(fingerprint) !== undefined)
      this.#incompleteAlerts.set(fingerprint, appendedAtMs);
    else this.#incompleteAlerts.delete(fingerprint);
    this.limit.add(fingerprint, record);
    // The same post, which a sender gives to every instance, is no news where it was taken too.
    const isLater = alert.updatedAtMs !== before?.updatedAtMs && this.senders.of(fingerprint).isViaPeer;
    if (isLater || alert.endsAtMs !== before?.endsAtMs) {
      if (receivedBy === this.#instance) this.senders.postedHere(fingerprint, record);
      else this.senders.postedToPeer(fingerprint, record, receivedBy);
    }
    return this.#put(fingerprint, before, alert, appendedAtMs);
  }

  #applyForgotten(fingerprint: string, appendedAtMs: number): void {
    const alert = this.alerts.get(fingerprint);
    if (alert === undefined) return;
    if (this.alerts.forget(fingerprint, appendedAtMs)) {
      this.#grouping?.inhibitor.delete(fingerprint, alert.labels);
      this.#grouping?.groups.forget(fingerprint);
      this.#silences.forgetAlert(fingerprint);
      this.limit.delete(fingerprint, alert);
      this.onForgotten?.(fingerprint);
      this.senders.forget(fingerprint);
      this.votes.forget(fingerprint);
      this.#incompleteAlerts.delete(fingerprint);
    } else {
      this.#incompleteAlerts.set(fingerprint, appendedAtMs);
    }
  }

  #applyOpened(
    { id, opening, openedBy }: Extract<DecodedAlertRecord, { kind: 'group-opened' }>,
    appendedAtMs: number,
  ): readonly TimerChange[] {
    const isOwn = openedBy === this.#instance;
    const winner = this.openings.opened(id, opening);
    const group = this.#grouping?.groups.get(id);
    if (isOwn && this.#grouping !== undefined && group === undefined) {
      // The group ended before its opening was read back.
      this.groupEnded(id);
      return [];
    }
    // Compaction keeps only the last record, so that record must have the winning opening.
    if (isSameOpening(winner, opening)) this.#incompleteGroups.delete(id);
    else if (isOwn) this.outbox.groupOpened(id, winner);
    else this.#incompleteGroups.set(id, appendedAtMs);
    if (group !== undefined) return this.#alignTicks(group, appendedAtMs);
    if (this.#grouping !== undefined) this.#remoteGroups.set(id, appendedAtMs);
    return [];
  }

  #applyEnded(id: string, appendedAtMs: number): readonly TimerChange[] {
    this.openings.ended(id);
    this.#incompleteGroups.delete(id);
    this.#remoteGroups.delete(id);
    const grouping = this.#grouping;
    if (grouping?.groups.get(id) === undefined) return [];
    if (grouping.groups.ended(id, appendedAtMs)) {
      this.#unloggedGroups.delete(id);
      return [{ kind: 'stale', id }];
    }
    // Firing alerts have arrived since, so the group continues and its opening must be written again.
    this.#unloggedGroups.set(id, appendedAtMs);
    this.#queueOpening(id);
    return [];
  }

  #put(fingerprint: string, before: Alert | undefined, alert: Alert, atMs: number): readonly TimerChange[] {
    const isSameEpisode = before !== undefined && alert.startsAtMs <= before.endsAtMs;
    this.senders.merged(fingerprint, alert, isSameEpisode);
    const grouping = this.#grouping;
    if (grouping === undefined) return [];
    this.onReceived?.(fingerprint, before, alert);
    grouping.inhibitor.put(fingerprint, alert);
    // Another copy of a resolution must not bring the alert back to a group that has reported it.
    const wasResolved = isSameEpisode && isResolved(before, atMs);
    if (wasResolved && isResolved(alert, atMs)) {
      grouping.groups.refresh(alert, fingerprint);
      return [];
    }
    const opened = grouping.groups.put(alert, atMs, fingerprint);
    if (!isResolved(alert, atMs)) return this.#opened(opened, atMs);
    // An alert that has resolved by the time it is read still belongs to any of its groups that is open in the log.
    // After a start without the log, only the notification log shows which those are.
    const isAwaited = (group: GroupRef): boolean =>
      this.openings.get(group.id) !== undefined ||
      (before === undefined && grouping.mayShowFiring?.(group, alert) === true);
    const restored = grouping.groups.restore(alert, fingerprint, isAwaited);
    return this.#opened(restored, atMs);
  }

  /** Adds resolved alerts to the groups that await them. */
  #restoreResolved(awaits: (group: GroupRef, alert: Alert) => boolean, nowMs: number): readonly TimerChange[] {
    const grouping = this.#grouping;
    if (grouping === undefined) return [];
    const changes: TimerChange[] = [];
    for (const [fingerprint, alert] of this.alerts.entries()) {
      if (!isResolved(alert, nowMs)) continue;
      const opened = grouping.groups.restore(alert, fingerprint, (group) => awaits(group, alert));
      changes.push(...this.#opened(opened, nowMs));
    }
    return changes;
  }

  #opened(groups: readonly Group[], atMs: number): readonly TimerChange[] {
    return groups.flatMap((group) => [{ kind: 'opened' as const, id: group.id }, ...this.#alignTicks(group, atMs)]);
  }

  /** Aligns a group's ticks with its opening in the log. Until there is one, the group keeps its local timing. */
  #alignTicks({ id, schedule }: Group, atMs: number): readonly TimerChange[] {
    const winner = this.openings.get(id);
    this.#remoteGroups.delete(id);
    if (winner === undefined) {
      this.#unloggedGroups.set(id, this.#unloggedGroups.get(id) ?? atMs);
      return [];
    }
    this.#unloggedGroups.delete(id);
    if (winner.openedAtMs === schedule.openedAtMs && winner.firstStartsAtMs === schedule.firstStartsAtMs) return [];
    this.#grouping?.groups.openedAt(id, winner.openedAtMs, winner.firstStartsAtMs);
    return [{ kind: 'stale', id }];
  }

  #queueOpening(id: string): void {
    const group = this.#grouping?.groups.get(id);
    if (group === undefined || this.openings.get(id) !== undefined) return;
    this.outbox.groupOpened(id, this.openings.nextOpening(id, group.schedule));
  }
}

/** Runs `work` for each key that has waited long enough, and restarts its wait. */
function forEachDue(waiting: Map<string, number>, nowMs: number, work: (key: string) => void): void {
  for (const [key, sinceMs] of waiting) {
    if (nowMs - sinceMs < REPAIR_AFTER_MS) continue;
    waiting.set(key, nowMs);
    work(key);
  }
}
