import { entryOf } from '@tandem/runtime/maps';

import { type Form, isRaw, type Misfit } from '../forms/form.ts';
import type { Declaration } from '../forms/known-types.ts';
import type { Schedule } from '../forms/schedule.ts';
import { metricNameOf } from '../forms/version.ts';
import type { Aggregation } from './aggregation.ts';
import type { Metric } from './metric.ts';

const REVIEW_MS = 5000;
/** Metadata that has not been repeated for once or twice this time no longer counts. */
const METADATA_MS = 600_000;
/** Forward stops reporting a raw metric once it has had no sample for this long. */
const HEARD_MS = 900_000;

/** Lets the judges of an aggregation's metrics review them. */
export class Reviewer {
  readonly #aggregation: Aggregation;
  readonly #schedule: Schedule;
  #reviewedMs = -Infinity;
  #agedMs: number | undefined;

  constructor(aggregation: Aggregation, schedule: Schedule) {
    this.#aggregation = aggregation;
    this.#schedule = schedule;
  }

  /**
   * Returns the forms to announce, by the keys of their metrics.
   *
   * @param nowMs the log time up to which the aggregation has read
   * @param wallMs when the announcement would be made
   */
  review(nowMs: number, wallMs: number): ReadonlyMap<string, Form> {
    const changes = new Map<string, Form>();
    if (nowMs - this.#reviewedMs < REVIEW_MS) return changes;
    this.#reviewedMs = nowMs;
    const isAgeing = nowMs - (this.#agedMs ??= nowMs) >= METADATA_MS;
    if (isAgeing) this.#agedMs = nowMs;
    const minIntervalMs = this.#schedule.versions.at(-1)?.settings.intervalMs;
    for (const tenant of this.#aggregation.tenants.values()) {
      if (isAgeing) tenant.types.age();
      // Many jobs and clusters have the same names.
      const declarations = new Map<string, Declaration>();
      for (const metric of tenant.metrics.values()) {
        const { key, name, entryType, judge } = metric;
        if (this.#aggregation.room.isCrowdedOut(key)) continue;
        const { declared, hasPartner } = entryOf(declarations, name, () => tenant.types.of(name));
        const standing = this.#formOf(metric);
        const hasTwin = (): boolean => tenant.hasTwin(metric);
        const form = judge.review({ declared, hasPartner, name, entryType, minIntervalMs, standing, nowMs, hasTwin });
        const mustWait = isRaw(form) && !this.#schedule.mayGoRaw(key, wallMs);
        if (form !== undefined && !mustWait) changes.set(key, form);
      }
    }
    return changes;
  }

  /** Yields the metrics that an entry matches and that are sent raw for a reason. */
  *misfits(nowMs: number): Generator<readonly [name: string, Misfit], void, void> {
    for (const key of this.#aggregation.room.shown) yield [metricNameOf(key)[3], 'memory'];
    const versionMs = this.#schedule.versions.at(-1)?.fromMs;
    for (const { metrics } of this.#aggregation.tenants.values()) {
      for (const metric of metrics.values()) {
        const form = this.#formOf(metric);
        const isMatched = metric.versionMs === versionMs && nowMs - metric.judge.heardMs < HEARD_MS;
        if (isRaw(form) && isMatched) yield [metric.name, form.misfit];
      }
    }
  }

  /** A lack of memory says nothing about a metric, which is judged like a new one afterwards. */
  #formOf({ key }: Metric): Form | undefined {
    if (this.#schedule.crowdedOutMs(key) !== undefined) return undefined;
    return this.#schedule.forms.get(key)?.changes.at(-1)?.form;
  }
}
