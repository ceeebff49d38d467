// The answers of Prometheus' query API: https://prometheus.io/docs/prometheus/latest/querying/api/
import { failure, type Label, type Outcome, success } from '@tandem/prometheus/series';
import { sortedLabels } from '@tandem/promql';

export interface ListedBucket {
  readonly lower: number;
  readonly upper: number;
  readonly count: number;
}

/** A native histogram as the API shows it: without its schema, and without empty buckets. */
export interface ListedHistogram {
  readonly timeMs: number;
  readonly count: number;
  readonly sum: number;
  readonly buckets: readonly ListedBucket[];
}

export interface StoreSeries {
  /** Sorted by name. */
  readonly labels: readonly Label[];
  /** The float samples, with times in Unix ms. */
  readonly times: number[];
  readonly values: number[];
  readonly histograms: ListedHistogram[];
}

/** These remarks are about an expression, and a rule records its result in spite of them. */
const ANNOTATION = /^PromQL (?:info|warning): /u;
const SPECIAL_NUMBERS = new Map([
  ['NaN', NaN],
  ['+Inf', Infinity],
  ['Inf', Infinity],
  ['-Inf', -Infinity],
]);

class Malformed extends Error {}

/** Reads a complete answer of the type `matrix`. The error may quote the store. */
export function readMatrix(text: string): Outcome<readonly StoreSeries[]> {
  return readData(text, (data) => {
    const { resultType, result } = object(data);
    if (resultType !== 'matrix') throw new Malformed('a matrix');
    return list(result ?? []).map(readSeries);
  });
}

/** Reads a complete answer of the type `vector`, as series with one sample each. */
export function readVector(text: string): Outcome<readonly StoreSeries[]> {
  return readData(text, (data) => {
    const { resultType, result } = object(data);
    if (resultType !== 'vector') throw new Malformed('a vector');
    return list(result ?? []).map((item) => {
      const { metric, value, histogram } = object(item);
      return readSeries(histogram === undefined ? { metric, values: [value] } : { metric, histograms: [histogram] });
    });
  });
}

/** Reads a list of label names or values. */
export function readNames(text: string): Outcome<readonly string[]> {
  return readData(text, (data) => list(data ?? []).map(String));
}

/** Reads the YAML text in the answer of `status/config`. */
export function readConfig(text: string): Outcome<string> {
  return readData(text, (data) => String(object(data)['yaml']));
}

function readData<T>(text: string, read: (data: unknown) => T): Outcome<T> {
  try {
    const { status, error, warnings, isPartial, data } = object(parse(text));
    if (status !== 'success') return failure(`it reports an error: ${typeof error === 'string' ? error : text}`);
    const warning = list(warnings ?? []).find((item) => typeof item !== 'string' || !ANNOTATION.test(item));
    if (warning !== undefined) return failure(`its answer may be incomplete: ${JSON.stringify(warning)}`);
    if (isPartial === true) return failure('its answer is partial');
    return success(read(data));
  } catch (error) {
    if (!(error instanceof Malformed)) throw error;
    return failure(`its answer is not that of a Prometheus query API (expected ${error.message}): ${text}`);
  }
}

/** Returns the message of an error answer, or else the whole text. */
export function readError(text: string): string {
  const answer = parse(text);
  return isObject(answer) && typeof answer['error'] === 'string' ? answer['error'] : text;
}

function readSeries(item: unknown): StoreSeries {
  const { metric, values, histograms } = object(item);
  const labels = Object.entries(object(metric)).map(([name, value]) => {
    if (typeof value !== 'string') throw new Malformed('text as a label value');
    return { name, value };
  });
  const floats = list(values ?? []).map(list);
  return {
    labels: sortedLabels(labels),
    times: floats.map(([time]) => timeMsOf(time)),
    values: floats.map(([, value]) => numberOf(value)),
    histograms: list(histograms ?? []).map(readHistogram),
  };
}

function readHistogram(item: unknown): ListedHistogram {
  const [time, histogram] = list(item);
  const { count, sum, buckets } = object(histogram);
  return {
    timeMs: timeMsOf(time),
    count: numberOf(count),
    sum: numberOf(sum),
    buckets: list(buckets ?? [])
      .map(list)
      .map(([, lower, upper, inBucket]) => ({
        lower: numberOf(lower),
        upper: numberOf(upper),
        count: numberOf(inBucket),
      })),
  };
}

function timeMsOf(seconds: unknown): number {
  if (typeof seconds !== 'number') throw new Malformed('a time in seconds');
  return Math.round(seconds * 1000);
}

function numberOf(text: unknown): number {
  if (typeof text !== 'string' || text === '') throw new Malformed('a number in quotes');
  const number = Number(text);
  const value = Number.isNaN(number) ? SPECIAL_NUMBERS.get(text) : number;
  if (value === undefined) throw new Malformed('a number in quotes');
  return value;
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function object(value: unknown): Readonly<Record<string, unknown>> {
  if (!isObject(value)) throw new Malformed('a JSON object');
  return value;
}

function list(value: unknown): readonly unknown[] {
  if (!Array.isArray(value)) throw new Malformed('a list');
  return value;
}
