import { groupNameOf, type PlannedGroup } from '../plan/planned-group.ts';
import type { External } from '../templates/data.ts';
import { type Alert, keyOf, type Snapshot } from './alert.ts';
import { GroupAlerts } from './group-alerts.ts';
import { continues, type Fate, type Fates, type Heir, type Heirs, type PlacedAlert } from './heirs.ts';
import { type Inheritance, inheritanceOf, OFFERED, orphansIn } from './inherit-alerts.ts';

/** What the log says of an heir and an alert. */
type Answer = 'not begun' | 'offered' | 'has it' | 'lacks it';

/** A tick of an heir's group. */
export interface HeirTick {
  readonly tickMs: number;
  /** Whether it is one of an earlier version, which may have taken alerts over before a second edit. */
  readonly isEarlier: boolean;
}

/** The last snapshots of a group in the log. */
export interface LastSnapshots {
  /** Its `file;name`. */
  readonly name: string;
  readonly timeMs: number;
  readonly snapshots: readonly Snapshot[];
}

/** Decides how alerts move between groups under one configuration, from what it is told of the other groups. */
export class Handovers implements Fates {
  readonly #heirs: Heirs;
  readonly #external: External;
  readonly #configured: ReadonlyMap<string, PlannedGroup>;
  /** The groups that run their configured rules and have no alert to hand over. */
  readonly #settled = new Set<string>();
  /** The groups that may take over alerts from this partition, and have yet to show whether they do. */
  readonly #awaited = new Set<PlannedGroup>();
  /** The alerts of those that have begun, as they were after a tick. */
  readonly #begun = new Map<PlannedGroup, HeirTick & { readonly alerts: ReadonlyMap<string, Alert> }>();

  constructor(heirs: Heirs, external: External) {
    this.#heirs = heirs;
    this.#external = external;
    this.#configured = new Map(heirs.groups.map((planned) => [groupNameOf(planned.id), planned]));
  }

  get awaited(): Iterable<PlannedGroup> {
    return this.#awaited;
  }

  /** Whether the snapshots of the group with a `file;name` are worth reading. */
  mayHandOver(name: string): boolean {
    return !this.#settled.has(name);
  }

  /**
   * Finds the orphans of all groups that a group inherits.
   *
   * @param own its own last snapshots
   * @param others those of other groups, each with the ids of the versions that its partition has recorded
   */
  async inheritanceFor(
    planned: PlannedGroup,
    own: readonly Snapshot[],
    others: AsyncIterable<readonly [LastSnapshots, ReadonlyMap<string, unknown>]>,
  ): Promise<Inheritance> {
    const found = [orphansIn(own, planned.rules, this.#heirs)];
    for await (const [last, recorded] of others) {
      const { id = '', rules = [] } = this.#configured.get(last.name) ?? {};
      const orphans = orphansIn(this.#ofTenants(last), rules, this.#heirs);
      if (orphans.length === 0 && recorded.has(id)) this.#settled.add(last.name);
      found.push(orphans);
    }
    return inheritanceOf(planned, found.flat());
  }

  heirsOf(placed: PlacedAlert): readonly Heir[] {
    return this.#heirs.of(placed);
  }

  /** Says what becomes of an alert whose rule no longer runs in its group. If it waits, its heirs are {@link awaited}. */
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
    const { alerts, isEarlier } = this.#begun.get(planned) ?? {};
    if (continues(alerts?.get(idOf(place.tenant, alerting.key, alert)), alert)) return 'has it';
    if (alerts === undefined || isEarlier === true) return 'not begun';
    return alerts.has(idOf(place.tenant, OFFERED, alert)) ? 'offered' : 'lacks it';
  }

  /** Checks whether a tick is the last one of an heir that it has been told of. */
  knows(planned: PlannedGroup, { tickMs, isEarlier }: HeirTick): boolean {
    const last = this.#begun.get(planned);
    return last?.tickMs === tickMs && last.isEarlier === isEarlier;
  }

  noteTick(planned: PlannedGroup, tick: HeirTick, found: readonly LastSnapshots[]): void {
    this.#begun.set(planned, { ...tick, alerts: alertsById(found.flatMap((last) => this.#ofTenants(last))) });
    this.#awaited.delete(planned);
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
