// The times for which long windows lack samples (rollup's SPEC.md, "Holes").
import type { Label } from '@tandem/prometheus/series';
import { labelValue } from '@tandem/promql';
import type { TimeRange } from '@tandem/promql/window';

import type { Leaf } from '../plan/program.ts';
import { isSubqueryMetric } from '../plan/rule.ts';
import type { FailedStep } from './failed-steps.ts';
import type { Shortages } from './shortages.ts';

/** Release 0.6.0 marked a hole with a series in its part, which has these labels. */
const MARK = { selector: '__tandem_hole__', toMs: '__tandem_hole_to__' };

/** A time in which the parts of a long leaf lack samples. */
export interface Hole extends TimeRange {
  readonly leaf: Leaf;
  /** Whether the log has the samples, or what they are computed from. Otherwise only a store may have them. */
  readonly isInLog: boolean;
  /** It is set if the hole was found in a part. Any other concerns only those that have yet to be written. */
  readonly isWritten?: true;
}

/** A long leaf refuses the series of a cluster, and has dropped their samples since a time (Unix ms). */
interface Refusal {
  readonly leaf: Leaf;
  readonly cluster: string;
  readonly fromMs: number;
}

/** The holes of one tenant in one partition, until the service has put them on record. */
export class Holes {
  readonly #shortages: Shortages;
  readonly #leavesOf: (metric: string) => readonly Leaf[];
  #refusals: Refusal[] = [];
  #ended: Hole[] = [];
  /** The leaves that take series again, and have had no result since. */
  #returning: Refusal[] = [];

  /** @param leavesOf returns the leaves that may match some series of a metric */
  constructor(shortages: Shortages, leavesOf: (metric: string) => readonly Leaf[]) {
    this.#shortages = shortages;
    this.#leavesOf = leavesOf;
  }

  /** Notes that a long leaf has given way. */
  open(refusal: Refusal): void {
    this.#refusals.push(refusal);
  }

  /** Ends the holes whose series are taken again. */
  close(refusedUntilMs: number): void {
    const over = this.#refusals.filter(({ leaf, cluster }) => this.#shortages.wholeFromMs(leaf, cluster) < Infinity);
    this.#refusals = this.#refusals.filter((refusal) => !over.includes(refusal));
    const isRepeated = ({ leaf, cluster }: Refusal): boolean =>
      over.some((other) => other.leaf === leaf && other.cluster === cluster);
    this.#returning = [...this.#returning.filter((refusal) => !isRepeated(refusal)), ...over];
    for (const { leaf, fromMs } of over) this.#ended.push({ leaf, fromMs, toMs: refusedUntilMs, isInLog: true });
  }

  /** Holds back the short readers of a subquery. If its step of 12:00 has failed, a range of an hour is whole from 13:00. */
  lackStep({ metric, timeMs, cluster, label }: FailedStep): void {
    if (!isSubqueryMetric(metric)) return;
    for (const leaf of this.#readersOf(metric)) {
      if (leaf.long === undefined)
        this.#shortages.lack({ leaf, cluster, label }, timeMs + leaf.program.rangeMs + leaf.program.offsetMs);
      else this.#ended.push({ leaf, fromMs: timeMs, toMs: timeMs, isInLog: true });
    }
  }

  /** Notes that a rule has had no result at a tick, for lack of memory or of samples. */
  lackResult(metric: string, timeMs: number): void {
    for (const leaf of this.#readersOf(metric))
      if (leaf.long !== undefined) this.#ended.push({ leaf, fromMs: timeMs, toMs: timeMs, isInLog: false });
  }

  /** Takes the labels of a series in a part, in case it marks a hole. */
  readMark(labels: readonly Label[], leaves: readonly Leaf[]): void {
    if (labels[0]?.name !== MARK.selector) return;
    const toMs = Number(labelValue(labels, MARK.toMs));
    for (const leaf of leaves.filter(({ long }) => long !== undefined)) {
      const matchers = leaf.program.matchers.map(({ name, type, value }) => [name, type, value]);
      if (JSON.stringify([leaf.perCluster !== undefined, ...matchers]) === labels[0].value)
        this.#ended.push({ leaf, fromMs: toMs, toMs, isInLog: true, isWritten: true });
    }
  }

  absorb(other: Holes): void {
    this.#refusals.push(...other.#refusals);
    this.#ended.push(...other.#ended);
    this.#returning.push(...other.#returning);
  }

  /** Forgets the leaves that no rule has any more. */
  retain(isKept: (leaf: Leaf) => boolean): void {
    this.#refusals = this.#refusals.filter(({ leaf }) => isKept(leaf));
    this.#returning = this.#returning.filter(({ leaf }) => isKept(leaf));
  }

  /** Returns the holes since the last call, and up to a time (Unix ms) those that go on. Both of their ends count. */
  take(nowMs: number): readonly Hole[] {
    if (this.#refusals.length + this.#ended.length === 0) return [];
    const open = this.#refusals.map(({ leaf, fromMs }) => ({ leaf, fromMs, toMs: nowMs, isInLog: true }));
    this.#refusals = this.#refusals.map((refusal) => ({ ...refusal, fromMs: nowMs }));
    return [...this.#ended.splice(0), ...open];
  }

  /** Says once that a long leaf has results again from a time on. The covers in memory lack the series that it dropped. */
  takeReturn(timeMs: number): boolean {
    const { length } = this.#returning;
    if (length === 0) return false;
    this.#returning = this.#returning.filter(
      ({ leaf, cluster }) => this.#shortages.wholeFromMs(leaf, cluster) > timeMs,
    );
    return this.#returning.length < length;
  }

  #readersOf(metric: string): readonly Leaf[] {
    return this.#leavesOf(metric).filter(({ program }) => program.metric === metric);
  }
}
