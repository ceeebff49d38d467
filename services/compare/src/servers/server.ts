// Asks one Prometheus-compatible server, and hides how its API differs from the others'.
import { hash } from 'node:crypto';

import type { Label, Matcher } from '@tandem/prometheus/series';
import { labelsKey, sortedLabels } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import {
  labelNameText,
  type Query,
  type QueryClient,
  selectorText,
  type StoreSeries,
  type TooMuch,
} from '@tandem/query-api';
import { parseDuration } from '@tandem/runtime/config/duration';

import { type Copy, indexAt, LOOKBACK_MS, type Span } from '../judge/copy.ts';
import { type Sender, senderOf } from './sender.ts';

/** One number about a series or a family. It is NaN for a native histogram. */
export interface Listed {
  readonly server: string;
  readonly labels: readonly Label[];
  readonly value: number;
}

export interface Scrapes {
  readonly allMs: ReadonlySet<number>;
  /** The times of the successful ones, in order. */
  readonly goodMs: readonly number[];
}

export interface LabelledCopy extends Copy {
  readonly labels: readonly Label[];
}

/** The answer would be over a limit of the server or of the client. */
export class OverLimit extends Error {}

const ANY_METRIC = { name: '__name__', type: '=~', value: '.+' } as const;
const MAX_SLICES = 60;
const MAX_MOMENTS = 1000;
/** The step is no divisor of the usual intervals, so that the moments fall into every phase of a scrape. */
const STEP_UNIT_MS = 7000;

export class Server {
  readonly name: string;
  readonly #client: QueryClient;
  readonly #span: Span;
  readonly #range: Span;
  #sender: Promise<Sender> | undefined;
  #flags: Promise<string | undefined> | undefined;
  #isMetricsQl: Promise<boolean> | undefined;

  /** @param span what is read, which is wider than the range that is counted and judged */
  constructor(name: string, client: QueryClient, range: Span, span: Span) {
    this.#range = range;
    this.name = name;
    this.#client = client;
    this.#span = span;
  }

  get address(): string {
    return this.#client.address;
  }

  /** A server other than Prometheus has no external labels and no entries. */
  sender(): Promise<Sender> {
    return (this.#sender ??= this.#client.configuration().then((text) => senderOf(this.name, text ?? '')));
  }

  isVictoriaMetrics(): Promise<boolean> {
    return (this.#isMetricsQl ??= this.#client.understands(this.#atMoments('default_rollup(vector(1))')));
  }

  /** Returns 0 unless the server shows that it has `-dedup.minScrapeInterval`. */
  async dedupIntervalMs(): Promise<number> {
    if (!(await this.isVictoriaMetrics())) return 0;
    this.#flags ??= this.#client.flags();
    const [, interval = '0'] = /^-dedup\.minScrapeInterval="(.+)"$/mu.exec((await this.#flags) ?? '') ?? [];
    return parseDuration(interval) ?? 0;
  }

  labelNames(matchers: readonly Matcher[]): Promise<readonly string[]> {
    return this.#names('labels', matchers);
  }

  labelValues(name: string, matchers: readonly Matcher[]): Promise<readonly string[]> {
    return this.#names(`label/${encodeURIComponent(name)}/values`, matchers);
  }

  /**
   * Lists the series of the range with their last values. `/api/v1/series` would not do: VictoriaMetrics refuses it
   * above 30,000 series, and answers it for whole days.
   */
  list(matchers: readonly Matcher[]): Promise<readonly Listed[]> {
    return this.#vector(`last_over_time(${this.#inRange(matchers)})`);
  }

  countSeries(matchers: readonly Matcher[], by: readonly string[]): Promise<readonly Listed[]> {
    return this.#vector(`count by (${by.map(labelNameText).join(',')}) (last_over_time(${this.#inRange(matchers)}))`);
  }

  /** Counts slice by slice, because in a total a replica's restart would hide a loss at another time. */
  async countScrapes(up: readonly Matcher[]): Promise<readonly StoreSeries[]> {
    const { fromMs, toMs } = this.#range;
    const stepSeconds = 60 * Math.ceil((toMs - fromMs) / MAX_SLICES / 60_000);
    const endOfSlice = (atMs: number): string => String(Math.ceil(atMs / 1000 / stepSeconds) * stepSeconds);
    const query = `count_over_time(${selectorText(up)}[${stepSeconds}s])`;
    const parameters = { query, start: endOfSlice(fromMs), end: endOfSlice(toMs), step: String(stepSeconds) };
    const counts = await this.#ask({ path: 'query_range', parameters });
    return counts.map((count) => ({
      ...count,
      labels: sortedLabels([{ name: METRIC_NAME, value: 'up' }, ...count.labels]),
    }));
  }

  /** Raw samples do not show stale markers, so this also asks at many moments which series a query shows. */
  async read(matchers: readonly Matcher[]): Promise<readonly LabelledCopy[]> {
    const selector = selectorText(matchers);
    const raw = await this.#samplesOf(selector);
    if (raw.length === 0) return [];
    // VictoriaMetrics guesses how far to look back unless it is told, and then hides series with uneven timestamps.
    const shown = await this.#ask(
      this.#atMoments((await this.isVictoriaMetrics()) ? `default_rollup(${selector}[5m])` : selector),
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

  /** Returns the times of a scrape target's scrapes. Without an instance, any scrape counts. */
  async scrapes(target: readonly Matcher[]): Promise<Scrapes> {
    const up = `up${selectorText(target)}`;
    if (target.every(({ name }) => name !== 'instance')) {
      const [newest] = await this.#ask(this.#atMoments(`max(timestamp(${up}))`));
      const allMs = new Set(newest?.values.map((seconds) => Math.round(seconds * 1000)));
      return { allMs, goodMs: [...allMs].sort((a, b) => a - b) };
    }
    // Several scrapes may share a job and an instance, and it is unknown which of them has the series.
    const scrapes = await this.#samplesOf(up);
    const isUpAt = (atMs: number): boolean =>
      scrapes.every(({ times, values }) => values[indexAt(times, atMs + 1) - 1] !== 0);
    const allMs = new Set(scrapes.flatMap(({ times }) => times));
    return { allMs, goodMs: [...allMs].filter(isUpAt).sort((a, b) => a - b) };
  }

  close(): Promise<void> {
    return this.#client.close();
  }

  /** If a server refuses to search that many series, this returns the names of all, which its index has at hand. */
  async #names(path: Parameters<QueryClient['names']>[0], matchers: readonly Matcher[]): Promise<readonly string[]> {
    // Prometheus refuses a selector that matches a series without labels.
    const named = matchers.every(({ matches }) => matches('')) ? [ANY_METRIC, ...matchers] : matchers;
    const match = matchers.length === 0 ? {} : { 'match[]': selectorText(named) };
    const answer = await this.#client.names(path, { ...this.#bounds, ...match });
    if (!('tooMuch' in answer)) return answer;
    return matchers.length === 0 ? this.#overLimit(answer) : this.#names(path, []);
  }

  #inRange(matchers: readonly Matcher[]): string {
    return `${selectorText(matchers)}[${Math.ceil((this.#range.toMs - this.#range.fromMs) / 1000)}s]`;
  }

  async #vector(query: string): Promise<readonly Listed[]> {
    const answer = await this.#client.vector({ query, time: String(this.#range.toMs / 1000), latency_offset: '1ms' });
    if ('tooMuch' in answer) this.#overLimit(answer);
    return answer.series.map(({ labels, values }) => ({ server: this.name, labels, value: values[0] ?? NaN }));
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
      nanAtMs: hiddenAtMs.filter((atMs) => shownAt?.has(atMs) === true),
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
    return 'series' in answer ? answer.series : this.#overLimit(answer);
  }

  #overLimit({ problem }: TooMuch): never {
    throw new OverLimit(`A query was too much for ${this.name}: ${problem}`);
  }
}
