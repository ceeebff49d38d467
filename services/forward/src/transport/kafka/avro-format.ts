import { readFileSync } from 'node:fs';

import { withTimeout } from '@tandem/runtime/time';
import avro from 'avsc';

import type { Encoder, Format } from './format.ts';
import { sampleEncoder, type SeriesKey, type ValueWriter } from './sample-records.ts';
import { MissingSchemaError, type SchemaRegistry } from './schema-registry.ts';

/** Confluent's framing: a zero, and the schema's ID in four bytes. */
const FRAME_BYTES = 5;
/** The frame, the time, the value, the flag, a histogram's count and sum, and the lengths of the name and the lists. */
const FIXED_BYTES = 80;
const BUCKET_BYTES = 25;
const ASK_EVERY_MS = 60_000;
/** How long records wait for the registry to confirm an ID. */
const PATIENCE_MS = 1000;

const utf8 = new TextDecoder();

/**
 * Avro records behind the ID that the registry has for their schema. A registry can lose its data, so it is asked again
 * now and then. The last ID stays in use unless the registry says that it lacks the schema.
 */
export function avroFormat(registry: Pick<SchemaRegistry, 'idOf'>): Format {
  const schema = JSON.parse(
    readFileSync(new URL('../../../assets/sample.avsc', import.meta.url), 'utf8'),
  ) as avro.Schema;
  const type = avro.Type.forSchema(schema);
  let known: Encoder | undefined;
  let current: Promise<Encoder> | undefined;
  let askedAt = -Infinity;
  const ask = async (): Promise<Encoder> => {
    try {
      known = sampleEncoder(avroWriter(type, await registry.idOf(JSON.stringify(schema))));
    } catch (error) {
      if (known === undefined || error instanceof MissingSchemaError) {
        known = undefined;
        current = undefined;
        throw error;
      }
    }
    current = Promise.resolve(known);
    return known;
  };
  return {
    encoder() {
      if (current !== undefined && performance.now() - askedAt < ASK_EVERY_MS) return current;
      askedAt = performance.now();
      const last = known;
      current = last === undefined ? ask() : withTimeout(ask(), PATIENCE_MS, () => last);
      return current;
    },
  };
}

function avroWriter(type: avro.Type, id: number): ValueWriter {
  let series: SeriesKey | undefined;
  let labels: Readonly<Record<string, string>> = {};
  return (out, key, timestamp, { value, stale, histogram }) => {
    if (key !== series) labels = JSON.parse(utf8.decode(key.json)) as typeof labels;
    series = key;
    const sample = { name: labels['__name__'] ?? '', labels, timestamp, value, stale, histogram };
    // The name and the labels each take less than the key, even if decoding has put three bytes for an invalid one.
    out.with(FIXED_BYTES + 6 * key.json.length + BUCKET_BYTES * (histogram?.buckets.length ?? 0), (buffer, at) => {
      buffer.writeUInt8(0, at);
      buffer.writeUInt32BE(id, at + 1);
      return type.encode(sample, buffer, at + FRAME_BYTES);
    });
  };
}
