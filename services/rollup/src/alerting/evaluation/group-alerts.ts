import { isEvaluation, type PlannedGroup, type PlannedRule } from '../../engine/plan/planned-group.ts';
import type { External } from '../templates/data.ts';
import type { Snapshot } from './alert.ts';
import { AlertsEvaluation, type AlertsOutcome } from './alerts-evaluation.ts';
import { followRules } from './follow-rules.ts';

export const NOTHING_EXTERNAL: External = { externalLabels: [], externalUrl: '' };

export function hasAlertingRules({ rules }: PlannedGroup): boolean {
  return rules.some(({ rule }) => rule.alerting !== undefined);
}

/** The alerts of a group, which all its versions share. The last snapshots are the whole state. */
export class GroupAlerts {
  /** The last evaluation (Unix ms), or −∞ if there has been none since the final one. */
  timeMs = -Infinity;
  readonly #external: External;
  /** The last snapshots of the tenants that have alerts or failed rules. */
  #byTenant = new Map<string, Snapshot>();

  constructor(external = NOTHING_EXTERNAL) {
    this.#external = external;
  }

  restore(timeMs: number, snapshots: readonly Snapshot[]): void {
    this.timeMs = timeMs;
    this.#byTenant = new Map(snapshots.filter(({ rules }) => rules.length > 0).map((each) => [each.tenant, each]));
  }

  /**
   * Begins a tick that has not been recorded, and returns the evaluation of each tenant, all of which must be finished.
   * There are none where another partition has the alerts, or has already evaluated that time.
   *
   * @param tenants the tenants that have series
   */
  begin(
    planned: PlannedGroup,
    timeMs: number,
    isHome: boolean,
    tenants: Iterable<string>,
  ): ReadonlyMap<string, AlertsEvaluation> {
    const isFinal = !hasAlertingRules(planned);
    const isHere = isFinal ? this.timeMs > -Infinity : isHome;
    if (!isHere || timeMs <= this.timeMs || !isEvaluation(planned, timeMs)) return new Map();
    const { name: group, file, intervalMs, limit } = planned.group;
    return this.#begin({ group, file, intervalMs, timeMs, isFinal }, limit, tenants, planned.rules);
  }

  /** Resolves all alerts of a group that is gone, just before its next evaluation, which a new group may use. */
  retire(): readonly AlertsOutcome[] {
    const [last] = this.#byTenant.values();
    if (last === undefined) this.timeMs = -Infinity;
    const final = last && this.#begin({ ...last, timeMs: last.timeMs + last.intervalMs - 1, isFinal: true }, 0, []);
    return [...(final?.values() ?? [])].map((evaluation) => evaluation.finish());
  }

  #begin(
    header: Omit<Snapshot, 'tenant' | 'rules'>,
    limit: number,
    tenants: Iterable<string>,
    rules: readonly PlannedRule[] = [],
  ): ReadonlyMap<string, AlertsEvaluation> {
    const previous = this.#byTenant;
    this.restore(header.isFinal ? -Infinity : header.timeMs, []);
    const keep = (snapshot: Snapshot): void => {
      if (!snapshot.isFinal && snapshot.rules.length > 0) this.#byTenant.set(snapshot.tenant, snapshot);
    };
    const evaluationOf = (tenant: string): AlertsEvaluation =>
      new AlertsEvaluation(followRules(previous.get(tenant)?.rules ?? [], rules), {
        header: { ...header, tenant },
        limit,
        external: this.#external,
        keep,
      });
    return new Map([...tenants, ...previous.keys()].map((tenant) => [tenant, evaluationOf(tenant)]));
  }
}
