import { readFileSync } from 'node:fs';

import avro from 'avsc';

import type { Encoder, Format } from './format.ts';
import { sampleEncoder, type SeriesKey, type ValueWriter } from './sample-records.ts';
import type { SchemaRegistry } from './schema-registry.ts';

/** Confluent's framing: a zero, and the schema's ID in four bytes. */
const FRAME_BYTES = 5;
/** The frame, the time, the value and the flag, and the lengths of the name and the map. */
const FIXED_BYTES = 48;

const utf8 = new TextDecoder();

/** Avro records behind the ID that the registry has for their schema. It is asked until it has answered once. */
export function avroFormat(registry: Pick<SchemaRegistry, 'idOf'>): Format {
  const schema = JSON.parse(
    readFileSync(new URL('../../../assets/sample.avsc', import.meta.url), 'utf8'),
  ) as avro.Schema;
  let asked: Promise<Encoder> | undefined;
  const ask = async (): Promise<Encoder> => {
    try {
      const id = await registry.idOf(JSON.stringify(schema));
      return sampleEncoder(avroWriter(avro.Type.forSchema(schema), id));
    } catch (error) {
      asked = undefined;
      throw error;
    }
  };
  return { encoder: () => (asked ??= ask()) };
}

function avroWriter(type: avro.Type, id: number): ValueWriter {
  let series: SeriesKey | undefined;
  let labels: Readonly<Record<string, string>> = {};
  return (out, key, timestamp, { value, stale }) => {
    if (key !== series) labels = JSON.parse(utf8.decode(key.json)) as typeof labels;
    series = key;
    const sample = { name: labels['__name__'] ?? '', labels, timestamp, value, stale };
    // The name and the labels each take less than the key, even if decoding has put three bytes for an invalid one.
    out.with(FIXED_BYTES + 6 * key.json.length, (buffer, at) => {
      buffer.writeUInt8(0, at);
      buffer.writeUInt32BE(id, at + 1);
      return type.encode(sample, buffer, at + FRAME_BYTES);
    });
  };
}
