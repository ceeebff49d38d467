import { encode, type Protocol } from '@tandem/remote-write';
import { Random } from '@tandem/testing';

import { TimedBody } from '@tandem/system-tests/harness/data/timed-body';
import { SCRAPE_INTERVAL_MS, seriesOf } from '@tandem/system-tests/harness/load/bodies';
import type { Labels } from '@tandem/system-tests/harness/servers/kubernetes-exporter';
import type { Origin } from '../ingest/run.ts';

export interface PairsShape {
  readonly pairs: number;
  /** The connections of each replica. A series always uses the same one. */
  readonly shards: number;
  /** The requests of one shard for one scrape. */
  readonly requests: number;
  readonly samplesPerRequest: number;
}

/** Prometheus sends 2000 samples per request by default. */
export const SHAPE: PairsShape = { pairs: 4, shards: 2, requests: 10, samplesPerRequest: 2000 };

export function seriesPerPair({ shards, requests, samplesPerRequest }: PairsShape): number {
  return shards * requests * samplesPerRequest;
}

/** The second replica scrapes this much later than the first. */
export const OFFSET_MS = 4000;

/** The compressed bodies that one connection sends, in order. */
export interface Shard {
  readonly tenant?: string | undefined;
  readonly replica: number;
  readonly bodies: readonly Uint8Array[];
}

export interface PairsLoad {
  readonly protocol: Protocol;
  readonly shards: readonly Shard[];
  /** Totals over both replicas. */
  readonly requests: number;
  readonly samples: number;
  readonly bytes: number;
  /** The samples of the first replicas. */
  readonly samplesOfOne: number;
}

interface Template {
  readonly body: TimedBody;
  /** Each series grows by its step with every scrape. */
  readonly steps: readonly number[];
}

/** Builds the requests of HA pairs. Both protocols get the same samples from the same origin. */
export class Pairs {
  readonly #protocol: Protocol;
  readonly #shape: PairsShape;
  readonly #shards: { readonly replica: number; readonly templates: readonly Template[] }[] = [];
  #scrapes = 0;

  constructor(protocol: Protocol, shape: PairsShape, { seed, startMs }: Origin, name = 'prod') {
    this.#protocol = protocol;
    this.#shape = shape;
    const random = new Random(seed);
    for (let shard = 0; shard < shape.pairs * shape.shards; shard++) {
      const external = { cluster: `${name}-eu-west-1-0${shard % shape.pairs}`, prometheus: 'monitoring/k8s' };
      const requests = Array.from({ length: shape.requests }, () => {
        const series = seriesOf(random, external, shape.samplesPerRequest);
        return { series, steps: series.map(() => stepOf(random)) };
      });
      for (const replica of [0, 1]) {
        const templates = requests.map(({ series, steps }) => ({
          steps,
          body: bodyOf(protocol, series, `prometheus-k8s-${replica}`, startMs + replica * OFFSET_MS),
        }));
        this.#shards.push({ replica, templates });
      }
    }
  }

  /** Returns the requests of the next scrapes, of both replicas or only of the first. */
  next(scrapes: number, replicas = 2): PairsLoad {
    const numbers = Array.from({ length: scrapes }, () => this.#scrapes++);
    const shards = this.#shards.map(({ replica, templates }) => ({
      replica,
      bodies: (replica < replicas ? numbers : []).flatMap((scrape) =>
        templates.map((template) => stamp(template, scrape)),
      ),
    }));
    const bodies = shards.flatMap((shard) => shard.bodies);
    const { samplesPerRequest, pairs } = this.#shape;
    return {
      protocol: this.#protocol,
      shards,
      requests: bodies.length,
      samples: bodies.length * samplesPerRequest,
      samplesOfOne: scrapes * pairs * seriesPerPair(this.#shape),
      bytes: bodies.reduce((sum, body) => sum + body.length, 0),
    };
  }
}

/** Most series are integer counters. The rest are floats. */
export function stepOf(random: Random): number {
  return random.next() < 0.7 ? random.between(1, 999) : 1 + random.next() * 1e6;
}

export function bodyOf(protocol: Protocol, series: readonly Labels[], replica: string, timestampMs: number): TimedBody {
  const replicaLabel = { name: '__replica__', value: replica };
  const samples = [{ value: 1, timestampMs }];
  const inputs = series.map((labels) => ({
    labels: [replicaLabel, ...Object.entries(labels).map(([name, value]) => ({ name, value }))],
    samples,
  }));
  return new TimedBody(protocol, encode(protocol, inputs));
}

function stamp({ body, steps }: Template, scrape: number): Uint8Array {
  body.setValues((series) => (steps[series] ?? 1) * (1000 + scrape));
  return body.withTimestamps((firstMs) => firstMs + scrape * SCRAPE_INTERVAL_MS).value;
}
