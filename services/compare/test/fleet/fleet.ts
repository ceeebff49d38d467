// Real servers that are filled once. A damage is a view of the store, which hides some series and shows others instead.
import { encodeCompressed, REQUEST_HEADERS, type SeriesInput } from '@tandem/remote-write';
import {
  launchPrometheus,
  launchVictoriaMetrics,
  type Peer,
  Random,
  until,
  type VictoriaMetricsPeer,
} from '@tandem/testing';

import { run } from '../run.ts';
import { inputOf, type Point, pointsOf, type Source, timeMsOf } from './samples.ts';
import { type Labels, type Shape, shapesOf } from './shapes.ts';

export const DAMAGES = [
  'lost metric',
  'lost job',
  'lost target',
  'lost minute',
  'doubled job',
  'wrong values',
] as const;
export type Damage = (typeof DAMAGES)[number];

/** `old` gets both replicas, and deduplicates them. */
export const REFERENCES = ['a b', 'old', 'a'] as const;

export interface Outcome {
  readonly exitCode: number | undefined;
  /** What was compared, and the report. */
  readonly text: string;
}

const CLUSTER = { cluster: 'team1' };
const SERIES_PER_WRITE = 2000;
/** These undo what the launcher changes. */
const DEFAULT_FLAGS = ['-memory.allowedBytes=0', '-search.latencyOffset=30s', '-search.disableCache=false'];

export class Fleet {
  readonly shapes: readonly Shape[];
  readonly #random: Random;
  readonly #peers = new Map<string, Peer>();
  #store: VictoriaMetricsPeer | undefined;
  #views = 0;

  constructor(scale: number, seed: number) {
    this.#random = new Random(seed);
    this.shapes = shapesOf(scale, this.#random);
  }

  async start(): Promise<void> {
    const from = (source: Source, more: Labels) => (shape: Shape) =>
      inputOf({ ...shape.labels, ...more }, pointsOf(shape, source));
    const old = await launchVictoriaMetrics({ flags: [...DEFAULT_FLAGS, '-dedup.minScrapeInterval=15s'] });
    this.#peers.set('old', old);
    for (const replica of ['a', 'b'] as const) {
      const config = JSON.stringify({ global: { external_labels: { ...CLUSTER, __replica__: replica } } });
      const peer = await launchPrometheus({ config, flags: ['--web.enable-remote-write-receiver'] });
      this.#peers.set(replica, peer);
      await write(peer, this.shapes, from(replica, {}));
      await write(old, this.shapes, from(replica, CLUSTER));
    }
    this.#store = await launchVictoriaMetrics({ flags: DEFAULT_FLAGS });
    this.#peers.set('store', this.#store);
    const stored = await write(this.#store, this.shapes, from('elected', CLUSTER));
    for (const peer of [old, this.#store]) await untilShown(peer, '{cluster="team1"}', stored);
  }

  async stop(): Promise<void> {
    await Promise.all(Array.from(this.#peers.values(), (peer) => peer.stop()));
  }

  /** Each comparison has its own range and seed. */
  async compare(references: string, damage?: Damage, series = 1000): Promise<Outcome> {
    const filters = damage === undefined ? ['{view=""}'] : await this.#viewWith(damage);
    const search = new URLSearchParams(filters.map((filter): [string, string] => ['extra_filters[]', filter]));
    const urlOf = (name: string): string => `${name}=${this.#peers.get(name)?.url ?? ''}`;
    const { exitCode, text } = await run({
      servers: [...references.split(' ').map(urlOf), `${urlOf('store')}?${search.toString()}`],
      fromMs: timeMsOf(this.#random.between(300, 500)),
      toMs: timeMsOf(this.#random.between(900, 1020)),
      seed: this.#random.between(1, 1_000_000),
      ignoredLabels: ['view'],
      series,
    });
    return { exitCode, text: `${damage ?? 'healthy'} against ${references}: ${filters.join(' or ')}\n${text}` };
  }

  async #viewWith(damage: Damage): Promise<readonly string[]> {
    const isOfTarget = damage === 'lost target' || (damage === 'lost minute' && this.#random.chance(0.5));
    const name = damage === 'lost metric' ? '__name__' : isOfTarget ? 'instance' : 'job';
    const minute = this.#random.between(520, 810);
    const living = this.shapes.filter(({ life }) => life[0] < minute && life[1] > minute + 60);
    const value = this.#random.pick([...new Set(living.flatMap(({ labels }) => labels[name] ?? []))]);
    const rest = `{view="",${name}!="${value}"}`;
    const factor = this.#random.pick([0.5, 1.1, 20]);
    const changes: Partial<Record<Damage, (shape: Shape) => readonly Point[]>> = {
      'lost minute': (shape) =>
        pointsOf(shape, 'elected').filter(({ second }) => second < minute || second >= minute + 60),
      'doubled job': (shape) => [...pointsOf(shape, 'a'), ...pointsOf(shape, 'b')].sort((a, b) => a.second - b.second),
      'wrong values': (shape) =>
        pointsOf(shape, 'elected').map((point) =>
          shape.labels['__name__'] === 'up' ? point : { ...point, value: point.value * factor },
        ),
    };
    const change = changes[damage];
    if (change === undefined || this.#store === undefined) return [rest];
    const view = String(++this.#views);
    const shapes = this.shapes.filter(({ labels }) => labels[name] === value);
    const count = await write(this.#store, shapes, (shape) =>
      inputOf({ ...shape.labels, ...CLUSTER, view }, change(shape)),
    );
    await untilShown(this.#store, `{view="${view}"}`, count);
    return [rest, `{view="${view}"}`];
  }
}

/** Returns how many of the series have a number. */
async function write(
  { url }: Peer,
  shapes: readonly Shape[],
  seriesOf: (shape: Shape) => SeriesInput,
): Promise<number> {
  let count = 0;
  for (let at = 0; at < shapes.length; at += SERIES_PER_WRITE) {
    const series = shapes.slice(at, at + SERIES_PER_WRITE).map(seriesOf);
    count += series.filter(({ samples }) =>
      samples.some(({ value, stale }) => stale !== true && !Number.isNaN(value)),
    ).length;
    const response = await fetch(`${url}/api/v1/write`, {
      method: 'POST',
      headers: REQUEST_HEADERS.v1,
      body: encodeCompressed(series),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`cannot write to ${url}: ${text}`);
  }
  return count;
}

async function untilShown(peer: VictoriaMetricsPeer, selector: string, count: number): Promise<void> {
  const search = new URLSearchParams({ query: `count(last_over_time(${selector}[1d])) >= ${count}`, nocache: '1' });
  const isShown = async (): Promise<boolean> => {
    await peer.flush();
    return (await (await fetch(`${peer.url}/api/v1/query?${search.toString()}`)).text()).includes('"value"');
  };
  await until(isShown, { what: `${count} series of ${selector}`, intervalMs: 250 });
}
