// Asks one Prometheus-compatible server, and hides how its API differs from the others'.
import { hash } from 'node:crypto';

import { documentsIn, fieldsOf } from '@tandem/aggregates/savings';
import type { Label, Matcher } from '@tandem/prometheus/series';
import { labelsKey } from '@tandem/promql';
import { type Query, type QueryClient, selectorText, type StoreSeries } from '@tandem/rollup/backfill';

import { type Copy, indexAt, LOOKBACK_MS, type Span } from './copy.ts';

export interface LabelledCopy extends Copy {
  readonly labels: readonly Label[];
}

/** The answer would be over a limit of the server or of the client. */
export class OverLimit extends Error {}

export const MAX_LISTED_SERIES = 10_000;
const ANY_METRIC = { name: '__name__', type: '=~', value: '.+' } as const;
const MAX_MOMENTS = 1000;
/** The step is no divisor of the usual intervals, so that the moments fall into every phase of a scrape. */
const STEP_UNIT_MS = 7000;

export class Server {
  readonly name: string;
  readonly #client: QueryClient;
  readonly #span: Span;
  #configuration: Promise<string | undefined> | undefined;
  #isMetricsQl: Promise<boolean> | undefined;

  /** @param span what is read, which is wider than what is judged */
  constructor(name: string, client: QueryClient, span: Span) {
    this.name = name;
    this.#client = client;
    this.#span = span;
  }

  get address(): string {
    return this.#client.address;
  }

  /** Prometheus adds these to what it sends, but not to its own answers. Other servers have none. */
  async externalLabels(): Promise<readonly Label[]> {
    this.#configuration ??= this.#client.configuration();
    const [document] = documentsIn((await this.#configuration) ?? '');
    if (document?.read.ok !== true) return [];
    const labels = fieldsOf(fieldsOf(fieldsOf(document.read.value).get('global')).get('external_labels'));
    return Array.from(labels, ([name, value]) => ({ name, value: String(value) })).filter(({ value }) => value !== '');
  }

  async labelNames(): Promise<readonly string[]> {
    return (await this.#client.names('labels', this.#bounds)) ?? this.#overLimit();
  }

  async metricNames(matchers: readonly Matcher[]): Promise<readonly string[]> {
    // Prometheus refuses a selector that matches a series without labels.
    const named = matchers.every(({ matches }) => matches('')) ? [ANY_METRIC, ...matchers] : matchers;
    const match = matchers.length === 0 ? {} : { 'match[]': selectorText(named) };
    return (await this.#client.names('label/__name__/values', { ...this.#bounds, ...match })) ?? this.#overLimit();
  }

  async list(matchers: readonly Matcher[]): Promise<readonly (readonly Label[])[]> {
    const parameters = { ...this.#bounds, 'match[]': selectorText(matchers), limit: String(MAX_LISTED_SERIES) };
    return (await this.#client.labelSets(parameters)) ?? this.#overLimit();
  }

  /** Raw samples do not show stale markers, so this also asks at many moments which series a query shows. */
  async read(matchers: readonly Matcher[]): Promise<readonly LabelledCopy[]> {
    const selector = selectorText(matchers);
    const raw = await this.#samplesOf(selector);
    if (raw.length === 0) return [];
    // VictoriaMetrics guesses how far to look back unless it is told, and then hides series with uneven timestamps.
    this.#isMetricsQl ??= this.#client.understands(this.#atMoments('default_rollup(vector(1))'));
    const shown = await this.#ask(
      this.#atMoments((await this.#isMetricsQl) ? `default_rollup(${selector}[5m])` : selector),
    );
    const shownAt = new Map(
      shown.map((series) => [
        labelsKey(series.labels),
        new Set([...series.times, ...series.histograms.map(({ timeMs }) => timeMs)]),
      ]),
    );
    return raw
      .map((series) => this.#copyOf(series, shownAt.get(labelsKey(series.labels))))
      .filter(({ timesMs }) => timesMs.length > 0);
  }

  /** Returns the times of a scrape target's successful scrapes. Without an instance, any scrape counts. */
  async scrapeTimes(target: readonly Matcher[]): Promise<readonly number[]> {
    const up = `up${selectorText(target)}`;
    if (target.every(({ name }) => name !== 'instance')) {
      const [newest] = await this.#ask(this.#atMoments(`max(timestamp(${up}))`));
      return [...new Set(newest?.values)].map((seconds) => Math.round(seconds * 1000)).sort((a, b) => a - b);
    }
    // Several scrapes may share a job and an instance, and it is unknown which of them has the series.
    const scrapes = await this.#samplesOf(up);
    const isUpAt = (atMs: number): boolean =>
      scrapes.every(({ times, values }) => values[indexAt(times, atMs + 1) - 1] !== 0);
    return scrapes
      .flatMap(({ times }) => times)
      .filter(isUpAt)
      .sort((a, b) => a - b);
  }

  close(): Promise<void> {
    return this.#client.close();
  }

  #samplesOf(selector: string): Promise<readonly StoreSeries[]> {
    const query = `${selector}[${Math.ceil((this.#span.toMs - this.#span.fromMs) / 1000)}s]`;
    return this.#ask({ path: 'query', parameters: { query, time: this.#bounds.end } });
  }

  #copyOf({ labels, times, values, histograms }: StoreSeries, shownAt: ReadonlySet<number> | undefined): LabelledCopy {
    // VictoriaMetrics does not keep NaN apart from stale markers in its answers, so NaN is left out on all sides.
    const samples = [
      ...times.map((timeMs, at) => ({ timeMs, value: values[at] ?? NaN })),
      ...histograms.map(({ timeMs, count }) => ({ timeMs, value: count })),
    ].sort((a, b) => a.timeMs - b.timeMs);
    const numbers = samples.filter(({ value }) => !Number.isNaN(value));
    const allTimesMs = samples.map(({ timeMs }) => timeMs);
    const hiddenAtMs: number[] = [];
    for (let atMs = this.#firstMomentMs; atMs <= this.#span.toMs; atMs += this.#stepMs) {
      const last = samples[indexAt(allTimesMs, atMs + 1) - 1];
      if (last === undefined || atMs - last.timeMs >= LOOKBACK_MS) continue;
      if (Number.isNaN(last.value) || shownAt?.has(atMs) !== true) hiddenAtMs.push(atMs);
    }
    return {
      server: this.name,
      labels,
      timesMs: numbers.map(({ timeMs }) => timeMs),
      values: numbers.map(({ value }) => value),
      histograms: new Map(
        histograms.map(({ timeMs, sum, buckets }) => [timeMs, hash('sha1', JSON.stringify([sum, buckets]), 'base64')]),
      ),
      hiddenAtMs,
    };
  }

  get #bounds(): { readonly start: string; readonly end: string } {
    return { start: String(this.#span.fromMs / 1000), end: String(this.#span.toMs / 1000) };
  }

  get #stepMs(): number {
    return STEP_UNIT_MS * Math.ceil((this.#span.toMs - this.#span.fromMs) / MAX_MOMENTS / STEP_UNIT_MS);
  }

  /** Query frontends may move the start to a multiple of the step, so it is one already. */
  get #firstMomentMs(): number {
    return Math.ceil(this.#span.fromMs / this.#stepMs) * this.#stepMs;
  }

  #atMoments(query: string): Query {
    const moments = {
      start: String(this.#firstMomentMs / 1000),
      end: this.#bounds.end,
      step: String(this.#stepMs / 1000),
    };
    // Without `latency_offset`, VictoriaMetrics answers for the last 30 seconds with older values.
    return { path: 'query_range', parameters: { query, ...moments, latency_offset: '1ms', lookback_delta: '5m' } };
  }

  async #ask(query: Query): Promise<readonly StoreSeries[]> {
    const answer = await this.#client.ask(query, true);
    return 'series' in answer ? answer.series : this.#overLimit();
  }

  #overLimit(): never {
    throw new OverLimit(`the answer of ${this.name} is too large or too slow`);
  }
}
