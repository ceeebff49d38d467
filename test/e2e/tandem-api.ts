import { type ClusterStatus, type DedupStatus } from '@tandem/tandem';

import { getJson } from './query.ts';

export async function dedupStatus(url: string): Promise<DedupStatus> {
  return (await getJson(`${url}/api/v1/ha/clusters`)) as DedupStatus;
}

/** Returns undefined until dedup has seen the cluster. */
export async function clusterStatus(url: string, cluster: string): Promise<ClusterStatus | undefined> {
  return (await dedupStatus(url)).clusters.find((status) => status.cluster === cluster);
}

/** Sums the series of a metric that have all these labels. Returns 0 if there are none. */
export async function metric(
  url: string,
  name: string,
  labels: Readonly<Record<string, string>> = {},
): Promise<number> {
  const text = await (await fetch(`${url}/metrics`, { signal: AbortSignal.timeout(10_000) })).text();
  const wanted = Object.entries(labels).map(([label, value]) => `${label}="${value}"`);
  return text
    .split('\n')
    .filter((line) => line.startsWith(`${name}{`) || line.startsWith(`${name} `))
    .filter((line) => wanted.every((pair) => line.includes(pair)))
    .reduce((sum, line) => sum + Number(line.slice(line.lastIndexOf(' ') + 1)), 0);
}

export async function readiness(url: string): Promise<{ readonly status: number; readonly text: string }> {
  const response = await fetch(`${url}/-/ready`);
  return { status: response.status, text: await response.text() };
}
