import { entryOf } from '@tandem/runtime/maps';

import { ALL_SENDERS, clusterOf, type Lane, type MissingClusters, tenantOf } from '../lanes/lanes.ts';
import { clusterLabelOf } from '../plan/per-cluster.ts';
import { hasAlertingRules, hasLanePerCluster, isEvaluation, type PlannedGroup } from '../plan/planned-group.ts';
import { storedNameOf } from '../plan/rule.ts';
import type { External } from '../templates/data.ts';
import { alertBy, isActive, type Snapshot } from './alert.ts';
import type { AlertRoom, RefusedAlerts } from './alert-room.ts';
import { AlertsEvaluation, type AlertsOutcome } from './alerts-evaluation.ts';
import { followRules } from './follow-rules.ts';
import type { Fates } from './heirs.ts';
import { type Inheritance, OFFERED, offersIn, withInheritance } from './inherit-alerts.ts';
import { joinSnapshots, laneOfSnapshot, splitSnapshot } from './lane-snapshots.ts';
import type { Missing } from './missing-clusters.ts';
import type { Sureness } from './sure-results.ts';

export const NOTHING_EXTERNAL: External = { externalLabels: [], externalUrl: '' };

const NO_HEIRS: Fates = { heirsOf: () => [], fateOf: () => 'ends' };

type Header = Omit<Snapshot, 'tenant' | 'cluster' | 'rules'>;

/** The lanes of a tick that has not been recorded. */
export interface Tick {
  readonly timeMs: number;
  /** Those that have series. */
  readonly lanes: Iterable<Lane>;
  readonly includes?: (lane: Lane) => boolean;
  readonly missing?: MissingClusters;
}

/** The alerts of a group, which all its versions share. The last snapshots are the whole state. */
export class GroupAlerts {
  /** The last evaluation of any lane (Unix ms), or −∞ if there has been none since the final ones. */
  #newestMs = -Infinity;
  /** The time of the last summaries, which have all clusters' alerts. */
  #summarisedMs = -Infinity;
  /** Says when the results of new rules are certain. Without it they always are. */
  sureFor: ((tenant: string, timeMs: number) => Sureness) | undefined;
  readonly #external: External;
  readonly #fates: Fates;
  /** The last snapshots of the lanes that have alerts or failed rules. */
  readonly #byLane = new Map<Lane, Snapshot>();
  readonly #refused = new WeakMap<Snapshot, readonly RefusedAlerts[]>();
  readonly #memory: AlertRoom | undefined;

  constructor(external = NOTHING_EXTERNAL, fates = NO_HEIRS, memory?: AlertRoom) {
    this.#external = external;
    this.#fates = fates;
    this.#memory = memory;
  }

  get ofLanes(): Iterable<Snapshot> {
    return this.#byLane.values();
  }

  /** The rules that had no memory for new alerts at their last evaluation. */
  get refused(): readonly RefusedAlerts[] {
    const refused: RefusedAlerts[] = [];
    for (const snapshot of this.ofLanes) refused.push(...(this.#refused.get(snapshot) ?? []));
    return refused;
  }

  /** The time from which the snapshots in the log have the whole state, or −∞ if there is none. */
  get timeMs(): number {
    const storedMs = ({ cluster, timeMs }: Snapshot): number =>
      cluster === undefined ? timeMs : Math.max(timeMs, this.#summarisedMs);
    const times = Array.from(this.#byLane.values(), storedMs);
    return times.length === 0 ? this.#newestMs : times.reduce((a, b) => Math.min(a, b));
  }

  /** The last snapshots, joined into one for each tenant. */
  get ofTenants(): readonly Snapshot[] {
    return joinSnapshots(this.#byLane.values());
  }

  /** @param snapshots in the order of the log */
  restore(timeMs: number, snapshots: readonly Snapshot[]): void {
    this.#newestMs = this.#summarisedMs = timeMs;
    this.#byLane.clear();
    for (const snapshot of snapshots) {
      const { tenant, cluster } = snapshot;
      if (cluster !== undefined) this.#split(tenant);
      else for (const lane of this.#byLane.keys()) if (tenantOf(lane) === tenant) this.#byLane.delete(lane);
      this.#keep(snapshot);
      if (snapshot.isSummary === true) this.#split(tenant);
    }
  }

  /**
   * Begins a tick, and returns the evaluation of each lane, all of which must be finished. There are none where
   * another partition has the alerts.
   */
  begin(planned: PlannedGroup, isPrimary: boolean, tick: Tick): ReadonlyMap<Lane, AlertsEvaluation> {
    const { timeMs, includes = () => true } = tick;
    const isFinal = !hasAlertingRules(planned);
    const isHere = isFinal ? this.timeMs > -Infinity : isPrimary;
    if (!isHere || !isEvaluation(planned, timeMs)) return new Map();
    this.#regroup(planned);
    const { intervalMs, limit } = planned.group;
    const { name: group, file } = storedNameOf(planned.group);
    const lanes = [...tick.lanes, ...this.#byLane.keys()].filter((lane) => includes(lane));
    this.#newestMs = isFinal ? -Infinity : Math.max(this.#newestMs, timeMs);
    return this.#begin({ group, file, intervalMs, timeMs, isFinal }, limit, { ...tick, lanes }, planned);
  }

  /** Returns each tenant's alerts of all clusters, so that nobody has to look far back for those of a silent one. */
  summarise(timeMs: number): readonly Snapshot[] {
    this.#summarisedMs = timeMs;
    const ofClusters = [...this.#byLane.values()].filter(({ cluster }) => cluster !== undefined);
    return joinSnapshots(ofClusters).map((joined) => ({ ...joined, timeMs, isSummary: true }));
  }

  /** Moves all later times back to a time. Returns the state as summaries, which make the notifier say nothing. */
  goBack(timeMs: number): readonly Snapshot[] {
    if (this.timeMs === -Infinity) return [];
    const summaries = this.ofTenants.map((joined) => {
      const rules = joined.rules.map((rule) => ({ ...rule, alerts: rule.alerts.map((each) => alertBy(each, timeMs)) }));
      return { ...joined, rules, timeMs, isSummary: true };
    });
    this.restore(timeMs, summaries);
    return summaries;
  }

  /** Takes over orphans before a tick. Returns the state as summaries, unless there are none. */
  inherit(planned: PlannedGroup, { taken, offered }: Inheritance, tickMs: number): readonly Snapshot[] {
    const tenants = [...taken, ...offered].map(({ place }) => place.tenant);
    if (tenants.length === 0) return [];
    const { intervalMs } = planned.group;
    const { name: group, file } = storedNameOf(planned.group);
    const timeMs = Math.max(this.timeMs, tickMs - 1);
    const own = new Map(this.ofTenants.map(({ tenant, rules }) => [tenant, rules]));
    const takenBy = Map.groupBy(taken, ({ place }) => place.tenant);
    const offeredTo = Map.groupBy(offered, ({ place }) => place.tenant);
    const summaries = Array.from(new Set([...own.keys(), ...tenants]), (tenant) => {
      const inheritance = { taken: takenBy.get(tenant) ?? [], offered: offeredTo.get(tenant) ?? [] };
      const rules = withInheritance(own.get(tenant) ?? [], planned, inheritance);
      return { tenant, file, group, timeMs, intervalMs, isFinal: false, isSummary: true, rules };
    });
    this.restore(timeMs, summaries);
    return summaries;
  }

  /** Whether any alert of a group that is gone still waits for its heir. */
  awaitsHeirs(): boolean {
    const placed = [...this.#byLane.values()].flatMap((place) =>
      place.rules.flatMap((rule) => (rule.key === OFFERED ? [] : rule.alerts.map((alert) => ({ place, rule, alert })))),
    );
    return placed.some((each) => isActive(each.alert) && this.#fates.fateOf(each) === 'waits');
  }

  /** Ends the alerts of a group that is gone, just before its next evaluation, which a new group may use. */
  retire(): readonly AlertsOutcome[] {
    this.#newestMs = -Infinity;
    return [...this.#byLane].flatMap(([lane, last]) => {
      const timeMs = last.timeMs + last.intervalMs - 1;
      const final = this.#begin({ ...last, timeMs, isFinal: true }, 0, { timeMs, lanes: [lane] });
      return Array.from(final.values(), (evaluation) => evaluation.finish());
    });
  }

  #begin(header: Header, limit: number, tick: Tick, planned?: PlannedGroup): Map<Lane, AlertsEvaluation> {
    const rules = planned?.rules ?? [];
    const missingIn = this.#missingByLane(tick.missing);
    const evaluationOf = (lane: Lane): AlertsEvaluation => {
      const previous = followRules(this.#byLane.get(lane)?.rules ?? [], rules);
      return new AlertsEvaluation(previous, {
        header: { ...header, isSummary: false, tenant: tenantOf(lane), cluster: clusterOf(lane) },
        limit,
        external: this.#external,
        fates: this.#fates,
        groupId: planned?.id,
        offers: offersIn(previous, rules),
        sureness: this.sureFor?.(tenantOf(lane), header.timeMs),
        missing: missingIn.get(lane),
        memory: this.#memory,
        clusterLabel: this.labelOf(tenantOf(lane)),
        keep: (snapshot, refused) => {
          this.#keep(snapshot);
          if (refused.length > 0) this.#refused.set(snapshot, refused);
        },
      });
    };
    return new Map(Array.from(new Set(tick.lanes), (lane) => [lane, evaluationOf(lane)]));
  }

  /** A missing cluster counts in its own lane and in its tenant's. */
  #missingByLane(missing: MissingClusters = new Map()): ReadonlyMap<Lane, Missing> {
    const seenByLane = new Map<Lane, Map<string, number>>();
    for (const [own, lastSeenMs] of missing) {
      for (const lane of [own, tenantOf(own)])
        entryOf(seenByLane, lane, () => new Map()).set(clusterOf(own) ?? '', lastSeenMs);
    }
    const byLane = new Map<Lane, Missing>();
    for (const [lane, clusters] of seenByLane) {
      const areAll = clusters.delete(ALL_SENDERS);
      if (clusters.size > 0) byLane.set(lane, { label: this.labelOf(tenantOf(lane)), clusters, areAll });
    }
    return byLane;
  }

  #keep(snapshot: Snapshot): void {
    if (!snapshot.isFinal && snapshot.rules.length > 0) this.#byLane.set(laneOfSnapshot(snapshot), snapshot);
    else this.#byLane.delete(laneOfSnapshot(snapshot));
  }

  /** A reload or an upgrade may have given the group the other kind of lanes. */
  #regroup(planned: PlannedGroup): void {
    const isSplit = hasLanePerCluster(planned);
    const others = [...this.#byLane.values()].filter(({ cluster }) => (cluster !== undefined) !== isSplit);
    if (isSplit) for (const { tenant } of others) this.#split(tenant);
    else {
      for (const snapshot of others) this.#byLane.delete(laneOfSnapshot(snapshot));
      for (const joined of joinSnapshots(others)) this.#keep(joined);
    }
  }

  #split(tenant: string): void {
    const whole = this.#byLane.get(tenant);
    this.#byLane.delete(tenant);
    for (const part of whole === undefined ? [] : splitSnapshot(whole, this.labelOf(tenant))) this.#keep(part);
  }

  /** Returns the name of a tenant's cluster label. */
  labelOf(tenant: string): string {
    return clusterLabelOf(this.#external.clusters?.labels ?? { general: 'cluster', ofTenants: [] }, tenant);
  }
}
