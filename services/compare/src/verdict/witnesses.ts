// Asks the servers about the scrapes behind a series. Healthy replicas can disagree, and a store may follow either.
import { labelValue } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { selectorText } from '@tandem/query-api';

import { commonPace, mergedTimes, paceAt, runsThrough, type Span, stepsOf, widened, within } from '../judge/copy.ts';
import type { Origin } from '../judge/judge-values.ts';
import { SEAM_INTERVALS } from '../judge/judge.ts';
import type { ReadSeries } from '../sample/sample.ts';
import { CLUSTER_LABELS, covering, metricOf, oneOf, type Selector, TARGET_LABELS } from '../servers/selectors.ts';
import type { Scrapes, Server } from '../servers/server.ts';
import type { Sides } from '../servers/sides.ts';

export const LOOPBACK = /^(?:localhost|127\.[\d.]+|\[::1\])(?::|$)/u;
/** Prometheus itself writes the series with these names, about its own alerts and its own scrapes. */
const OF_ALERTS = new Set(['ALERTS', 'ALERTS_FOR_STATE']);
const OF_SCRAPES = new Set(['scrape_duration_seconds', 'scrape_series_added']);
/** Prometheus and vmagent expose one of these about themselves. */
const OF_A_SENDER = oneOf(METRIC_NAME, ['prometheus_build_info', 'vm_app_version']);
/** Exporters for cloud services set timestamps that are up to about this old. */
const MAX_BACKDATING_MS = 600_000;

export function isAlert(series: ReadSeries): boolean {
  return OF_ALERTS.has(metricOf(series));
}

export class Witnesses {
  readonly #sides: Sides;
  readonly #scrapes = new Map<string, Promise<Scrapes>>();
  readonly #senders = new Map<string, Promise<boolean>>();

  constructor(sides: Sides) {
    this.#sides = sides;
  }

  /** A scraped series has the timestamps of its scrape target's `up`, or uneven ones that its exporter has set. */
  async originOf(series: ReadSeries): Promise<Origin> {
    if (isAlert(series) || OF_SCRAPES.has(metricOf(series))) return 'replica';
    const instance = labelValue(series.scraped, 'instance');
    if (instance === '' || labelValue(series.scraped, 'job') === '') return 'rule';
    if (await this.isOfSender(series)) return 'replica';
    const [copy] = series.references;
    const server = this.#sides.references.find(({ name }) => name === copy?.server);
    if (copy === undefined || server === undefined) return 'unknown';
    const { allMs } = await this.#scrapesOf(server, series, TARGET_LABELS);
    if (allMs.size === 0) return 'unknown';
    const isScraped = copy.timesMs.some((atMs) => allMs.has(atMs)) || hasOwnTimestamps(copy.timesMs);
    if (!isScraped) return 'rule';
    return LOOPBACK.test(instance) ? 'loopback' : 'exporter';
  }

  /** Returns whether a series comes from a replica that scrapes itself under a loopback address. */
  async isOfSender(series: ReadSeries): Promise<boolean> {
    const server = this.#sides.references.find(({ name }) => name === series.references[0]?.server);
    if (server === undefined || !LOOPBACK.test(labelValue(series.scraped, 'instance'))) return false;
    const selector = [OF_A_SENDER, ...this.#selectorFor(server, series, TARGET_LABELS)];
    return this.#senders.getOrInsertComputed(
      selectorText(selector),
      async () => (await server.list(selector)).length > 0,
    );
  }

  /** Returns whether a replica, or the one that a store follows, worked well throughout a span without having a series. */
  async didNotSee(server: Server, series: ReadSeries, span: Span): Promise<boolean> {
    const own = mergedTimes([...series.references, ...series.stored].filter((copy) => copy.server === server.name));
    // A short span can lie between two ordinary scrapes.
    const usualMs = commonPace(series.references, span.fromMs)?.longestMs ?? 0;
    if (within(own, span).length > 0 || runsThrough(own, span, SEAM_INTERVALS * usualMs)) return false;
    // A rule's result can outlive the scrape target whose labels it has.
    const isComputed = isAlert(series) || (await this.originOf(series)) === 'rule';
    if (!this.#sides.naming.mayHave(server, series.scraped)) return false;
    if (isComputed && !isAlert(series) && (await this.#missedLater(server, series, span))) return false;
    const { goodMs: timesMs } = await this.#scrapesOf(server, series, isComputed ? CLUSTER_LABELS : TARGET_LABELS);
    const intervalMs = Math.max(paceAt({ timesMs }, span.fromMs)?.longestMs ?? 0, usualMs);
    // The span may end with the other replica's newest scrape, which this one has yet to follow.
    const inner = widened(span, -Math.min(intervalMs, (span.toMs - span.fromMs) / 2));
    const isAtEdge = span.fromMs < (timesMs[0] ?? 0) || span.toMs > (timesMs.at(-1) ?? 0);
    return runsThrough(timesMs, isAtEdge ? inner : span, SEAM_INTERVALS * intervalMs);
  }

  /** Returns whether a server's `up` shows good scrapes of a series' target throughout a span. */
  async hasScraped(server: Server, series: ReadSeries, span: Span): Promise<boolean> {
    const { goodMs } = await this.#scrapesOf(server, series, TARGET_LABELS);
    const intervalMs = commonPace(series.references, span.fromMs)?.longestMs ?? 0;
    return runsThrough(goodMs, span, SEAM_INTERVALS * intervalMs);
  }

  /**
   * Even timestamps of an exporter look like those of a rule, but no stale marker ends them. If they are two minutes
   * old, a replica that is down at 12:02 lacks the sample of 12:00, although it worked well at 12:00.
   */
  async #missedLater(server: Server, series: ReadSeries, span: Span): Promise<boolean> {
    const copy = series.references.find((each) => each.server === server.name);
    const lastMs = copy?.timesMs.findLast((atMs) => atMs < span.fromMs);
    if (lastMs === undefined || labelValue(series.scraped, 'instance') === '') return false;
    if (series.references.some(({ hiddenAtMs }) => hiddenAtMs.length > 0)) return false;
    const { allMs } = await this.#scrapesOf(server, series, TARGET_LABELS);
    const timesMs = [...allMs].sort((a, b) => a - b);
    const maxStepMs = SEAM_INTERVALS * (paceAt({ timesMs }, lastMs)?.longestMs ?? Infinity);
    // A rule's result also pauses without a marker, but only after an outage.
    if (!runsThrough(timesMs, { fromMs: lastMs, toMs: span.fromMs }, maxStepMs)) return false;
    const later = within(timesMs, { fromMs: lastMs, toMs: span.toMs + MAX_BACKDATING_MS });
    return stepsOf(later).some((stepMs) => stepMs > maxStepMs);
  }

  #scrapesOf(server: Server, series: ReadSeries, names: readonly string[]): Promise<Scrapes> {
    const target = this.#selectorFor(server, series, names);
    return this.#scrapes.getOrInsertComputed(server.name + selectorText(target), () => server.scrapes(target));
  }

  #selectorFor(server: Server, { labels, scraped }: ReadSeries, names: readonly string[]): Selector {
    return this.#sides.naming.matchersFor(server, covering([server === this.#sides.store ? labels : scraped], names));
  }
}

/** A rule's timestamps lie exactly on the grid of its interval, also after a pause. */
function hasOwnTimestamps(timesMs: readonly number[]): boolean {
  const [firstMs = 0] = timesMs;
  return paceAt({ timesMs }, firstMs)?.isSteady === false && timesMs.some((atMs) => (atMs - firstMs) % 1000 !== 0);
}
