import { decodeSamplesHeaders, isBody, type SamplesHeaders } from '@tandem/records';
import { type RecordReader, topicName } from '@tandem/log';

import { decodeBody, type SentSeries } from './decode-body.ts';
import { type Sample, type Samples, seriesKey } from './samples.ts';

export interface LoggedSamples {
  /** The samples in log order, without repeated requests. */
  readonly samples: Samples;
  /** The number of byte-identical requests, resent after a lost response. */
  readonly repeats: number;
}

/** Reads a cluster's committed records from the topic `samples`. */
export async function loggedSamples(log: RecordReader, prefix: string, cluster: string): Promise<LoggedSamples> {
  const samples = new Map<string, Sample[]>();
  const seen = new Set<string>();
  let repeats = 0;
  for await (const { headers, value } of bodiesOf(log, topicName(prefix, 'samples'))) {
    if (headers.pair?.cluster !== cluster) continue;
    const body = Buffer.from(value).toString('latin1');
    if (seen.has(body)) repeats++;
    else keep(samples, decodeBody(headers.protocol === '1.0' ? 'v1' : 'v2', value));
    seen.add(body);
  }
  return { samples, repeats };
}

interface Body {
  readonly headers: SamplesHeaders;
  readonly value: Uint8Array;
}

async function* bodiesOf(log: RecordReader, topic: string): AsyncGenerator<Body> {
  const partitions = await log.partitions(topic);
  for (let partition = 0; partition < partitions; partition++) {
    const { start, end } = await log.bounds(topic, partition);
    for await (const { records } of log.read({ topic, partition, from: start, until: end })) {
      for (const { headers, value } of records) {
        if (!isBody(headers) || value === null) continue;
        const decoded = decodeSamplesHeaders(headers);
        if (!decoded.ok) throw new Error(`partition ${partition} of ${topic}: ${decoded.problem}`);
        yield { headers: decoded.headers, value };
      }
    }
  }
}

function keep(samples: Map<string, Sample[]>, series: readonly SentSeries[]): void {
  for (const { labels, samples: own } of series) {
    const key = seriesKey(labels);
    const known = samples.get(key) ?? [];
    samples.set(key, known);
    known.push(...own.filter(({ value }) => !Number.isNaN(value)));
  }
}
