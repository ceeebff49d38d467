// The first promise, as a user meets it: a query answers on the store as it does on a replica.

/** The result of an instant query, by the labels of each series. */
export type Vector = Readonly<Record<string, number>>;

export type Answer =
  | { readonly atMs: number; readonly vector: Vector }
  | { readonly atMs: number; readonly error: string };

export interface Leeway {
  /** The store's answer is compared with those of the replicas that are at most this far away. */
  readonly intervalMs: number;
  /** How much older the store's answer may be, because samples are on their way. */
  readonly lateMs?: number;
  /** The share by which a value may lie outside the replicas', for a query that extrapolates. */
  readonly tolerance?: number;
  /** The query reads a window whose samples may all be on their way. */
  readonly mayBeEmpty?: boolean;
  /** The query adds up a window whose newest samples are on their way, so it can only be wrong by being too high. */
  readonly mayFallShort?: boolean;
}

export interface WrongAnswer {
  readonly kind: 'fails only on the store' | 'has other series' | 'has another value' | 'has nothing to compare with';
  readonly atMs: number;
  readonly detail: string;
}

/** Sums differ by this share with the order of their terms. */
const ROUNDING = 1e-9;

/**
 * Returns what is wrong with an answer of the store, given the replicas' answers to the same query. It is right if it
 * has the series of one of them, and each value is a replica's or lies between theirs. It may fail only if one of
 * them does.
 */
export function judgeAnswer(answer: Answer, replicas: readonly Answer[], leeway: Leeway): WrongAnswer | undefined {
  const { atMs } = answer;
  const { intervalMs, lateMs = 0 } = leeway;
  const near = replicas.filter((each) => each.atMs >= atMs - intervalMs - lateMs && each.atMs <= atMs + intervalMs);
  const fault = faultOf(answer, near, leeway);
  return fault && { atMs, ...fault };
}

function faultOf(answer: Answer, near: readonly Answer[], leeway: Leeway): Omit<WrongAnswer, 'atMs'> | undefined {
  const { tolerance = ROUNDING, mayBeEmpty = false, mayFallShort = false } = leeway;
  if (near.length === 0) return { kind: 'has nothing to compare with', detail: 'no replica answered' };
  const theirs = near.flatMap((each) => ('vector' in each ? [each.vector] : []));
  if ('error' in answer) {
    return theirs.length < near.length ? undefined : { kind: 'fails only on the store', detail: answer.error };
  }
  if (theirs.length === 0) return undefined;
  const own = seriesOf(answer.vector);
  if (mayBeEmpty && Object.keys(answer.vector).length === 0) return undefined;
  if (!theirs.some((vector) => seriesOf(vector) === own)) {
    return { kind: 'has other series', detail: `${own}, not ${[...new Set(theirs.map(seriesOf))].join(' or ')}` };
  }
  for (const [series, value] of Object.entries(answer.vector)) {
    const values = theirs.flatMap((vector) => vector[series] ?? []);
    if (values.some((each) => Object.is(each, value))) continue;
    const numbers = values.filter((each) => !Number.isNaN(each));
    const low = Math.min(...numbers);
    const high = Math.max(...numbers);
    const isHighEnough = mayFallShort || value >= low - tolerance * Math.abs(low);
    if (isHighEnough && value <= high + tolerance * Math.abs(high)) continue;
    return { kind: 'has another value', detail: `${series} is ${value}, not ${low} to ${high}` };
  }
  return undefined;
}

function seriesOf(vector: Vector): string {
  return `[${Object.keys(vector).toSorted().join(' ')}]`;
}
