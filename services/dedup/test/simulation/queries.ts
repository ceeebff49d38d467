// The first promise, as a user meets it: queries on the output of a target answer as they do on a replica.
import type { Delivery, Emitted } from './judge.ts';
import type { Interval } from './world/scrapes.ts';

type Point = Pick<Delivery, 'timestampMs' | 'value' | 'stale'> & { readonly earliestMs?: number };
/** The samples of each series of one target, by name and variant, oldest first. */
type Store = ReadonlyMap<string, readonly Point[]>;
type Vector = ReadonlyMap<string, number>;

export interface TargetData {
  readonly interval: Interval;
  /** How far the replicas' clocks ever differ. */
  readonly skewMs: number;
  readonly sent: ReadonlyMap<string, readonly Delivery[]>;
  /** `decidedMs` is the log time at which a sample came out. */
  readonly output: ReadonlyMap<string, readonly (Emitted & { readonly decidedMs: number })[]>;
  /** Later answers may still change. */
  readonly untilMs: number;
  /** The times of scrapes of which a replica delivered only a part. */
  readonly tornMs: readonly number[];
}

export interface WrongAnswer {
  readonly rule: 'query' | 'increase' | 'live-query';
  readonly timestampMs: number;
  readonly detail: string;
}

/** No counter of the simulation gains or loses this much in a world. */
const LEAP = 10_000_000;
const LOOKBACK_MS = 300_000;
/** A live answer may be this much later than a replica's, which covers a tick of an idle partition. */
const LIVE_MS = 10_000;

/** Each gives a number, or NaN for an empty result. */
const QUERIES: Readonly<Record<string, (vector: Vector) => number>> = {
  'count(…)': (vector) => vector.size,
  'absent(requests_total)': (vector) => Number(named(vector, 'requests_total').length === 0),
  'count(latency_bucket)': (vector) => named(vector, 'latency_bucket').length || NaN,
  'sum(latency_bucket)': (vector) => named(vector, 'latency_bucket').reduce((sum, value) => sum + value, 0) || NaN,
  'histogram_quantile(0.5, latency_bucket)': (vector) => {
    const [below = NaN, all = NaN] = named(vector, 'latency_bucket').sort((x, y) => x - y);
    return Math.round((1e9 * all) / 2 / below) / 1e9;
  },
  'topk(1, …)': (vector) => (named(vector, 'latency_bucket').length > 0 ? Math.max(...vector.values()) : NaN),
  'load * on() group_left pod_info fails': (vector) => Number(named(vector, 'pod_info').length > 1),
};

/** Returns the first wrong answer to an instant query, which is neither a replica's nor between theirs. */
export function askInstant(target: TargetData): WrongAnswer | undefined {
  const { interval, skewMs, output, untilMs, tornMs } = target;
  const intervalMs = interval.longestMs;
  const store = inOrder(output);
  const copies = Array.from(copiesOf(target.sent).values(), (copy) => ({ copy, times: timesOf(copy) }));
  for (const atMs of timesOf(store)) {
    const isTorn = tornMs.some((timeMs) => Math.abs(atMs - timeMs) <= 2.6 * intervalMs + skewMs);
    if (atMs > untilMs) break;
    // No replica has that scrape whole.
    if (isTorn) continue;
    const vector = vectorAt(store, atMs);
    // A target that only a dead replica had is ended, where that replica would go on showing it.
    if (vector.size === 0) continue;
    const near = copies.flatMap(({ copy, times }) => {
      const from = lastIndexUpTo(times, atMs - intervalMs, Number);
      const held = times.slice(Math.max(0, from), lastIndexUpTo(times, atMs + intervalMs, Number) + 1);
      // A replica that restarts cannot end the series that it no longer finds. The output may be without them.
      const vectors = held.flatMap((timeMs) => [vectorAt(copy, timeMs), vectorAt(copy, timeMs, 1)]);
      return from < 0 ? [new Map<string, number>(), ...vectors] : vectors;
    });
    if (near.some((other) => isSame(other, vector))) continue;
    for (const [query, ask] of Object.entries(QUERIES)) {
      const answer = ask(vector);
      const theirs = near.map(ask);
      if (theirs.some((each) => Object.is(each, answer))) continue;
      if (theirs.some((each) => each <= answer) && theirs.some((each) => each >= answer)) continue;
      const detail = `${query} is ${answer} at ${atMs / 1000}, and ${[...new Set(theirs)].join(' or ')} on the replicas`;
      return { rule: 'query', timestampMs: atMs, detail };
    }
  }
  return undefined;
}

/** Returns the first step of a counter in the output that is larger than `increase` on any replica. */
export function askIncrease({ output }: TargetData, elected: readonly string[]): WrongAnswer | undefined {
  const points = (output.get('requests_total') ?? [])
    .filter(({ stale }) => !stale)
    .sort((x, y) => x.timestampMs - y.timestampMs);
  const leaps = points.filter(({ value }, at) => Math.abs(value - (points[at - 1]?.value ?? value)) > LEAP);
  // A target that differs by replica has to leap at each election after the first.
  const leap = leaps[elected.length - 1];
  return leap && { rule: 'increase', timestampMs: leap.timestampMs, detail: `increase(…) leaps at ${leap.value}` };
}

/**
 * Returns the first moment at which a join or a count is wrong while samples are on their way, and on no replica.
 *
 * @param laterMs how much longer than on a replica an answer may be wrong, beyond the usual delay
 */
export function askLive({ sent, output, untilMs: endMs }: TargetData, laterMs: number): WrongAnswer | undefined {
  const isWrong = (newest: ReadonlyMap<string, Point>): boolean => {
    const nowMs = Math.max(...Array.from(newest.values(), ({ timestampMs }) => timestampMs));
    const vector = vectorAt(new Map(Array.from(newest, ([name, point]) => [name, [point]])), nowMs);
    return named(vector, 'pod_info').length > 1 || named(vector, 'latency_bucket').length > 2;
  };
  const replicas = new Set([...sent.values()].flatMap((deliveries) => deliveries.map(({ replica }) => replica)));
  const excused = [...replicas].flatMap((name) =>
    wrongTimes(sent, isWrong, (each) => (each.replica === name ? each.arrivedMs : NaN)),
  );
  const wrong = wrongTimes(output, isWrong, ({ decidedMs }) => decidedMs).find(
    ({ fromMs, untilMs }) =>
      !excused.some(
        (other) =>
          other.fromMs <= fromMs && other.untilMs + LIVE_MS + laterMs >= Math.min(untilMs, Math.max(fromMs, endMs)),
      ),
  );
  const detail = `a join fails or a bucket counts twice from ${wrong?.fromMs} until ${wrong?.untilMs} ms of log time`;
  return wrong && { rule: 'live-query', timestampMs: wrong.fromMs, detail };
}

/** Plays samples in the order of some time of theirs, and returns the stretches in which their newest are wrong. */
function wrongTimes<Sample extends Point>(
  series: ReadonlyMap<string, readonly Sample[]>,
  isWrong: (newest: ReadonlyMap<string, Point>) => boolean,
  timeOf: (sample: Sample) => number,
): readonly { readonly fromMs: number; untilMs: number }[] {
  const events = [...series]
    .flatMap(([name, samples]) => samples.map((sample) => ({ name, sample, atMs: timeOf(sample) })))
    .filter(({ name, atMs }) => !Number.isNaN(atMs) && /^(?:pod_info|latency_bucket)/u.test(name))
    .sort((x, y) => x.atMs - y.atMs);
  const newest = new Map<string, Point>();
  const stretches: { readonly fromMs: number; untilMs: number }[] = [];
  for (const [at, { name, sample, atMs }] of events.entries()) {
    if (sample.timestampMs > (newest.get(name)?.timestampMs ?? -Infinity)) newest.set(name, sample);
    if (events[at + 1]?.atMs === atMs) continue;
    const open = stretches.at(-1)?.untilMs === Infinity ? stretches.at(-1) : undefined;
    if (open === undefined && isWrong(newest)) stretches.push({ fromMs: atMs, untilMs: Infinity });
    if (open !== undefined && !isWrong(newest)) open.untilMs = sample.earliestMs ?? atMs;
  }
  return stretches.filter(({ fromMs, untilMs }) => untilMs > fromMs);
}

function named(vector: Vector, name: string): number[] {
  return [...vector].filter(([series]) => series.split(' ')[0] === name).map(([, value]) => value);
}

function copiesOf(sent: TargetData['sent']): ReadonlyMap<string, Store> {
  const replicas = new Set([...sent.values()].flatMap((deliveries) => deliveries.map(({ replica }) => replica)));
  const copyOf = (name: string): Store =>
    inOrder(new Map(Array.from(sent, ([series, all]) => [series, all.filter(({ replica }) => replica === name)])));
  return new Map(Array.from(replicas, (name) => [name, copyOf(name)]));
}

function inOrder(store: Store): Store {
  return new Map(Array.from(store, ([name, all]) => [name, all.toSorted((x, y) => x.timestampMs - y.timestampMs)]));
}

function timesOf(store: Store): readonly number[] {
  const times = new Set([...store.values()].flatMap((points) => points.map(({ timestampMs }) => timestampMs)));
  return [...times].sort((x, y) => x - y);
}

function isSame(one: Vector, other: Vector): boolean {
  return one.size === other.size && [...one].every(([name, value]) => other.get(name) === value);
}

/** Returns the index of the last item up to a time, or -1. The items are in the order of their times. */
function lastIndexUpTo<Item>(items: readonly Item[], atMs: number, timeOf: (item: Item) => number): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const item = items[middle];
    if (item !== undefined && timeOf(item) <= atMs) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}

function vectorAt(store: Store, atMs: number, lookbackMs = LOOKBACK_MS): Vector {
  const vector = new Map<string, number>();
  for (const [name, points] of store) {
    const point = points[lastIndexUpTo(points, atMs, ({ timestampMs }) => timestampMs)];
    if (point?.stale === false && point.timestampMs > atMs - lookbackMs) vector.set(name, point.value);
  }
  return vector;
}
