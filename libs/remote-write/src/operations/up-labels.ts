// A request does not say which labels are external. But its `up` series all have those, with the same values.
import { LabelHasher, POD_LABEL } from '@tandem/prometheus/series';

import { spanEquals } from '../protobuf/cursor.ts';
import type { LabelSpan } from '../wire/series-state.ts';
import type { Walker } from '../wire/walker.ts';

/** These limits keep the header small, and the work too: many 2.0 series can share one huge symbol. */
const MAX_NAMES = 64;
const MAX_HASHED_BYTES = 256;
const JOB = Buffer.from('job');
const LEFT_OUT = ['__name__', 'instance', POD_LABEL].map((name) => Buffer.from(name));

/** The labels of a request's `up` series, as hashes. `job`, `instance` and `prometheus_replica` are left out. */
export interface UpLabels {
  readonly jobs: number;
  /** The value of each label that all of them have alike, by its name. */
  readonly common: ReadonlyMap<string, string>;
  /** The names of the labels in which they differ. */
  readonly varying: readonly string[];
}

/** Reads what {@link UpLabelCollector} has written. */
export function parseUpLabels(text: string): UpLabels {
  const common = new Map<string, string>();
  const varying: string[] = [];
  const [jobs, ...entries] = text.split(',', 1 + MAX_NAMES);
  for (const entry of entries) {
    const [name = '', value] = entry.split('=');
    if (value === undefined) varying.push(name);
    else common.set(name, value);
  }
  return { jobs: Number(jobs), common, varying };
}

export class UpLabelCollector {
  readonly #walker: Walker;
  readonly #hasher: LabelHasher;
  readonly #span: LabelSpan = { nameFrom: 0, nameTo: 0, valueFrom: 0, valueTo: 0 };
  /** The first value of each name, and how many series have that value. */
  readonly #labels = new Map<number, { readonly value: number; series: number }>();
  readonly #jobs = new Set<number>();
  #series = 0;

  constructor(walker: Walker) {
    this.#walker = walker;
    this.#hasher = new LabelHasher(walker.cursor.view);
  }

  /** Adds the walker's current series. */
  add(): void {
    const walker = this.#walker;
    const span = this.#span;
    this.#series++;
    for (let index = 0; index < walker.labelCount(); index++) {
      walker.readLabel(index, span);
      if (this.#isLeftOut(span)) continue;
      const value = this.#hash(span.valueFrom, span.valueTo);
      if (spanEquals(walker.cursor.data, span.nameFrom, span.nameTo, JOB)) this.#jobs.add(value);
      else this.#note(this.#hash(span.nameFrom, span.nameTo), value);
    }
  }

  /** Returns `1,region=eu,pod` for pods of one job and region, with hashes in base 36 for the names and values. */
  toString(): string {
    const entries = Array.from(this.#labels, ([name, { value, series }]) =>
      series === this.#series ? `${name.toString(36)}=${value.toString(36)}` : name.toString(36),
    );
    return [this.#jobs.size, ...entries].join(',');
  }

  #note(name: number, value: number): void {
    const known = this.#labels.get(name);
    if (known?.value === value) known.series++;
    else if (known === undefined && this.#labels.size < MAX_NAMES) this.#labels.set(name, { value, series: 1 });
  }

  #isLeftOut({ nameFrom, nameTo, valueFrom, valueTo }: LabelSpan): boolean {
    const { data } = this.#walker.cursor;
    const isNamed = (name: Uint8Array): boolean => spanEquals(data, nameFrom, nameTo, name);
    return valueFrom === valueTo || LEFT_OUT.some(isNamed);
  }

  #hash(from: number, to: number): number {
    this.#hasher.hash(from, Math.min(to, from + MAX_HASHED_BYTES), to, to);
    return this.#hasher.low >>> 0;
  }
}
