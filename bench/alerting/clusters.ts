import type { Label } from '@tandem/prometheus/series';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { encode } from '@tandem/remote-write';
import { TimedBody } from '@tandem/system-tests/harness/data/timed-body';
import { postOrThrow } from '@tandem/system-tests/harness/load/write-request';
import { delay } from '@tandem/testing';

import { type SeriesKind, seriesOf, sorted, type TargetSeries } from './cluster-series.ts';
import { INTERVAL_MS, PROBE } from './rule-files.ts';

export const TARGETS = 5;
/** Steps of this share of the interval spread any number of clusters evenly over it. */
const GOLDEN_RATIO = 0.618;

/** A program that gets the samples of the first clusters. */
export interface Receiver {
  readonly url: string;
  readonly clusters: number;
}

/** Returns the series of every cluster, without its own labels. */
export function clusterSeriesOf(kinds: readonly SeriesKind[]): readonly TargetSeries[] {
  const targets = Array.from({ length: TARGETS }, (_, target) => kinds.flatMap((kind) => seriesOf(kind, target)));
  // Where the rules fix all labels of a series, the targets share it.
  const distinct = new Map(targets.flat().map((series) => [JSON.stringify(series.labels), series]));
  return [...distinct.values(), { labels: [{ name: METRIC_NAME, value: PROBE.metric }], valueAt: (scrape) => scrape }];
}

/** Sends each cluster's scrape in one request as soon as it is due, until a time (Unix ms). */
export async function sendClusters(
  series: readonly TargetSeries[],
  receivers: readonly Receiver[],
  untilMs: number,
): Promise<void> {
  const startMs = Date.now();
  const send = async (cluster: number): Promise<void> => {
    const urls = receivers.filter(({ clusters }) => cluster < clusters).map(({ url }) => `${url}/api/v1/write`);
    let dueMs = startMs + Math.round(((cluster * GOLDEN_RATIO) % 1) * INTERVAL_MS);
    await delay(Math.max(0, dueMs - Date.now()));
    const body = bodyOf(series, cluster, dueMs);
    for (let scrape = 1; dueMs < untilMs; scrape++, dueMs += INTERVAL_MS) {
      await delay(Math.max(0, dueMs - Date.now()));
      const nowMs = Date.now();
      if (nowMs - dueMs > INTERVAL_MS) throw new Error('the senders are a scrape behind: the machine is too slow');
      body.setValues((index) => series[index]?.valueAt(scrape) ?? NaN);
      const timestampMs = dueMs;
      const { value } = body.withTimestamps(() => timestampMs);
      await Promise.all(urls.map((url) => postOrThrow(url, value)));
    }
  };
  const count = Math.max(...receivers.map(({ clusters }) => clusters));
  await Promise.all(Array.from({ length: count }, (_, cluster) => send(cluster)));
}

function bodyOf(series: readonly TargetSeries[], cluster: number, timestampMs: number): TimedBody {
  const own = [
    { name: '__replica__', value: 'a' },
    { name: 'cluster', value: `prod-${cluster}` },
  ];
  // Clusters that scrape the same addresses would look like replicas with a wrong cluster label.
  const located = ({ name, value }: Label): Label => ({
    name,
    value: name === 'instance' ? value.replace('.example.', `.prod-${cluster}.example.`) : value,
  });
  const samples = [{ value: 1, timestampMs }];
  const all = series.map(({ labels }) => ({ labels: sorted([...labels.map(located), ...own]), samples }));
  return new TimedBody('v1', encode('v1', all));
}
