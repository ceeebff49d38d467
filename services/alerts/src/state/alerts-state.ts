import {
  AlertTable,
  GroupOpenings,
  isResolved,
  isSameOpening,
  type Alert,
  type Group,
  type GroupTable,
  type Inhibitor,
} from '@tandem/alertmanager';

import { type DecodedAlertRecord } from '../log/alert-codec.ts';
import { Outbox } from './outbox.ts';

/** The tables that alerts are sorted into under one configuration. */
export interface Grouping {
  readonly groups: GroupTable;
  readonly inhibitor: Inhibitor;
  /** An alert came, at a log time. @returns the groups it opened */
  put(alert: Alert, atMs: number, fingerprint: string): readonly Group[];
  /** Groups were opened otherwise, and tick from now on. */
  watch(opened: readonly Group[]): void;
  /** The ticks of a group are other ones from now on, or it is gone. */
  retimed(id: string): void;
}

/** Time to wait for another instance to write a missing record before writing it here. */
const SETTLE_MS = 1000;
/** Time for which an ended group is remembered. */
const ENDED_MS = 24 * 3_600_000;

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
  readonly #instance: string;
  readonly #onForgotten: (fingerprint: string, alert: Alert) => void;
  /**
   * Local groups whose opening is missing from the log. This map and the next three hold the time that was noticed.
   */
  readonly #unsettled = new Map<string, number>();
  /** Groups that are open in the log but have no alerts here. */
  readonly #unheld = new Map<string, number>();
  /**
   * Alerts and groups whose last record lacks part of their merged state. Its writer may be unaware of that, if
   * compaction removed a record that this instance has read.
   */
  readonly #doubtfulAlerts = new Map<string, number>();
  readonly #doubtfulGroups = new Map<string, number>();
  #grouping: Grouping | undefined;

  constructor(instance: string, onForgotten: (fingerprint: string, alert: Alert) => void) {
    this.#instance = instance;
    this.#onForgotten = onForgotten;
  }

  /** Switches to a grouping that is already populated, and ends the groups that no longer exist. */
  use(grouping: Grouping, nowMs: number): void {
    const before = this.#grouping?.groups;
    this.#grouping = grouping;
    this.#unsettled.clear();
    this.#unheld.clear();
    for (const group of grouping.groups.values()) this.#adopt(group, nowMs);
    for (const { id } of before?.values() ?? []) if (grouping.groups.get(id) === undefined) this.groupEnded(id);
  }

  /** Accepts an alert that was posted to this instance. */
  receive(fingerprint: string, alert: Alert, nowMs: number): void {
    const known = this.alerts.received(fingerprint, alert, nowMs);
    if (known === undefined) return;
    this.outbox.received(fingerprint);
    this.#doubtfulAlerts.set(fingerprint, nowMs);
    for (const { id } of this.#put(fingerprint, known, nowMs)) this.#tellOpening(id);
  }

  /** Applies a record from the `alerts` topic. */
  apply(record: Exclude<DecodedAlertRecord, { kind: 'unreadable' }>, appendedAtMs: number): void {
    switch (record.kind) {
      case 'alert':
        this.#applyAlert(record, appendedAtMs);
        break;
      case 'alert-forgotten':
        this.#applyForgotten(record.fingerprint, appendedAtMs);
        break;
      case 'group-opened':
        this.#applyOpened(record, appendedAtMs);
        break;
      case 'group-ended':
        this.#applyEnded(record.id, appendedAtMs);
        break;
    }
  }

  /** Notes that a local group has ended, and queues its tombstone if the log has its opening. */
  groupEnded(id: string): void {
    this.#unsettled.delete(id);
    if (this.openings.ended(id)) this.outbox.groupEnded(id);
    else this.outbox.groupNotOpened(id);
  }

  /** Queues the missing records that no other instance has written in time. */
  settle(nowMs: number): void {
    due(this.#unsettled, nowMs, (id) => this.#tellOpening(id));
    due(this.#doubtfulAlerts, nowMs, (fingerprint) => this.outbox.incomplete(fingerprint));
    due(this.#doubtfulGroups, nowMs, (id) => {
      const standing = this.openings.get(id);
      if (standing !== undefined) this.outbox.groupOpened(id, standing);
    });
    const unheld = new Set<string>();
    due(this.#unheld, nowMs, (id) => unheld.add(id));
    if (unheld.size > 0) this.#join(unheld, nowMs);
  }

  /** Queues tombstones for orphaned groups and for resolved alerts that have left all their groups. */
  collect(nowMs: number): void {
    const groups = this.#grouping?.groups;
    if (groups === undefined) return;
    this.openings.forgetEnded(nowMs - ENDED_MS);
    for (const id of this.openings.ids()) if (groups.get(id) === undefined) this.outbox.groupEnded(id);
    for (const [fingerprint, alert] of this.alerts.entries()) {
      if (isResolved(alert, nowMs) && !groups.holds(alert, fingerprint)) this.outbox.forgotten(fingerprint);
    }
  }

  #applyAlert(
    { fingerprint, alert: record, receivedBy }: Extract<DecodedAlertRecord, { kind: 'alert' }>,
    appendedAtMs: number,
  ): void {
    const { alert, isWhole } = this.alerts.apply(fingerprint, record, appendedAtMs);
    if (!isWhole && receivedBy === this.#instance) this.outbox.incomplete(fingerprint);
    if (!isWhole || this.alerts.ahead(fingerprint) !== undefined) this.#doubtfulAlerts.set(fingerprint, appendedAtMs);
    else this.#doubtfulAlerts.delete(fingerprint);
    this.#put(fingerprint, alert, appendedAtMs);
  }

  #applyForgotten(fingerprint: string, appendedAtMs: number): void {
    const alert = this.alerts.get(fingerprint);
    if (alert === undefined) return;
    if (this.alerts.forget(fingerprint, appendedAtMs)) {
      this.#grouping?.inhibitor.delete(fingerprint, alert.labels);
      this.#grouping?.groups.forget(fingerprint);
      this.#onForgotten(fingerprint, alert);
      this.#doubtfulAlerts.delete(fingerprint);
    } else {
      this.#doubtfulAlerts.set(fingerprint, appendedAtMs);
    }
  }

  #applyOpened(
    { id, opening, openedBy }: Extract<DecodedAlertRecord, { kind: 'group-opened' }>,
    appendedAtMs: number,
  ): void {
    const isOwn = openedBy === this.#instance;
    const standing = this.openings.opened(id, opening);
    const group = this.#grouping?.groups.get(id);
    if (isOwn && this.#grouping !== undefined && group === undefined) {
      // The group ended before its opening was read back.
      this.groupEnded(id);
      return;
    }
    // Compaction keeps only the last record, so that record must have the winning opening.
    if (isSameOpening(standing, opening)) this.#doubtfulGroups.delete(id);
    else if (isOwn) this.outbox.groupOpened(id, standing);
    else this.#doubtfulGroups.set(id, appendedAtMs);
    if (group !== undefined) this.#adopt(group, appendedAtMs);
    else if (this.#grouping !== undefined) this.#unheld.set(id, appendedAtMs);
  }

  #applyEnded(id: string, appendedAtMs: number): void {
    this.openings.ended(id);
    this.#doubtfulGroups.delete(id);
    this.#unheld.delete(id);
    const grouping = this.#grouping;
    if (grouping?.groups.get(id) === undefined) return;
    if (grouping.groups.ended(id, appendedAtMs)) {
      this.#unsettled.delete(id);
      grouping.retimed(id);
    } else {
      // Firing alerts have arrived since, so the group continues and its opening must be written again.
      this.#unsettled.set(id, appendedAtMs);
      this.#tellOpening(id);
    }
  }

  #put(fingerprint: string, alert: Alert, atMs: number): readonly Group[] {
    const grouping = this.#grouping;
    if (grouping === undefined) return [];
    grouping.inhibitor.put(fingerprint, alert);
    const opened = grouping.put(alert, atMs, fingerprint);
    for (const group of opened) this.#adopt(group, atMs);
    return opened;
  }

  /**
   * Adds resolved alerts to groups whose opening was read only after them. The instance that saw them fire may have
   * died before sending the resolved notification.
   */
  #join(ids: ReadonlySet<string>, nowMs: number): void {
    const grouping = this.#grouping;
    if (grouping === undefined) return;
    for (const id of ids) this.#unheld.delete(id);
    for (const [fingerprint, alert] of this.alerts.entries()) {
      if (!isResolved(alert, nowMs)) continue;
      const opened = grouping.groups.restore(
        alert,
        fingerprint,
        ({ id }) => ids.has(id) && alert.endsAtMs >= (this.openings.get(id)?.openedAtMs ?? Infinity),
      );
      grouping.watch(opened);
      for (const group of opened) this.#adopt(group, nowMs);
    }
  }

  /** Aligns a group's ticks with its opening in the log. Until there is one, the group keeps its local timing. */
  #adopt({ id, beat }: Group, atMs: number): void {
    const standing = this.openings.get(id);
    this.#unheld.delete(id);
    if (standing === undefined) {
      this.#unsettled.set(id, this.#unsettled.get(id) ?? atMs);
      return;
    }
    this.#unsettled.delete(id);
    if (standing.openedAtMs === beat.openedAtMs && standing.firstStartsAtMs === beat.firstStartsAtMs) return;
    this.#grouping?.groups.openedAt(id, standing.openedAtMs, standing.firstStartsAtMs);
    this.#grouping?.retimed(id);
  }

  #tellOpening(id: string): void {
    const group = this.#grouping?.groups.get(id);
    if (group === undefined || this.openings.get(id) !== undefined) return;
    this.outbox.groupOpened(id, this.openings.following(id, group.beat));
  }
}

/** Runs `work` for each key that has waited long enough, and restarts its wait. */
function due(waiting: Map<string, number>, nowMs: number, work: (key: string) => void): void {
  for (const [key, sinceMs] of waiting) {
    if (nowMs - sinceMs < SETTLE_MS) continue;
    waiting.set(key, nowMs);
    work(key);
  }
}
