import { hashesOf } from './divide.ts';
import type { Piece } from './piece.ts';

/**
 * Puts the pieces of 1.0 before those of 2.0, because a request has one protocol and senders of both would otherwise cost
 * a request for each record. The order stays as it is if a series is in pieces of both.
 */
export function byProtocol(pieces: readonly Piece[]): readonly Piece[] {
  const inV1 = pieces.filter(({ protocol }) => protocol === 'v1');
  const inV2 = pieces.filter(({ protocol }) => protocol === 'v2');
  if (inV1.length === 0 || inV2.length === 0) return pieces;
  const seriesOfV1 = new Set(inV1.flatMap(hashesOf));
  const isShared = inV2.some((piece) => hashesOf(piece).some((hash) => seriesOfV1.has(hash)));
  return isShared ? pieces : [...inV1, ...inV2];
}
