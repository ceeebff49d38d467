import type { Failure } from '../problem.ts';
import { blockOf, recompress } from '../snappy/snappy.ts';
import { withInstance } from '../wire/instance-pool.ts';
import { WalkError } from '../wire/walk-error.ts';
import { WasmInstance } from '../wire/wasm-instance.ts';
import { type Family, familyNameOf, knownType } from './families.ts';

const MIB = 1_048_576;
/** Version 1.0 repeats labels in every series, so a small request could otherwise expand without bound. */
const MAX_BYTES = 128 * MIB;
/** A memory that is too small is replaced by a larger one until it has this size. Only touched pages are committed. */
const MAX_MEMORY_BYTES = 1024 * MIB;
/** Many families can share one long help text, so the output is capped. A later request carries the rest. */
const MAX_METADATA_LENGTH = MIB;
/** The module compresses labels and single samples. Series with more bytes than this need a real compressor. */
const MAX_MEAN_CONTENT_BYTES = 32;

/** These constants must match `downgrade.as`. */
const NO_ROOM = -1;
const DESCRIBED_WORDS = 5;
const RESULT = {
  blockFrom: 0,
  blockTo: 1,
  length: 2,
  describedFrom: 3,
  describedTo: 4,
  series: 5,
  contentBytes: 6,
  customBuckets: 7,
  startTimestamps: 8,
} as const;

export interface ConvertedToV1 {
  readonly ok: true;
  /** Snappy block of the series, owned by the caller. */
  readonly block: Uint8Array;
  readonly series: number;
  /** The wanted metadata, which is not part of the block. */
  readonly families: readonly Family[];
  /** Histograms with custom buckets (schema −53), which 1.0 must not carry. */
  readonly droppedHistograms: number;
  /** Samples and histograms that lost only their start timestamp. */
  readonly droppedStartTimestamps: number;
}

/** Decides whether to return a family's metadata. It is called once for each metric name of the family. */
export type WantsMetadata = (family: string) => boolean;

/**
 * Converts a 2.0 request to a compressed 1.0 request without empty labels. Start timestamps and custom-bucket
 * histograms are dropped and counted, and series that become empty are removed.
 */
export function toV1(data: Uint8Array, wantsMetadata?: WantsMetadata): ConvertedToV1 | Failure {
  return withInstance('v2', data, ({ instance }) => convert(instance, data, wantsMetadata));
}

function convert(instance: WasmInstance, data: Uint8Array, wants: WantsMetadata | undefined): ConvertedToV1 {
  const size = instance.bytes.length;
  let address;
  try {
    address = instance.walk.downgrade(data.length, size, MAX_BYTES);
  } catch (error) {
    throw instance.problemOf(error);
  }
  if (address >= 0) return readResult(instance, address, wants);
  if (address !== NO_ROOM || size >= MAX_MEMORY_BYTES)
    throw new WalkError('too-large', `the request is too large to convert to 1.0, the limit is ${MAX_BYTES} bytes`);
  const larger = new WasmInstance(Math.min(size * 4, MAX_MEMORY_BYTES));
  larger.put(data);
  return convert(larger, data, wants);
}

function readResult(instance: WasmInstance, address: number, wants: WantsMetadata | undefined): ConvertedToV1 {
  const field = (name: keyof typeof RESULT): number => instance.words[address / 4 + RESULT[name]] ?? 0;
  const block = blockOf(instance.bytes.subarray(field('blockFrom'), field('blockTo')), field('length'));
  const described = instance.words.subarray(field('describedFrom') / 4, field('describedTo') / 4);
  return {
    ok: true,
    block: field('contentBytes') > field('series') * MAX_MEAN_CONTENT_BYTES ? recompress(block) : block,
    series: field('series'),
    families: wants === undefined ? [] : wantedFamilies(instance, described, wants),
    droppedHistograms: field('customBuckets'),
    droppedStartTimestamps: field('startTimestamps'),
  };
}

function wantedFamilies({ bytes, words }: WasmInstance, described: Int32Array, wants: WantsMetadata): Family[] {
  const memory = Buffer.from(bytes.buffer);
  const text = (index: number): string => {
    const symbol = (described[index] ?? 0) / 4;
    const from = words[symbol] ?? 0;
    return memory.toString('utf8', from, from + (words[symbol + 1] ?? 0));
  };
  const families = new Map<string, Family>();
  for (let at = 0, length = 0; at < described.length && length < MAX_METADATA_LENGTH; at += DESCRIBED_WORDS) {
    const type = knownType(described[at + 3] ?? 0);
    const isNative = described[at + 4] === 1;
    const name = isNative ? text(at) : familyNameOf(text(at), type);
    if (!wants(name)) continue;
    const family = { name, type, help: text(at + 1), unit: text(at + 2) };
    families.set(name, family);
    length += name.length + family.help.length + family.unit.length;
  }
  return [...families.values()];
}
