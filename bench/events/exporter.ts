import type { RecordedSeries } from '../paced/recording.ts';
import { ScrapeTemplate } from '../paced/scrape-template.ts';

/** Prometheus adds five report series to these. */
export const SERIES_PER_POD = 500;

/** The store looks only at the first and the last series of a pod, so it sees both sides of a cut between requests. */
export const PROBE_PREFIX = 'Probe_';
export const PROBES = [`${PROBE_PREFIX}first_total`, `${PROBE_PREFIX}last_total`] as const;

const BOUNDS = ['0.001', '0.004', '0.016', '0.064', '0.256', '1.024', '4.096', '+Inf'];
const HISTOGRAMS = 20;

/** Returns the scrape of a pod with histograms, counters and constant gauges between its probes. */
export function podTemplate(length: number): ScrapeTemplate {
  const histograms = Array.from({ length: HISTOGRAMS }, (_, index) => histogramOf(`Call${index}`, index % 4)).flat();
  const others = Array.from({ length }, (_, index) => {
    const family = Math.floor(index / 5);
    const labels = { queue: `queue-${index % 5}` };
    return family % 2 === 0
      ? seriesOf(`shop_stage${family}_jobs_total`, index % 7, labels)
      : seriesOf(`shop_stage${family}_capacity`, 0, labels);
  });
  const between = [...histograms, ...others].slice(0, length - PROBES.length);
  const series = [seriesOf(PROBES[0], 1), ...between, seriesOf(PROBES[1], 1)];
  return new ScrapeTemplate({ job: 'shop', series, families: [] });
}

function histogramOf(method: string, step: number): readonly RecordedSeries[] {
  return [
    ...BOUNDS.map((le, index) => seriesOf('rpc_duration_seconds_bucket', step * (index + 1), { method, le })),
    seriesOf('rpc_duration_seconds_sum', step * 0.37, { method }),
    seriesOf('rpc_duration_seconds_count', step * BOUNDS.length, { method }),
  ];
}

function seriesOf(metric: string, step: number, own: Readonly<Record<string, string>> = {}): RecordedSeries {
  const labels = Object.entries({ __name__: metric, ...own }).map(([name, value]) => ({ name, value }));
  return { labels, value: 64, step };
}
