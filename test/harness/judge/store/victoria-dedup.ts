import { compress, encode } from '@tandem/remote-write';
import { launchVictoriaMetrics } from '@tandem/testing';

import type { RecordedRequest, Recording } from '../../data/recording.ts';
import { REPLICA_LABEL, type Samples } from '../../data/samples.ts';
import { postOrThrow } from '../../load/write-request.ts';
import { readStored } from './copies.ts';

/**
 * Replays both replicas' requests without the replica label into a real VictoriaMetrics and reads them back. As its
 * manual advises, `-dedup.minScrapeInterval` equals the scrape interval.
 */
export async function victoriaDedup(recording: Recording, cluster: string, intervalMs: number): Promise<Samples> {
  const store = await launchVictoriaMetrics({
    name: `victoria-${cluster}`,
    flags: [`-dedup.minScrapeInterval=${intervalMs}ms`],
  });
  try {
    for (const request of recording.requests) await postOrThrow(store.writeUrl, bodyOf(recording, request));
    await store.flush();
    return (await readStored(store.url, cluster)).copy;
  } finally {
    await store.stop();
  }
}

function bodyOf({ series }: Recording, request: RecordedRequest): Uint8Array<ArrayBuffer> {
  const samples = request.series.map((number, at) => {
    const labels = Object.entries(series[number]?.labels ?? {}).filter(([name]) => name !== REPLICA_LABEL);
    const value = request.values[at] ?? NaN;
    const sample = { timestampMs: request.timestampsMs[at] ?? 0, value, stale: Number.isNaN(value) };
    return { labels: labels.map(([name, text]) => ({ name, value: text })), samples: [sample] };
  });
  return new Uint8Array(compress(encode('v1', samples)));
}
