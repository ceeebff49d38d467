import { failure, type Failure } from '../problem.ts';
import { varintLength, writeVarint } from '../protobuf/varint.ts';
import type { Protocol } from '../protocol.ts';
import { literalOf } from '../snappy/literal-block.ts';
import { checkBlock, compress, declaredLength, inflate } from '../snappy/snappy.ts';
import { Merger } from '../wire/merger.ts';
import { guard } from '../wire/walk-error.ts';

export type MergeResult = { readonly ok: true; readonly block: Uint8Array } | Failure;

/**
 * Joins compressed requests into one that has their series in order. A single request is returned as it is, unless it
 * is a `literalBlock` and still needs compressing.
 */
export function merge(protocol: Protocol, blocks: readonly Uint8Array[]): MergeResult {
  const [first] = blocks;
  if (first !== undefined && blocks.length === 1) {
    const literal = literalOf(first);
    return { ok: true, block: literal === undefined ? first : compress(literal) };
  }
  return protocol === 'v1' ? concatenate(blocks) : guard(() => mergeV2(blocks));
}

/**
 * 1.0 requests can be concatenated, and so can the elements of snappy blocks, whose copies use relative offsets. Nothing
 * is inflated, so nothing is validated.
 */
function concatenate(blocks: readonly Uint8Array[]): MergeResult {
  let total = 0;
  const elements: Uint8Array[] = [];
  for (const block of blocks) {
    total += declaredLength(block) ?? Infinity;
    elements.push(block.subarray(block.findIndex((byte) => byte < 0x80) + 1));
  }
  if (total >= 2 ** 32) return failure('corrupt-snappy', 'the bodies do not declare a valid length');
  const header = new Uint8Array(varintLength(total));
  writeVarint(header, 0, total);
  return { ok: true, block: Buffer.concat([header, ...elements]) };
}

/** Checks the framing and the references, but copies samples and histograms unread. */
function mergeV2(blocks: readonly Uint8Array[]): MergeResult {
  const lengths: number[] = [];
  for (const block of blocks) {
    const checked = checkBlock(block, Infinity);
    if (!checked.ok) return checked;
    lengths.push(checked.length);
  }
  const merger = new Merger(lengths);
  for (const block of blocks) {
    const literal = literalOf(block);
    if (literal !== undefined) {
      merger.add(literal);
      continue;
    }
    const added = inflate(block, Infinity, (data) => merger.add(data));
    if (!added.ok) return added;
  }
  return { ok: true, block: compress(merger.finish()) };
}
