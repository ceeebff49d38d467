import {
  compress,
  type DivideResult,
  groupBySeries,
  halveBySeries,
  halveByTime,
  inflate,
  type Protocol,
  seriesHashes,
  shardBySeries,
  throwIfNoMemory,
} from '@tandem/remote-write';

import type { Body } from '../prepare/preparer.ts';
import type { Piece } from './piece.ts';
import { type Extent, NO_SERIES, Share } from './share.ts';

export interface NumberedPiece extends Piece {
  readonly index: number;
}

/** `count` must be a power of two. */
export function shardsOf(piece: Piece, count: number): NumberedPiece[] {
  return divide(
    piece,
    (protocol, data) => shardBySeries(protocol, data, count),
    (index) => ({ ...piece.share.extent, shard: { bits: Math.log2(count), index } }),
  );
}

export function halvesBySeries(piece: Piece): NumberedPiece[] {
  const { shard } = piece.share.extent;
  return divide(piece, halveBySeries, (_index, hashes) => {
    const run = hashes();
    return run.length === 0 ? NO_SERIES : { shard, run };
  });
}

export function halvesByTime(piece: Piece): NumberedPiece[] {
  return divide(piece, halveByTime, () => piece.share.extent);
}

/** Group 0 should be the one with most series, because it keeps the extent of the whole. */
export function groupsOf(piece: Piece, indexOf: (key: string, hash: number) => number): NumberedPiece[] {
  const { extent } = piece.share;
  return divide(
    piece,
    (protocol, data) => groupBySeries(protocol, data, indexOf),
    (index, hashes) => (index === 0 ? extent : { shard: extent.shard, only: hashes() }),
  );
}

/** Returns no hashes if the body is damaged. */
export function hashesOf({ body, protocol }: Body): readonly number[] {
  const inflated = inflate(body, Infinity, (data) => seriesHashes(protocol, data));
  const result = inflated.ok ? inflated.value : inflated;
  if (result.ok) return result.hashes;
  throwIfNoMemory(result.problem);
  return [];
}

/** Returns no parts if the piece is indivisible or damaged. */
function divide(
  { body, protocol, source, share }: Piece,
  how: (protocol: Protocol, data: Uint8Array) => DivideResult,
  extentOf: (index: number, hashes: () => readonly number[]) => Extent,
): NumberedPiece[] {
  const inflated = inflate(body, Infinity, (data) => how(protocol, data));
  const result = inflated.ok ? inflated.value : inflated;
  if (!result.ok) {
    throwIfNoMemory(result.problem);
    return [];
  }
  const { shard, only } = share.extent;
  const parts = result.parts.map(({ index, data, samples }) => {
    const hashes = (): readonly number[] => hashesOfPart(protocol, data);
    const extent = only === undefined ? extentOf(index, hashes) : { shard, only: hashes() };
    return { index, body: compress(data), samples, protocol, source, share: new Share(extent) };
  });
  share.divideInto(parts.map((part) => part.share));
  return parts;
}

function hashesOfPart(protocol: Protocol, data: Uint8Array): readonly number[] {
  const result = seriesHashes(protocol, data);
  if (result.ok) return result.hashes;
  throwIfNoMemory(result.problem);
  throw new Error(`unreachable: a part of a readable request is damaged: ${result.problem.message}`);
}
