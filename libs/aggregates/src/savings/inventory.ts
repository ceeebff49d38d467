import type { Label } from '@tandem/prometheus/series';
import { labelValue, seriesKey, type Value } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { entryOf } from '@tandem/runtime/maps';

import type { MetricKind } from '../entries/index.ts';
import { Evidence } from '../forms/evidence.ts';
import { findForm } from '../forms/find-form.ts';
import type { Form } from '../forms/form.ts';
import { KnownTypes } from '../forms/known-types.ts';

/** A series with the samples that were seen of it. Times are Unix ms. */
export interface Seen {
  readonly tenant: string;
  readonly labels: readonly Label[];
  /** It is shared by the series of a metric in one job. */
  readonly evidence: Evidence;
  samples: number;
  firstMs: number;
  timeMs: number;
  stepMs: number;
  value: Value | undefined;
}

/** What decides on the form of a metric, beside its samples. */
export interface FormSettings {
  readonly type?: MetricKind | undefined;
  /** The target's `aggregate_interval`, if it has one. */
  readonly intervalMs: number | undefined;
}

/** The series that the log has in a span of time, by metric. */
export class Inventory {
  readonly metrics = new Map<string, Seen[]>();
  readonly types = new KnownTypes();
  readonly #evidence = new Map<string, Evidence>();
  readonly #spanMs: number;

  constructor(spanMs: number) {
    this.#spanMs = spanMs;
  }

  add(tenant: string, labels: readonly Label[]): Seen {
    const metric = labelValue(labels, METRIC_NAME);
    const evidence = entryOf(
      this.#evidence,
      [tenant, metric, labelValue(labels, 'job')].join('\n'),
      () => new Evidence(),
    );
    const seen = {
      tenant,
      labels,
      evidence,
      samples: 0,
      firstMs: Infinity,
      timeMs: -Infinity,
      stepMs: 0,
      value: undefined,
    };
    this.types.noteName(metric);
    entryOf(this.metrics, metric, () => []).push(seen);
    return seen;
  }

  /** @param ageMs how much older the sample is than the newest of its cluster */
  note(seen: Seen, timeMs: number, value: Value, ageMs = 0): void {
    if (timeMs <= seen.timeMs) return;
    seen.evidence.note(seen.value === undefined ? undefined : seen, timeMs, value, ageMs);
    seen.samples++;
    seen.stepMs = seen.value === undefined ? 0 : timeMs - seen.timeMs;
    seen.firstMs = Math.min(seen.firstMs, timeMs);
    seen.timeMs = timeMs;
    seen.value = value;
  }

  /** Returns a function that gives the form which an aggregator would find for a series of a metric, if it could yet. */
  formsOf(name: string, { type, intervalMs }: FormSettings): (seen: Seen) => Form | undefined {
    const settings = { entryType: type, minIntervalMs: intervalMs, mayGoByName: true, standing: undefined };
    const facts = { ...this.types.of(name), ...settings, name, isOnlyLook: true };
    const forms = new Map<Evidence, { readonly form: Form | undefined }>();
    return ({ evidence }) => entryOf(forms, evidence, () => ({ form: findForm(facts, evidence) })).form;
  }

  samplesPerMinute(series: readonly Seen[]): number {
    return Math.round(series.reduce((sum, seen) => sum + 60_000 / (intervalOf(seen) ?? this.#spanMs), 0));
  }
}

function intervalOf({ samples, firstMs, timeMs }: Seen): number | undefined {
  return timeMs > firstMs ? (timeMs - firstMs) / (samples - 1) : undefined;
}

/** Returns the median time between samples, rounded to seconds, if any series has two. */
export function scrapeIntervalOf(series: readonly Seen[]): number | undefined {
  const intervals = Float64Array.from(series.flatMap((seen) => intervalOf(seen) ?? [])).sort();
  const medianMs = intervals[intervals.length >> 1];
  return medianMs && Math.max(1, Math.round(medianMs / 1000)) * 1000;
}

/** Returns the distinct series that are left without some labels. */
export function keysWithout(series: readonly Seen[], labels: readonly string[]): ReadonlySet<string> {
  return new Set(series.map((seen) => seen.tenant + seriesKey(seen.labels, { mode: 'without', labels })));
}

/** Returns the number of values of each label. Its absence counts as one. */
export function valueCounts(series: readonly Seen[]): ReadonlyMap<string, number> {
  const byName = new Map<string, { readonly values: Set<string>; series: number }>();
  for (const { labels } of series) {
    for (const { name, value } of labels) {
      const entry = entryOf(byName, name, () => ({ values: new Set<string>(), series: 0 }));
      entry.values.add(value);
      entry.series++;
    }
  }
  return new Map(Array.from(byName, ([name, own]) => [name, own.values.size + Number(own.series < series.length)]));
}
