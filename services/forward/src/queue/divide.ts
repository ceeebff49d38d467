import {
  compress,
  type DivideResult,
  groupBySeries,
  halveBySeries,
  halveByTime,
  readSamples,
  type Protocol,
  type SampleReader,
  seriesHashes,
  shardBySeries,
} from '@tandem/remote-write';

import type { Body } from '../prepare/preparer.ts';
import { type Piece, readBody } from './piece.ts';
import { type Extent, NO_SERIES, Share, WHOLE_RECORD } from './share.ts';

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
export function hashesOf(body: Body): readonly number[] {
  return readBody(body, seriesHashes)?.hashes ?? [];
}

/** Returns the keys that {@link groupsOf} gives the series, and the name of the first. */
export function seriesIn(body: Body): { readonly keys: string[]; readonly metric: string } {
  const found = { keys: new Array<string>(), metric: '' };
  const series: SampleReader['series'] = (high, low, labels) => {
    if (found.keys.push(`${high} ${low}`) === 1)
      found.metric = labels().find(({ name }) => name === '__name__')?.value ?? '';
    return -1;
  };
  readBody(body, (protocol, data) => readSamples(protocol, data, { ...NO_SAMPLES, series }));
  return found;
}

/** Returns a body with the first or last sample of the series that is a fraction of the way through the bodies. */
export function oneSampleOf(bodies: readonly Body[], fraction: number, which: 'first' | 'last'): Body | undefined {
  const picked = bodies[Math.floor(fraction * bodies.length)];
  const keys = picked === undefined ? [] : seriesIn(picked).keys;
  const wanted = keys[Math.floor(((fraction * bodies.length) % 1) * keys.length)];
  for (const body of bodies) {
    const whole = { ...body, source: NO_RECORD, share: new Share(WHOLE_RECORD) };
    let part = groupsOf(whole, (key) => Number(key === wanted)).find(({ index }) => index === 1);
    while (part !== undefined && part.samples > 1) part = halvesByTime(part).at(which === 'first' ? 0 : -1);
    if (part?.samples === 1) return part;
  }
  return undefined;
}

const NO_RECORD = { offset: 0, timestampMs: 0, key: null, value: null, headers: {} };
const NO_SAMPLES = { sample: () => undefined, stale: () => undefined, histogram: () => undefined };

/** Returns no parts if the piece is indivisible or damaged. */
function divide(
  piece: Piece,
  how: (protocol: Protocol, data: Uint8Array) => DivideResult,
  extentOf: (index: number, hashes: () => readonly number[]) => Extent,
): NumberedPiece[] {
  const { protocol, source, share } = piece;
  const result = readBody(piece, how);
  if (result === undefined) return [];
  const { shard, only } = share.extent;
  const parts = result.parts.map(({ index, data, samples }) => {
    const part = { body: compress(data), samples, protocol };
    const hashes = (): readonly number[] => hashesOf(part);
    const extent = only === undefined ? extentOf(index, hashes) : { shard, only: hashes() };
    return { index, source, share: new Share(extent), ...part };
  });
  share.divideInto(parts.map((part) => part.share));
  return parts;
}
