import type { Label } from '@tandem/prometheus/series';
import { type Element, SeriesSet } from '@tandem/promql';

import type { Lane } from '../lanes/lanes.ts';
import type { PlannedRule } from '../plan/planned-group.ts';
import { isRecordedAs } from '../plan/rule.ts';
import type { RuleOutcome } from './merge-stage.ts';

const NONE: readonly Element[] = [];

/**
 * Tracks the series that each rule last recorded for each lane, to detect when they go stale. A failed rule keeps
 * its previous series, as in Prometheus.
 */
export class RecordedSeries {
  readonly #byLane = new Map<Lane, readonly (readonly Element[])[]>();

  readonly #needsValues: boolean;
  #size = 0;

  /** @param needsValues whether rules read their previous values. Otherwise those may be older. */
  constructor(needsValues = false) {
    this.#needsValues = needsValues;
  }

  /** Lanes with series. */
  get lanes(): readonly Lane[] {
    return [...this.#byLane.keys()];
  }

  /** The number of series of all lanes and rules. */
  get size(): number {
    return this.#size;
  }

  /** Returns a rule's previous output for a lane. */
  of(lane: Lane, rule: number): readonly Element[] {
    return this.#byLane.get(lane)?.[rule] ?? NONE;
  }

  /** Restores the last evaluation from the log. Each rule gets all series that it may have recorded. */
  restore(recorded: ReadonlyMap<Lane, readonly Element[]>, rules: readonly PlannedRule[]): void {
    for (const [lane, series] of recorded) {
      const byRule = rules.map(({ rule }) => series.filter(({ labels }) => isRecordedAs(rule, labels)));
      this.#size += countOf(byRule) - countOf(this.#byLane.get(lane) ?? []);
      this.#byLane.set(lane, byRule);
    }
  }

  /**
   * Stores the new outcomes. An empty list ends all series.
   *
   * @returns the series that no rule records any more
   */
  replace(lane: Lane, rules: number, outcomes: readonly RuleOutcome[]): readonly (readonly Label[])[] {
    const previous = this.#byLane.get(lane) ?? [];
    const current = Array.from({ length: rules }, (_, index): readonly Element[] => {
      const outcome = outcomes[index];
      const before = previous[index] ?? NONE;
      if (outcome === undefined || (outcome.ok && outcome.ended !== undefined)) return NONE;
      if (!outcome.ok) return before;
      if (outcome.kept !== undefined) return [...outcome.elements, ...outcome.kept];
      // New elements that are dropped at once cost the garbage collector far less than those that are kept.
      return !this.#needsValues && areSameSeries(before, outcome.elements) ? before : outcome.elements;
    });
    this.#size += countOf(current) - countOf(previous);
    if (current.every(({ length }) => length === 0)) this.#byLane.delete(lane);
    else this.#byLane.set(lane, current);
    const replaced = previous.filter((series, index) => series !== current[index] && series.length > 0);
    if (replaced.length === 0) return [];
    const known = new SeriesSet(NONE.concat(...current));
    const ended: (readonly Label[])[] = [];
    for (const { labels } of NONE.concat(...replaced)) {
      if (known.has(labels)) continue;
      known.add(labels);
      ended.push(labels);
    }
    return ended;
  }
}

function countOf(byRule: readonly (readonly Element[])[]): number {
  return byRule.reduce((sum, { length }) => sum + length, 0);
}

/** Whether two lists have the same series in the same order. */
function areSameSeries(a: readonly Element[], b: readonly Element[]): boolean {
  return a.length === b.length && a.every(({ labels }, index) => areSameLabels(labels, b[index]?.labels ?? []));
}

function areSameLabels(a: readonly Label[], b: readonly Label[]): boolean {
  if (a.length !== b.length) return false;
  for (let at = 0; at < a.length; at++) {
    if (a[at] !== b[at] && (a[at]?.value !== b[at]?.value || a[at]?.name !== b[at]?.name)) return false;
  }
  return true;
}
