import { compareText } from '@tandem/prometheus/series';

import { type Alert, isResolved } from '../alerts/alert.ts';
import { compareLabelSets, fingerprint as fingerprintOf } from '../labels/label-set.ts';
import { type AlertGroup, groupOf, matchRoutes, type Route } from '../routing/route.ts';
import type { GroupSchedule } from './group-ticks.ts';

/** The alerts of a route that share a notification. */
export interface Group {
  /** `<route id>:<fingerprint of the group's labels>`. Unlike the group key, it is unique. */
  readonly id: string;
  readonly route: Route;
  readonly group: AlertGroup;
  readonly schedule: GroupSchedule;
  /** The alerts by fingerprint. */
  readonly alerts: ReadonlyMap<string, Alert>;
}

/** Identifies a group, which need not be open. */
export type GroupRef = Pick<Group, 'id' | 'route' | 'group'>;

export interface FlushedAlert extends Alert {
  readonly fingerprint: string;
  /** Whether the alert was resolved at the time of the flush. */
  readonly resolved: boolean;
  /** Whether the alert, or the one that inhibited it, has expired while Tandem may have missed its next post. */
  readonly isInDoubt?: boolean;
  /** When it was posted anew after an end that receivers may not have been told of, in Unix ms. */
  readonly beganAgainAtMs?: number;
  /** Whether it fires and somebody has taken it. */
  readonly isAcknowledged?: boolean;
}

interface OpenGroup extends Group {
  schedule: GroupSchedule;
  readonly alerts: Map<string, Alert>;
}

/** Holds the aggregation groups of a routing tree and their alerts. */
export class GroupTable {
  readonly #root: Route;
  readonly #groups = new Map<string, OpenGroup>();
  /** Group IDs by alert fingerprint, cached so that each alert is routed once. */
  readonly #idsByFingerprint = new Map<string, readonly string[]>();

  constructor(root: Route) {
    this.#root = root;
  }

  /**
   * Adds an alert to its groups. A resolved alert does not open a group.
   *
   * @param atMs the alert's arrival in log time, which becomes the opening time of new groups
   * @returns the newly opened groups
   */
  put(alert: Alert, atMs: number, fingerprint: string = fingerprintOf(alert.labels)): readonly Group[] {
    const existing = this.#idsByFingerprint.get(fingerprint);
    if (existing?.every((id) => this.#groups.get(id)?.alerts.set(fingerprint, alert) !== undefined) === true) return [];
    return this.#putByRoutes(alert, atMs, fingerprint, (_, isOpen) => isOpen || !isResolved(alert, atMs));
  }

  /**
   * Puts a resolved alert back into the groups that it has not left yet.
   *
   * @param isAwaited whether a group is open and still has to send the alert's resolution
   * @returns the newly opened groups
   */
  restore(alert: Alert, fingerprint: string, isAwaited: (group: GroupRef) => boolean): readonly Group[] {
    return this.#putByRoutes(alert, alert.updatedAtMs, fingerprint, isAwaited);
  }

  get(id: string): Group | undefined {
    return this.#groups.get(id);
  }

  values(): IterableIterator<Group> {
    return this.#groups.values();
  }

  get size(): number {
    return this.#groups.size;
  }

  /** Adopts the opening time from the log, so that all instances tick together. */
  openedAt(id: string, openedAtMs: number, firstStartsAtMs: number): void {
    const existing = this.#groups.get(id);
    if (existing !== undefined) existing.schedule = { ...existing.schedule, openedAtMs, firstStartsAtMs };
  }

  /** Returns a group's alerts in notification order, or an empty list for an unknown group. */
  alertsAt(id: string, nowMs: number): readonly FlushedAlert[] {
    const alerts = [...(this.#groups.get(id)?.alerts ?? [])];
    return sortAlerts(alerts.map(([fingerprint, alert]) => flushedAlert(fingerprint, alert, nowMs)));
  }

  /**
   * Removes the alerts that a successful flush sent as resolved, unless they were received again since.
   *
   * @returns whether the group became empty and was deleted
   */
  flushed(id: string, alerts: readonly FlushedAlert[]): boolean {
    const group = this.#groups.get(id);
    if (group === undefined) return false;
    for (const { fingerprint, resolved, updatedAtMs } of alerts) {
      if (resolved && group.alerts.get(fingerprint)?.updatedAtMs === updatedAtMs) group.alerts.delete(fingerprint);
    }
    return group.alerts.size === 0 && this.#groups.delete(id);
  }

  /**
   * Removes the resolved alerts of a group that another instance has ended.
   *
   * @returns whether the group is gone, which it is not if firing alerts have arrived since
   */
  ended(id: string, nowMs: number): boolean {
    const group = this.#groups.get(id);
    if (group === undefined) return true;
    for (const [fingerprint, alert] of group.alerts) if (isResolved(alert, nowMs)) group.alerts.delete(fingerprint);
    return group.alerts.size === 0 && this.#groups.delete(id);
  }

  /** Replaces an alert in the groups that still contain it. */
  refresh(alert: Alert, fingerprint: string): void {
    for (const id of this.#idsByFingerprint.get(fingerprint) ?? []) {
      const alerts = this.#groups.get(id)?.alerts;
      if (alerts?.has(fingerprint) === true) alerts.set(fingerprint, alert);
    }
  }

  /** Removes an alert whose resolution was sent. Returns whether the group became empty and was deleted. */
  leave(id: string, fingerprint: string): boolean {
    const group = this.#groups.get(id);
    if (group === undefined) return false;
    group.alerts.delete(fingerprint);
    return group.alerts.size === 0 && this.#groups.delete(id);
  }

  /** Drops the cached group IDs of a deleted alert. */
  forget(fingerprint: string): void {
    this.#idsByFingerprint.delete(fingerprint);
  }

  /** Checks whether any group still contains the alert. */
  holds(alert: Alert, fingerprint: string = fingerprintOf(alert.labels)): boolean {
    const ids = this.#idsByFingerprint.get(fingerprint) ?? this.#candidates(alert).map(({ id }) => id);
    return ids.some((id) => this.#groups.get(id)?.alerts.has(fingerprint) === true);
  }

  #putByRoutes(
    alert: Alert,
    atMs: number,
    fingerprint: string,
    shouldJoin: (group: GroupRef, isOpen: boolean) => boolean,
  ): readonly Group[] {
    const opened: Group[] = [];
    const candidates = this.#candidates(alert);
    this.#idsByFingerprint.set(
      fingerprint,
      candidates.map(({ id }) => this.#groups.get(id)?.id ?? id),
    );
    for (const candidate of candidates) {
      const existing = this.#groups.get(candidate.id);
      if (!shouldJoin(candidate, existing !== undefined)) continue;
      const open = existing ?? openGroup(candidate, alert, atMs);
      open.alerts.set(fingerprint, alert);
      if (existing === undefined) {
        this.#groups.set(candidate.id, open);
        opened.push(open);
      }
    }
    return opened;
  }

  #candidates({ labels }: Alert): readonly GroupRef[] {
    return matchRoutes(this.#root, labels).map((route) => {
      const group = groupOf(route, labels);
      return { id: `${route.id}:${group.fingerprint}`, route, group };
    });
  }
}

/** Every flush copies every alert, and V8 is slow to add fields to a spread object. */
function flushedAlert(fingerprint: string, alert: Alert, nowMs: number): FlushedAlert {
  return {
    labels: alert.labels,
    annotations: alert.annotations,
    startsAtMs: alert.startsAtMs,
    endsAtMs: alert.endsAtMs,
    updatedAtMs: alert.updatedAtMs,
    timeout: alert.timeout,
    generatorUrl: alert.generatorUrl,
    fingerprint,
    resolved: isResolved(alert, nowMs),
  };
}

function openGroup(group: Omit<Group, 'schedule' | 'alerts'>, first: Alert, atMs: number): OpenGroup {
  const { groupWaitMs, groupIntervalMs } = group.route.options;
  const schedule = { openedAtMs: atMs, firstStartsAtMs: first.startsAtMs, groupWaitMs, groupIntervalMs };
  return { ...group, schedule, alerts: new Map() };
}

const PRIMARY_SORT_LABELS = ['job', 'instance'] as const;

/**
 * Sorts alerts like Alertmanager: by `job`, then `instance`, then all labels. A missing job or instance sorts last.
 */
export function sortAlerts<A extends Pick<Alert, 'labels'>>(alerts: readonly A[]): readonly A[] {
  return alerts.toSorted((a, b) => compareAlerts(a, b));
}

function compareAlerts(a: Pick<Alert, 'labels'>, b: Pick<Alert, 'labels'>): number {
  for (const name of PRIMARY_SORT_LABELS) {
    const value = a.labels.get(name);
    const other = b.labels.get(name);
    if (value === other) continue;
    if (value === undefined) return 1;
    if (other === undefined) return -1;
    return compareText(value, other);
  }
  return compareLabelSets(a.labels, b.labels);
}
