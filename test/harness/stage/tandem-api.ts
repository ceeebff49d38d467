import type { ClusterStatus, DedupStatus } from '@tandem/tandem';
import { until, type UntilOptions } from '@tandem/testing';

import { getJson } from './query.ts';

export async function dedupStatus(url: string, timeoutMs?: number): Promise<DedupStatus> {
  return (await getJson(`${url}/api/v1/ha/clusters`, timeoutMs)) as DedupStatus;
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
  return sumIn(await metricsText(url), name, labels);
}

export async function metricsText(url: string): Promise<string> {
  return (await fetch(`${url}/metrics`, { signal: AbortSignal.timeout(10_000) })).text();
}

/** Does what {@link metric} does, in a page that has been fetched. */
export function sumIn(text: string, name: string, labels: Readonly<Record<string, string>> = {}): number {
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

export async function untilElected(
  url: string,
  cluster: string,
  replica: string,
  options: Partial<UntilOptions> = {},
): Promise<void> {
  await until(async () => (await clusterStatus(url, cluster))?.elected?.replica === replica, {
    what: `replica ${replica} of ${cluster} elected`,
    ...options,
  });
}

/** Waits until dedup has seen a record of the replica that is later than `afterMs`. */
export async function untilSeen(url: string, cluster: string, replica: string, afterMs = -Infinity): Promise<void> {
  await until(
    async () =>
      (await clusterStatus(url, cluster))?.replicas.some(
        (each) => each.replica === replica && each.lastRecordMs > afterMs,
      ),
    { what: `replica ${replica} of ${cluster} seen` },
  );
}
