import { type Family, METRIC_TYPE } from '@tandem/remote-write';

import type { MetricKind } from '../entries/index.ts';

/** What is known about a metric apart from its samples. */
export interface Declaration {
  /** What metadata says. It names no job, so two exporters can disagree. */
  readonly declared: MetricKind | 'both' | undefined;
  /** Whether a `_count` has its `_sum`, or the reverse. */
  readonly hasPartner: boolean;
}

const { counter, gauge, histogram, gaugeHistogram, summary, info, stateSet } = METRIC_TYPE;
const OWN_KINDS: ReadonlyMap<number, MetricKind> = new Map([
  [counter, 'counter'],
  [gauge, 'gauge'],
  [info, 'gauge'],
  [stateSet, 'gauge'],
]);
const OF_OBSERVATIONS = { _bucket: 'counter', _sum: 'counter', _count: 'counter', _created: 'gauge' } as const;
const SUFFIX_KINDS: ReadonlyMap<number, Readonly<Record<string, MetricKind>>> = new Map([
  [counter, { _total: 'counter', _created: 'gauge' }],
  [histogram, OF_OBSERVATIONS],
  [summary, OF_OBSERVATIONS],
  [gaugeHistogram, { _bucket: 'gauge', _gsum: 'gauge', _gcount: 'gauge', _sum: 'gauge', _count: 'gauge' }],
  [info, { _info: 'gauge' }],
] as [number, Readonly<Record<string, MetricKind>>][]);
/** Each of its tables takes no more names than this. */
const MAX_NAMES = 200_000;

/** The metadata and the metric names of one tenant. */
export class KnownTypes {
  #types = new Map<string, Set<number>>();
  #olderTypes = new Map<string, Set<number>>();
  readonly #names = new Set<string>();

  declare(families: readonly Pick<Family, 'name' | 'type'>[]): void {
    for (const { name, type } of families) {
      const types = this.#types.get(name);
      if (types !== undefined) types.add(type);
      else if (this.#types.size < MAX_NAMES) this.#types.set(name, new Set([type]));
    }
  }

  noteName(metric: string): void {
    if (this.#names.size < MAX_NAMES) this.#names.add(metric);
  }

  /** Forgets the metadata that has not been repeated since the last call. */
  age(): void {
    this.#olderTypes = this.#types;
    this.#types = new Map();
  }

  of(metric: string): Declaration {
    const at = metric.lastIndexOf('_');
    const [family, suffix] = at < 0 ? [metric, ''] : [metric.slice(0, at), metric.slice(at)];
    // OpenMetrics names a counter's family without `_total`, and a gauge may have that name.
    const isOwn = (type: number): boolean => type !== counter || !this.#names.has(`${metric}_total`);
    const own = this.#typesOf(metric).flatMap((type) => (isOwn(type) ? (OWN_KINDS.get(type) ?? []) : []));
    const ofFamily = this.#typesOf(family).flatMap((type) => SUFFIX_KINDS.get(type)?.[suffix] ?? []);
    const kinds = new Set(own.length > 0 ? own : ofFamily);
    return {
      declared: kinds.size > 1 ? 'both' : [...kinds][0],
      hasPartner: this.#names.has(`${family}_sum`) && this.#names.has(`${family}_count`),
    };
  }

  #typesOf(family: string): readonly number[] {
    return [...(this.#types.get(family) ?? []), ...(this.#olderTypes.get(family) ?? [])];
  }
}
