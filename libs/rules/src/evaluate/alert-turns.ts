// Alerts go on while recording rules wait for late samples. Those rules must still find `ALERTS` as it was at their
// turn (rollup's SPEC.md, "Recording lanes").
import type { Label } from '@tandem/prometheus/series';
import { labelValue } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import type { SampleSource } from '@tandem/promql/window';
import { entryOf } from '@tandem/runtime/maps';

import { ALERTS, ALERTS_FOR_STATE } from '../plan/alerting.ts';
import { nameOf, type PlannedGroup } from '../plan/planned-group.ts';
import { isFor } from '../plan/rule.ts';

/** Rules run by their time plus their query offset, and then in the order of the files. */
export interface Turn {
  readonly queryOffsetMs: number;
  readonly groupPlace: number;
  readonly rulePlace: number;
}

interface Writer extends Turn {
  readonly planned: PlannedGroup;
  /** The labels of the rule that have fixed values. */
  readonly labels: readonly Label[];
}

/** Knows when the rules of some groups run. */
export class AlertTurns {
  readonly #places = new Map<string, number>();
  /** By the name of the alert, the earliest first. */
  readonly #writers = new Map<string, Writer[]>();

  /** @param groups in their order, with newer versions first */
  constructor(groups: readonly PlannedGroup[]) {
    for (const [name, [planned]] of Map.groupBy(groups, nameOf)) {
      if (planned === undefined) continue;
      this.#places.set(name, this.#places.size);
      for (const [index, { rule }] of planned.rules.entries()) {
        const writer = { ...this.of(planned, index), planned, labels: rule.labels };
        if (rule.alerting !== undefined) entryOf(this.#writers, rule.alerting.name, () => []).push(writer);
      }
    }
    for (const namesakes of this.#writers.values()) namesakes.sort((a, b) => a.queryOffsetMs - b.queryOffsetMs);
  }

  of(planned: PlannedGroup, rulePlace: number): Turn {
    const groupPlace = this.#places.get(nameOf(planned)) ?? Infinity;
    return { queryOffsetMs: planned.group.queryOffsetMs, groupPlace, rulePlace };
  }

  /** Returns the turn of the first alerting rule that may write a series, if there is any. */
  writerOf(tenant: string, series: readonly Label[]): Turn | undefined {
    const metric = labelValue(series, METRIC_NAME);
    if (metric !== ALERTS && metric !== ALERTS_FOR_STATE) return undefined;
    return this.#writers
      .get(labelValue(series, 'alertname'))
      ?.find(
        ({ planned, labels }) =>
          isFor(planned.group, tenant) && labels.every(({ name, value }) => labelValue(series, name) === value),
      );
  }
}

/**
 * Hides the samples of alerts that were written after a reader's turn. At 12:10, a group without a query offset finds
 * those of a group with one of 2m up to 12:08, or up to just before if that group comes later in the files.
 */
export function beforeTurn(
  store: SampleSource,
  writerOf: (series: number) => Turn | undefined,
  reader: Turn,
  timeMs: number,
): SampleSource {
  return {
    newestMs: (series) => store.newestMs(series),
    read: (series, range, into) => {
      const writer = writerOf(series);
      const lastMs = writer === undefined ? Infinity : timeMs + leadOf(writer, reader);
      if (lastMs > range.fromMs) store.read(series, { fromMs: range.fromMs, toMs: Math.min(range.toMs, lastMs) }, into);
    },
  };
}

/** Returns how far beyond a reader's time a writer has come at the reader's turn, in ms. */
function leadOf(writer: Turn, reader: Turn): number {
  const isEarlier = (writer.groupPlace - reader.groupPlace || writer.rulePlace - reader.rulePlace) < 0;
  return reader.queryOffsetMs - writer.queryOffsetMs - (isEarlier ? 0 : 1);
}
