import { type DecodedSample, inflate, readSamples, type SampledTarget, type SampleReader } from '@tandem/remote-write';

import { foldReplicas } from '../plan/fold-replicas.ts';
import type { IncomingRequest } from '../plan/request.ts';

export type Series = Omit<SampledTarget, 'hash'>;

const MAX_SERIES_LENGTH = 2048;
const MAX_DECODED_BYTES = 2 * 1024 ** 2;

export function valueOf({ labels }: Series, wanted: string): string | undefined {
  return labels.find(({ name }) => name === wanted)?.value;
}

/** Series of 2.0 can share huge symbols, so the labels are bounded apart from the body. */
export function decodeSeries({ protocol, body, labels: names }: IncomingRequest): readonly Series[] {
  const all: { labels: Series['labels']; samples: DecodedSample[] }[] = [];
  let decodedLength = 0;
  const reader: SampleReader = {
    series: (_high, _low, readLabels) => {
      if (decodedLength > MAX_DECODED_BYTES) return -1;
      const labels = readLabels();
      const length = labels.reduce((sum, { name, value }) => sum + name.length + value.length, 0);
      decodedLength += length;
      return length > MAX_SERIES_LENGTH ? -1 : all.push({ labels: foldReplicas(labels, names), samples: [] }) - 1;
    },
    sample: (series, timestampMs, value) => void all[series]?.samples.push({ timestampMs, value, stale: false }),
    stale: () => undefined,
    histogram: () => undefined,
  };
  inflate(body, MAX_DECODED_BYTES, (data) => readSamples(protocol, data, reader));
  return all;
}
