// Each target makes one input, and returns the work on it. That names its outcome, and throws if a promise is broken.
import assert from 'node:assert/strict';

import type { OutgoingRecord } from '@tandem/log';
import * as codec from '@tandem/remote-write';
import { compressZstd, decompressZstd } from '@tandem/runtime/zstd';
import type { Random } from '@tandem/testing';

import { inflateBody } from '../../src/otlp/encodings.ts';
import { COMPRESSED } from '../otlp/compressed.ts';
import { Door, JSON_TYPE, toProtobuf } from '../otlp/door.ts';
import { randomRequest } from '../otlp/random-requests.ts';
import { LABELS } from '../requests.ts';
import { damage, mutateJson, mutateProtobuf, varint } from './mutate.ts';

/** @param room about the most bytes that one change may add */
export type Target = (random: Random, room: number) => Promise<() => Promise<string> | string>;

const MAX_ANSWER_BYTES = 5000;
const RULES = [{ source_labels: ['job'], target_label: 'copy' }];
const DOORS = [
  new Door(),
  new Door({ relabel_configs: RULES, otlp: { promote_all_resource_attributes: true, promote_scope_metadata: true } }),
  new Door({ otlp: { translation_strategy: 'NoTranslation', convert_histograms_to_nhcb: true } }),
];

function must<T extends { readonly ok: true }>(result: T | codec.Failure): T {
  assert(result.ok, result.ok ? '' : result.problem.message);
  return result;
}

/** Does to a record what dedup, rollup and forward do. None of them can refuse it to the sender any more. */
function useRecord({ value, headers }: OutgoingRecord): void {
  if (headers?.['protocol'] === undefined || value === null) return;
  const protocol = headers['protocol'] === '1.0' ? 'v1' : 'v2';
  const { data } = must(codec.decompress(value, Infinity));
  assert.equal(Buffer.compare(must(codec.decompress(codec.compressAs('compact', data), Infinity)).data, data), 0);
  const { summary } = must(codec.scan(protocol, data, LABELS));
  assert.equal(must(codec.decode(protocol, data)).series.length, summary.series);
  must(codec.targetRuns(protocol, data, LABELS.replicaLabel));
  must(codec.staleMarkers(protocol, data, { replicaLabel: LABELS.replicaLabel, markerOf: () => 1 }));
  const { body } = must(codec.rewrite(protocol, Uint8Array.from(data), { replicaLabel: LABELS.replicaLabel }));
  must(codec.scan(protocol, body, LABELS));
  const merged = must(codec.merge(protocol, [value, value]));
  const twice = must(codec.scan(protocol, must(codec.decompress(merged.block, Infinity)).data, LABELS));
  assert.equal(twice.summary.samples, 2 * summary.samples);
  if (protocol === 'v1') return;
  const converted = codec.toV1(data, () => true);
  // Forward keeps such a record in `rejects`.
  if (!converted.ok && converted.problem.code === 'too-large') return;
  const old = must(codec.scan('v1', must(codec.decompress(must(converted).block, Infinity)).data, LABELS));
  assert.equal(old.summary.samples, summary.samples);
}

async function send(door: Door, ...request: Parameters<Door['post']>): Promise<string> {
  const { status, body = '' } = await door.post(...request);
  assert(status < 500 && body.length < MAX_ANSWER_BYTES, `${status} ${Buffer.from(body).toString('utf8', 0, 300)}`);
  for (const record of door.records.splice(0)) useRecord(record);
  return status < 300 ? 'taken' : 'refused';
}

/** Two large changes can multiply each other, as a long symbol and many references do. */
function mutated(random: Random, message: Uint8Array, room: number): Buffer {
  let bytes: Buffer = Buffer.from(message);
  for (let left = random.between(1, 3); left > 0; left--) bytes = mutateProtobuf(random, bytes, room);
  return random.chance(0.1) ? damage(random, bytes) : bytes;
}

/** Translated OTLP has every kind of field of remote write. */
async function randomWrite(random: Random, protocol: codec.Protocol): Promise<Uint8Array> {
  const door = random.pick(DOORS);
  await door.post(randomRequest(random, 'fuzz'), {}, 'cluster=c&replica=a');
  const value = door.records.splice(0)[0]?.value ?? codec.compress(new Uint8Array());
  const { data } = must(codec.decompress(value, Infinity));
  if (protocol === 'v2') return data;
  const { block, families } = must(codec.toV1(data, () => true));
  return Buffer.concat([must(codec.decompress(block, Infinity)).data, codec.encodeFamilies(families)]);
}

function remoteWrite(protocol: codec.Protocol): Target {
  return async (random, room) => {
    const body = codec.compress(mutated(random, await randomWrite(random, protocol), room));
    const query = random.pick(['', 'cluster=c&replica=a']);
    return () => send(random.pick(DOORS), body, codec.REQUEST_HEADERS[protocol], query, '/api/v1/write');
  };
}

export const TARGETS: Readonly<Record<string, Target>> = {
  'remote write 1.0': remoteWrite('v1'),
  'remote write 2.0': remoteWrite('v2'),
  'OTLP in protobuf': (random, room) => {
    const body = mutated(random, toProtobuf(randomRequest(random, 'fuzz')), room);
    return Promise.resolve(() => send(random.pick(DOORS), body));
  },
  'OTLP in JSON': (random, room) => {
    const json = mutateJson(random, mutateJson(random, randomRequest(random, 'fuzz'), room), room);
    const body = Buffer.from(JSON.stringify(json));
    return Promise.resolve(() => send(random.pick(DOORS), random.chance(0.1) ? damage(random, body) : body, JSON_TYPE));
  },
  'the compressions of OTLP': (random, room) => {
    const [encoding, body] = random.pick(COMPRESSED);
    const damaged = damage(random, body);
    return Promise.resolve(() => {
      let length;
      try {
        ({ length } = inflateBody(encoding, damaged, room));
      } catch (error) {
        if (error instanceof TypeError) throw error;
        return 'refused';
      }
      assert(length <= room);
      return 'taken';
    });
  },
  'snappy in WebAssembly': async (random, room) => {
    const block = damage(random, codec.compress(mutated(random, await randomWrite(random, 'v1'), room)));
    return () => {
      const native = codec.decompressSnappy(block, 4 * room);
      const own = codec.inflateSnappy(block, 4 * room, (data) => native.ok && Buffer.compare(data, native.data) === 0);
      assert.equal(own.ok ? own.value : !native.ok, true);
      return own.ok ? 'taken' : 'refused';
    };
  },
  'the compact encoding': async (random, room) => {
    const data = mutated(random, await randomWrite(random, 'v1'), room);
    const value = codec.compressAs('compact', data);
    const head = value.subarray(0, varint(data.length).length + 2);
    const columns = decompressZstd(value.subarray(head.length), Infinity);
    assert(columns.ok);
    // Damage to the value itself seldom gets past zstd.
    const damaged = Buffer.concat([head, compressZstd(damage(random, columns.value))]);
    const input = random.chance(0.2) ? damage(random, value) : damaged;
    return () => {
      const result = codec.inflate(input, 4 * room, ({ length }) => length);
      if (result.ok) assert.equal(result.value, codec.declaredLength(input));
      assert.equal(Buffer.compare(must(codec.decompress(value, Infinity)).data, data), 0);
      return result.ok ? 'taken' : 'refused';
    };
  },
};
