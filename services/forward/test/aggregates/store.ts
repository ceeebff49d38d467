// A store that takes samples and answers queries as Prometheus does.
import { type FloatHistogram, fromMessage } from '@tandem/prometheus/histogram';
import { inflate, type Protocol, readSamples } from '@tandem/remote-write';
import { entryOf } from '@tandem/runtime/maps';

export type Labels = Readonly<Record<string, string>>;

interface Point {
  readonly timeMs: number;
  /** A histogram's is its count, and a stale marker has none. */
  readonly value: number | undefined;
  readonly histogram?: FloatHistogram;
}

type Valued = Point & { readonly value: number };

interface Stored {
  readonly labels: Labels;
  readonly points: Point[];
}

const LOOKBACK_MS = 300_000;
/** A sample that is this much older than the store's newest is out of bounds. */
const HEAD_MS = 3_600_000;

export class QueryStore {
  /** The samples that were out of bounds, older than their series' newest, or had its time and another value. */
  readonly refused: string[] = [];
  readonly #series = new Map<string, Stored>();
  #newestMs = 0;

  /** Returns the number of samples in the body. */
  write(protocol: Protocol, body: Uint8Array): number {
    let labels: Labels = {};
    let count = 0;
    const add = (point: Point): void => {
      count++;
      this.add(labels, point);
    };
    inflate(body, Infinity, (data) =>
      readSamples(protocol, data, {
        series: (_high, _low, read) => {
          labels = Object.fromEntries(read().map(({ name, value }) => [name, value]));
          return 0;
        },
        sample: (_series, timeMs, value) => add({ timeMs, value }),
        stale: (_series, timeMs) => add({ timeMs, value: undefined }),
        histogram: (_series, timeMs, message) => {
          const read = fromMessage(message);
          if (read.ok) add({ timeMs, value: read.value.count, histogram: read.value });
        },
      }),
    );
    return count;
  }

  add(labels: Labels, point: Point): void {
    const key = JSON.stringify(labels);
    const { points } = entryOf(this.#series, key, () => ({ labels, points: [] }));
    const last = points.at(-1);
    this.#newestMs = Math.max(this.#newestMs, point.timeMs);
    if (point.timeMs < this.#newestMs - HEAD_MS) this.refused.push(`${key} out of bounds`);
    else if (last === undefined || point.timeMs > last.timeMs) points.push(point);
    else if (point.timeMs < last.timeMs || point.value !== last.value) this.refused.push(`${key} at ${point.timeMs}`);
  }

  select(name: string): readonly Stored[] {
    return [...this.#series.values()].filter(({ labels }) => labels['__name__'] === name);
  }

  /** An instant selector. */
  at(name: string, timeMs: number): readonly (Valued & { readonly labels: Labels })[] {
    return this.select(name).flatMap(({ labels, points }) => {
      const last = points[countUpTo(points, timeMs) - 1];
      return last?.value === undefined || last.timeMs <= timeMs - LOOKBACK_MS
        ? []
        : { labels, ...last, value: last.value };
    });
  }

  /** `sum(name)` */
  sum(name: string, timeMs: number): number | undefined {
    return sumOf(this.at(name, timeMs).map(({ value }) => value));
  }

  /** `sum(rate(name[range]))` */
  rate(name: string, rangeMs: number, timeMs: number): number | undefined {
    return sumOf(this.select(name).flatMap(({ points }) => rateOf(points, timeMs - rangeMs, timeMs) ?? []));
  }

  /** What the series of a counter have grown between their samples in a span, without extrapolation. */
  growth(name: string, fromMs = -Infinity, toMs = Infinity): number {
    return sumOf(this.select(name).map(({ points }) => growthOf(within(points, fromMs, toMs)))) ?? 0;
  }
}

function sumOf(values: readonly number[]): number | undefined {
  return values.length === 0 ? undefined : values.reduce((a, b) => a + b);
}

function within(points: readonly Point[], fromMs: number, toMs: number): readonly Valued[] {
  return points
    .slice(countUpTo(points, fromMs), countUpTo(points, toMs))
    .filter((point): point is Valued => point.value !== undefined);
}

/** Counts the points at or before a time by binary search. */
function countUpTo(points: readonly Point[], timeMs: number): number {
  let low = 0;
  let high = points.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((points[middle]?.timeMs ?? Infinity) <= timeMs) low = middle + 1;
    else high = middle;
  }
  return low;
}

function growthOf(points: readonly { readonly value: number }[]): number {
  return points.reduce((sum, { value }, at) => {
    const before = points[at - 1]?.value ?? value;
    return sum + (value < before ? value : value - before);
  }, 0);
}

function rateOf(all: readonly Point[], fromMs: number, toMs: number): number | undefined {
  const points = within(all, fromMs, toMs);
  const [first, last] = [points[0], points.at(-1)];
  if (first === undefined || last === undefined || first === last) return undefined;
  const growth = growthOf(points);
  const sampledMs = last.timeMs - first.timeMs;
  const stepMs = sampledMs / (points.length - 1);
  const extendedMs = (gapMs: number): number => (gapMs >= 1.1 * stepMs ? stepMs / 2 : gapMs);
  const sinceZeroMs = growth > 0 ? (sampledMs * first.value) / growth : Infinity;
  const coveredMs =
    Math.min(extendedMs(first.timeMs - fromMs), sinceZeroMs) + sampledMs + extendedMs(toMs - last.timeMs);
  return (1000 * growth * (coveredMs / sampledMs)) / (toMs - fromMs);
}
