import { clusterOfSeries, type Label } from '@tandem/prometheus/series';
import { FEW_ALERTS_BYTES, grownLabel, roomForAlerts } from '@tandem/runtime/memory';

import type { Alert } from '../alerts/alert.ts';
import type { AlertRoom, AlertsRefusal, WantedAlert } from '../alerts/alert-room.ts';
import type { GroupAlerts } from '../alerts/group-alerts.ts';
import { blameOf } from '../evaluate/rule-failures.ts';
import { bytesOfAlerts, bytesOfSnapshot } from './alert-sizes.ts';
import { examplesOf } from './examples.ts';

interface AlertsBudget {
  /** Returns what all alerts may take. */
  readonly limitBytes: () => number;
  /** Checks whether the rest of the process lets a consumer grow to a size. */
  readonly allows: (bytes: number, growthBytes: number) => boolean;
}

/** Counts the alerts of all merge partitions in a thread, and admits new ones. */
export class AlertsMemory implements AlertRoom {
  readonly #budget: AlertsBudget;
  #bytes = 0;

  constructor(budget: AlertsBudget) {
    this.#budget = budget;
  }

  get bytes(): number {
    return this.#bytes;
  }

  recount(groups: readonly GroupAlerts[]): void {
    this.#bytes = 0;
    for (const { ofLanes } of groups) for (const snapshot of ofLanes) this.#bytes += bytesOfSnapshot(snapshot);
  }

  replace(held: readonly Alert[], next: readonly Alert[]): void {
    this.#bytes += bytesOfAlerts(next) - bytesOfAlerts(held);
  }

  refusalOf(wanted: readonly WantedAlert[], held: readonly Alert[], clusterLabel: string): AlertsRefusal | undefined {
    if (this.#fits(wanted, held)) return undefined;
    const examples = examplesOf(wanted);
    const label = grownLabel(examples);
    const problem = `${wanted.length} alerts exceeded the memory budget${blameOf(label)}: the rule returns once they fit`;
    return { cluster: majorityOf(examples, clusterLabel), label, problem };
  }

  #fits(wanted: readonly WantedAlert[], held: readonly Alert[]): boolean {
    // The resolved alerts of a storm must not hold back the rule's next page.
    if (bytesOfAlerts(wanted.filter(({ resolvedAtMs }) => resolvedAtMs === undefined)) <= FEW_ALERTS_BYTES) return true;
    const { limitBytes, allows } = this.#budget;
    const bytes = bytesOfAlerts(wanted);
    const heldBytes = bytesOfAlerts(held);
    return (
      bytes <= roomForAlerts(limitBytes(), Math.max(0, this.#bytes - heldBytes)) && allows(bytes, bytes - heldBytes)
    );
  }
}

/** Returns the value that a label has in most of some series, or the empty string. */
function majorityOf(series: readonly (readonly Label[])[], name: string): string {
  const byValue = Map.groupBy(series, (labels) => clusterOfSeries(labels, name));
  return [...byValue].find(([, own]) => 2 * own.length > series.length)?.[0] ?? '';
}
