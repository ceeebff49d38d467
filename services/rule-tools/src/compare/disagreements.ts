// Healthy replicas can disagree: an alert is pending on one only, or each scrapes itself. A store may follow either.
import { labelValue } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { selectorText } from '@tandem/rollup/backfill';

import {
  type ComparedSeries,
  commonPace,
  mergedTimes,
  paceAt,
  runsThrough,
  type Span,
  widened,
  within,
} from './copy.ts';
import { SEAM_INTERVALS } from './judge.ts';
import { LOOPBACK } from './judge-values.ts';
import { CLUSTER_LABELS, type Naming } from './naming.ts';
import { oneOf } from './sample.ts';
import { OverLimit, type Server } from './server.ts';

/** After this many queries, what a server lacks counts as a gap without further asking. */
const MAX_QUERIES = 500;

export class Disagreements {
  readonly #naming: Naming;
  readonly #scrapes = new Map<string, readonly number[]>();

  constructor(naming: Naming) {
    this.#naming = naming;
  }

  /** Returns whether a replica, or the one that a store follows, scraped well throughout a span without seeing a series. */
  async didNotSee(server: Server, series: ComparedSeries, span: Span): Promise<boolean> {
    if (!this.#naming.isReplica(server) && !isAboutReplica(series)) return false;
    if (!this.#naming.mayHave(server, series.labels)) return false;
    const own = mergedTimes([...series.references, ...series.stored].filter((copy) => copy.server === server.name));
    // A short span can lie between two ordinary scrapes.
    const usualMs = commonPace(series.references, span.fromMs)?.longestMs ?? 0;
    if (within(own, span).length > 0 || runsThrough(own, span, SEAM_INTERVALS * usualMs)) return false;
    const timesMs = await this.#scrapeTimes(server, series);
    const intervalMs = Math.max(paceAt({ timesMs }, span.fromMs)?.longestMs ?? 0, usualMs);
    // The span may end with the other replica's newest scrape, which this one has yet to follow.
    const inner = widened(span, -Math.min(intervalMs, (span.toMs - span.fromMs) / 2));
    const isAtEdge = span.fromMs < (timesMs[0] ?? 0) || span.toMs > (timesMs.at(-1) ?? 0);
    return runsThrough(timesMs, isAtEdge ? inner : span, SEAM_INTERVALS * intervalMs);
  }

  async #scrapeTimes(server: Server, { labels }: ComparedSeries): Promise<readonly number[]> {
    const names = [...CLUSTER_LABELS, ...(labelValue(labels, 'instance') === '' ? [] : ['job', 'instance'])];
    const matchers = labels.filter(({ name }) => names.includes(name)).map(({ name, value }) => oneOf(name, [value]));
    const target = this.#naming.matchersFor(server, matchers);
    const key = server.name + selectorText(target);
    if (!this.#scrapes.has(key) && this.#scrapes.size < MAX_QUERIES) {
      const timesMs = await server.scrapeTimes(target).catch((error: unknown) => {
        if (error instanceof OverLimit) return [];
        throw error;
      });
      this.#scrapes.set(key, timesMs);
    }
    return this.#scrapes.get(key) ?? [];
  }
}

/** Each replica has its own alerts, and its own metrics if it scrapes itself. */
function isAboutReplica({ labels }: ComparedSeries): boolean {
  const name = labelValue(labels, METRIC_NAME);
  return (
    name.startsWith('ALERTS') ||
    (/^(?:prometheus|net_conntrack)_/u.test(name) && LOOPBACK.test(labelValue(labels, 'instance')))
  );
}
