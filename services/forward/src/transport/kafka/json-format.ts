import { formatDecimal } from '@tandem/go/strconv';

import type { Format } from './format.ts';
import { type RecordHistogram, sampleEncoder, type ValueWriter } from './sample-records.ts';

/** The records of prometheus-kafka-adapter, with the same fields in the same order, but with milliseconds. */
export function jsonFormat(): Format {
  const encoder = sampleEncoder(jsonWriter());
  return { encoder: () => Promise.resolve(encoder) };
}

function jsonWriter(): ValueWriter {
  // The samples of a scrape share their time.
  let time = { ms: NaN, json: Buffer.alloc(0) };
  return (out, { json, nameFrom, nameTo }, timestampMs, { value, histogram }) => {
    if (timestampMs !== time.ms)
      time = { ms: timestampMs, json: Buffer.from(`,"timestamp":"${new Date(timestampMs).toISOString()}","value":"`) };
    out.ascii('{"labels":');
    out.bytes(json);
    out.ascii(nameFrom === nameTo ? ',"name":""' : ',"name":');
    out.span(json, nameFrom, nameTo);
    out.bytes(time.json);
    out.ascii(Object.is(value, -0) ? '-0' : formatDecimal(value));
    out.ascii(histogram === null ? '"}' : `","histogram":${jsonOf(histogram)}}`);
  };
}

/** Writes a histogram as Prometheus' query API does. */
function jsonOf({ count, sum, buckets }: RecordHistogram): string {
  const text = (value: number): string => (Number.isFinite(value) ? String(value) : formatDecimal(value));
  return JSON.stringify({
    count: text(count),
    sum: text(sum),
    buckets: buckets.map((bucket) => [bucket.boundaries, text(bucket.lower), text(bucket.upper), text(bucket.count)]),
  });
}
