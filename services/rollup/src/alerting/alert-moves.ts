import {
  type Alert,
  continues,
  type External,
  type Fate,
  type Fates,
  GroupAlerts,
  type Heir,
  type Heirs,
  type Inheritance,
  inheritanceOf,
  keyOf,
  OFFERED,
  orphansIn,
  type PlacedAlert,
  type Snapshot,
} from '@tandem/rules/alerts';
import { groupNameOf, type PlannedGroup, primaryPartitionOf } from '@tandem/rules/groups';

import { readCheckpoint, readCheckpoints } from '../checkpoint/read.ts';
import { type AlertsSource, type LastSnapshots, newestOf, readSnapshots } from './read-alerts.ts';

/** What the log says of an heir and an alert. */
type Answer = 'not begun' | 'offered' | 'has it' | 'lacks it';

/**
 * Moves alerts between groups under one configuration (see "Edits" in SPEC.md). Their primaries may be in different
 * processes, so each side learns of the other from the log.
 */
export class AlertMoves implements Fates {
  readonly #source: AlertsSource;
  readonly #heirs: Heirs;
  readonly #external: External;
  readonly #configured: ReadonlyMap<string, PlannedGroup>;
  /** The groups that run their configured rules and have no alert to hand over. `inheritanceFor` skips their snapshots. */
  readonly #settled = new Set<string>();
  /** The groups that may take over alerts from this partition, and have yet to show whether they do. */
  readonly #awaited = new Set<PlannedGroup>();
  /** The alerts of those that have begun, as they were after a tick. */
  readonly #begun = new Map<PlannedGroup, { readonly tickMs: number; readonly alerts: ReadonlyMap<string, Alert> }>();

  constructor(source: AlertsSource, heirs: Heirs, external: External) {
    this.#source = source;
    this.#heirs = heirs;
    this.#external = external;
    this.#configured = new Map(heirs.groups.map((planned) => [groupNameOf(planned.id), planned]));
  }

  /**
   * Finds the orphans of all groups that a group inherits.
   *
   * @param own its own last snapshots
   */
  async inheritanceFor(planned: PlannedGroup, own: readonly Snapshot[]): Promise<Inheritance> {
    const found = [orphansIn(own, planned.rules, this.#heirs)];
    const checkpoints = await readCheckpoints(this.#source.log, this.#source);
    for (const [partition, checkpoint] of checkpoints.entries()) {
      const isWanted = (name: string): boolean =>
        name !== groupNameOf(planned.id) &&
        !this.#settled.has(name) &&
        newestOf(checkpoints, name).partition === partition;
      for (const last of await readSnapshots(this.#source, partition, checkpoint, isWanted)) {
        const { id = '', rules = [] } = this.#configured.get(last.name) ?? {};
        const orphans = orphansIn(this.#ofTenants(last), rules, this.#heirs);
        if (orphans.length === 0 && checkpoint.positions.has(id)) this.#settled.add(last.name);
        found.push(orphans);
      }
    }
    return inheritanceOf(planned, found.flat());
  }

  heirsOf(placed: PlacedAlert): readonly Heir[] {
    return this.#heirs.of(placed);
  }

  /** Says what becomes of an alert whose rule no longer runs in its group. One that waits makes {@link look} do so. */
  fateOf(placed: PlacedAlert, evaluatedId?: string): Fate {
    const heirs = this.heirsOf(placed).filter(({ planned }) => planned.id !== evaluatedId);
    const answers = heirs.map((heir) => this.#answerOf(heir, placed));
    // A group that has yet to begin must still find the alert here.
    const hasMoved = answers.includes('has it') && !answers.includes('not begun');
    if (hasMoved) return 'moved';
    const open = heirs.filter((_, index) => answers[index] === 'not begun' || answers[index] === 'offered');
    for (const { planned } of open) this.#awaited.add(planned);
    return open.length > 0 ? 'waits' : 'ends';
  }

  #answerOf({ planned, alerting }: Heir, { place, alert }: PlacedAlert): Answer {
    const alerts = this.#begun.get(planned)?.alerts;
    if (alerts === undefined) return 'not begun';
    if (continues(alerts.get(idOf(place.tenant, alerting.key, alert)), alert)) return 'has it';
    return alerts.has(idOf(place.tenant, OFFERED, alert)) ? 'offered' : 'lacks it';
  }

  /** Looks for the groups that alerts wait for, and returns whether any has had a tick since the last look. */
  async look(): Promise<boolean> {
    const { log, topic, signal } = this.#source;
    let hasNews = false;
    for (const planned of this.#awaited) {
      const partition = primaryPartitionOf(planned, await log.partitions(topic));
      const checkpoint = await readCheckpoint(log, { topic, partition, signal });
      const tickMs = checkpoint.positions.get(planned.id)?.atMs;
      if (tickMs === undefined || tickMs === this.#begun.get(planned)?.tickMs) continue;
      const found = await readSnapshots(
        this.#source,
        partition,
        checkpoint,
        (name) => name === groupNameOf(planned.id),
      );
      this.#begun.set(planned, { tickMs, alerts: alertsById(found.flatMap((last) => this.#ofTenants(last))) });
      this.#awaited.delete(planned);
      hasNews = true;
    }
    return hasNews;
  }

  #ofTenants({ timeMs, snapshots }: LastSnapshots): readonly Snapshot[] {
    const alerts = new GroupAlerts(this.#external);
    alerts.restore(timeMs, snapshots);
    return alerts.ofTenants;
  }
}

function alertsById(snapshots: readonly Snapshot[]): ReadonlyMap<string, Alert> {
  const byId = new Map<string, Alert>();
  for (const { tenant, rules } of snapshots) {
    for (const { key, alerts } of rules) for (const alert of alerts) byId.set(idOf(tenant, key, alert), alert);
  }
  return byId;
}

function idOf(tenant: string, ruleKey: string, alert: Alert): string {
  return `${tenant}\n${ruleKey}\n${keyOf(alert)}`;
}
