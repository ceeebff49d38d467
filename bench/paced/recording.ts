import { parseText } from '@tandem/prometheus/exposition';
import type { Label } from '@tandem/prometheus/series';
import { delay, launchAlertmanager, launchNodeExporter, launchPrometheus, launchVmagent } from '@tandem/testing';

export interface RecordedSeries {
  readonly labels: readonly Label[];
  readonly value: number;
  /** What the value gains with each scrape. Many series never change. */
  readonly step: number;
}

/** What one exporter exposes. */
export interface Recording {
  readonly job: string;
  readonly series: readonly RecordedSeries[];
  readonly families: readonly { readonly name: string; readonly type?: string; readonly help?: string }[];
}

const BETWEEN_SCRAPES_MS = 3000;
const COLLECTORS = ['diskstats', 'filesystem', 'netdev', 'netstat', 'sockstat', 'time', 'vmstat'];

/** Starts a node exporter, Prometheus, Alertmanager and vmagent, and scrapes each of them twice. */
export async function recordExporters(): Promise<readonly Recording[]> {
  const config = (port: number): string =>
    `scrape_configs: [{ job_name: self, scrape_interval: 1s, static_configs: [{ targets: ['127.0.0.1:${port}'] }] }]`;
  const prometheus = await launchPrometheus({ config });
  const peers = {
    'node-exporter': await launchNodeExporter({ flags: COLLECTORS.map((name) => `--collector.${name}`) }),
    prometheus,
    alertmanager: await launchAlertmanager({ config: '{ route: { receiver: none }, receivers: [{ name: none }] }' }),
    vmagent: await launchVmagent({ remoteWriteUrls: [`${prometheus.url}/api/v1/write`] }),
  };
  try {
    return await Promise.all(
      Object.entries(peers).map(async ([job, { url }]) => {
        const scrape = async (): Promise<string> => (await fetch(`${url}/metrics`)).text();
        const first = await scrape();
        await delay(BETWEEN_SCRAPES_MS);
        return recordingOf(job, first, await scrape());
      }),
    );
  } finally {
    await Promise.all(Object.values(peers).map((peer) => peer.stop()));
  }
}

/** Takes the series of the second scrape, and what they have gained since the first. */
export function recordingOf(job: string, first: string, second: string): Recording {
  const [before, after] = [first, second].map(parseText);
  if (before?.ok !== true || after?.ok !== true) throw new Error(`cannot read the metrics of ${job}`);
  const earlier = new Map(before.samples.map(({ labels, value }) => [JSON.stringify(labels), value]));
  const series = after.samples.map(({ labels, value }) => {
    const step = Math.abs(value - (earlier.get(JSON.stringify(labels)) ?? value));
    return { labels, value, step: Number.isFinite(step) ? step : 0 };
  });
  return { job, series, families: after.families };
}
