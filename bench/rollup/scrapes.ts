import { encode, type Protocol, type SeriesInput } from '@tandem/remote-write';

import { type EncodedBody, TimedBody } from '@tandem/system-tests/harness/data/timed-body';
import { METRICS, type RateRule } from './rules.ts';

interface ScrapeShape {
  readonly series: number;
  readonly scrapeMs: number;
  /** Gives all series this name, instead of one of ten. */
  readonly metric?: string;
}

/** Generates the bodies of numbered scrapes. */
export type ScrapeSource = Pick<Scrapes, 'protocol' | 'shape' | 'bodies' | 'body' | 'offsetMs'>;

const PATHS = 10;
const SERIES_PER_POD = METRICS.length * PATHS;
const PODS_PER_BODY = 20;
const SERIES_PER_BODY = SERIES_PER_POD * PODS_PER_BODY;
const CLUSTERS = 10;
const SERVICES = ['checkout', 'cart', 'payment', 'frontend', 'search', 'recommendation', 'shipping', 'ledger'];
const NAMESPACES = ['shop', 'platform', 'kube-system', 'monitoring', 'data'];
const NODES = 50;

/** Counters start far from 0 and grow by integers, so their sums are exact. */
const FIRST_VALUE = 1e9;
const STEPS = 97;

/** This placeholder is overwritten before a body is sent. */
const ANY_MS = 1_764_000_000_000;

/**
 * Generates scrapes as remote-write bodies. Each counter grows by a constant step, so its rate is known for any time
 * and range.
 */
export class Scrapes {
  readonly protocol: Protocol;
  readonly shape: ScrapeShape;
  readonly #bodies: readonly TimedBody[];
  readonly #values = new Map<string, ReadonlyMap<string, number>>();

  constructor(protocol: Protocol, shape: ScrapeShape) {
    this.protocol = protocol;
    this.shape = shape;
    this.#bodies = Array.from({ length: shape.series / SERIES_PER_BODY }, (_, body) => {
      const series = Array.from({ length: SERIES_PER_BODY }, (__, slot) =>
        seriesOf(body * SERIES_PER_BODY + slot, shape.metric),
      );
      return new TimedBody(protocol, encode(protocol, series));
    });
  }

  get bodies(): number {
    return this.#bodies.length;
  }

  /** Returns one body of scrape number `scrape`. It is valid until the next call. */
  body(index: number, scrape: number, beginsMs: number): EncodedBody {
    const body = this.#bodies[index];
    if (body === undefined) throw new RangeError(`a scrape has no body ${index}`);
    body.setValues((slot) => FIRST_VALUE + scrape * stepOf(index * SERIES_PER_BODY + slot));
    return body.withTimestamps(() => beginsMs + this.offsetMs(index));
  }

  /** Samples lie in the middle of a scrape interval, so that none is near an evaluation boundary. */
  offsetMs(index: number): number {
    return Math.round(this.shape.scrapeMs * (0.2 + (0.5 * index) / this.#bodies.length));
  }

  /** Returns a rule's expected values, keyed by the comma-joined label values. */
  valuesOf(rule: RateRule): ReadonlyMap<string, number> {
    const key = [rule.metric, ...rule.by].join();
    const values = this.#values.getOrInsertComputed(key, () => this.#workOut(rule));
    return values;
  }

  #workOut({ metric, by }: RateRule): ReadonlyMap<string, number> {
    const steps = new Map<string, number>();
    for (
      let series = METRICS.findIndex((name) => name === metric);
      series < this.shape.series;
      series += METRICS.length
    ) {
      const labels = labelsOf(series);
      const group = by.map((name) => labels[name]).join();
      steps.set(group, (steps.get(group) ?? 0) + stepOf(series));
    }
    return new Map(Array.from(steps, ([group, step]) => [group, (step * 1000) / this.shape.scrapeMs]));
  }
}

function stepOf(series: number): number {
  return 1 + (series % STEPS);
}

function seriesOf(series: number, metric?: string): SeriesInput {
  const labels = Object.entries(labelsOf(series, metric)).map(([name, value]) => ({ name, value }));
  return { labels, samples: [{ value: FIRST_VALUE, timestampMs: ANY_MS }] };
}

function labelsOf(series: number, metric?: string): Readonly<Record<string, string>> {
  const slot = series % SERIES_PER_POD;
  const pod = Math.floor(series / SERIES_PER_POD);
  const service = pick(SERVICES, pod);
  return {
    __name__: metric ?? pick(METRICS, slot),
    cluster: `prod-eu-west-1-${Math.floor(pod / PODS_PER_BODY) % CLUSTERS}`,
    container: service,
    endpoint: 'metrics',
    instance: `10.${pod >> 16}.${(pod >> 8) & 255}.${pod & 255}:8080`,
    job: service,
    namespace: pick(NAMESPACES, pod),
    node: `ip-10-0-7-${pod % NODES}.eu-west-1.compute.internal`,
    path: `/api/v1/items/${metric === undefined ? Math.floor(slot / METRICS.length) : slot}`,
    pod: `${service}-${(pod * 2_654_435_761).toString(16).slice(-9)}-${pod.toString(36).padStart(5, 'x')}`,
    prometheus: 'monitoring/k8s',
  };
}

function pick(texts: readonly string[], slot: number): string {
  return texts[slot % texts.length] ?? '';
}
