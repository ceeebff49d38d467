import type { Failure } from '../problem.ts';
import { spanEquals, textOf } from '../protobuf/cursor.ts';
import { V1, V2 } from '../protobuf/tags.ts';
import { Writer } from '../protobuf/writer.ts';
import type { Protocol } from '../protocol.ts';
import { builderFor, buildWithMetadata, copyMetadata, type RequestBuilder } from '../wire/request-builder.ts';
import { type Walker, walkOver } from '../wire/walker.ts';

/** A part of a request, which is itself a valid request. */
export interface RequestPart {
  /** The number of the shard or half. */
  readonly index: number;
  /** Uncompressed, and owned by the caller. */
  readonly data: Uint8Array;
  /** Float samples and histograms. */
  readonly samples: number;
}

/** Empty parts are omitted. */
export type DivideResult = { readonly ok: true; readonly parts: readonly RequestPart[] } | Failure;

const BY_SERIES = { clusterLabel: null, replicaLabel: null, fingerprints: true };

/**
 * Divides a request by the leading bits of its {@link seriesHashes}. Doubling `shards` divides each shard in two. 1.0
 * metadata goes into shard 0.
 */
export function shardBySeries(protocol: Protocol, data: Uint8Array, shards: number): DivideResult {
  return walkOver(protocol, data, BY_SERIES, (walker) =>
    distribute(
      walker,
      () => Math.floor((hashOf(walker) * shards) / 2 ** 32),
      () => 0,
    ),
  );
}

/** Returns a 32-bit hash of each series' labels, in order. Stored data refers to these, so they must never change. */
export function seriesHashes(
  protocol: Protocol,
  data: Uint8Array,
): { readonly ok: true; readonly hashes: readonly number[] } | Failure {
  return walkOver(protocol, data, BY_SERIES, (walker) => {
    const hashes: number[] = [];
    while (walker.next()) hashes.push(hashOf(walker));
    return { ok: true as const, hashes };
  });
}

/**
 * Divides a request as `indexOf` assigns its series. A series has the same key and hash in every request. 1.0 metadata
 * goes into part 0.
 */
export function groupBySeries(
  protocol: Protocol,
  data: Uint8Array,
  indexOf: (key: string, hash: number) => number,
): DivideResult {
  return walkOver(protocol, data, BY_SERIES, (walker) =>
    distribute(
      walker,
      () => indexOf(keyOf(walker), hashOf(walker)),
      () => 0,
    ),
  );
}

/**
 * Divides a request as `indexOf` assigns the values of a label, and leaves out what gets a negative index. A series
 * without the label has the empty value, and so has 1.0 metadata.
 */
export function groupByLabel(
  protocol: Protocol,
  data: Uint8Array,
  label: string,
  indexOf: (value: string) => number,
): DivideResult {
  // The walker finds the cluster label as it goes, whichever name that has.
  return walkOver(protocol, data, { clusterLabel: label, replicaLabel: null }, (walker) => {
    const { series, cursor } = walker;
    let last: { readonly value: Uint8Array; readonly index: number } | undefined;
    const indexOfSeries = (): number => {
      const from = Math.max(0, series.clusterFrom);
      const to = Math.max(0, series.clusterTo);
      // Neighbouring series usually have the same value.
      if (last === undefined || !spanEquals(cursor.data, from, to, last.value))
        last = { value: cursor.data.subarray(from, to), index: indexOf(textOf(cursor.data, from, to)) };
      return last.index;
    };
    return distribute(walker, indexOfSeries, () => indexOf(''));
  });
}

/**
 * Divides a request into two that share no series, so they may be sent in any order. 1.0 metadata is first separated
 * from the series, and then halved. There are no parts if the request has only one series or metadata record.
 */
export function halveBySeries(protocol: Protocol, data: Uint8Array): DivideResult {
  return walkOver(protocol, data, BY_SERIES, (first): DivideResult => {
    const ranks = new Map<string, number>();
    const rankOf = (walker: Walker): number => {
      const key = keyOf(walker);
      const rank = ranks.get(key) ?? ranks.size;
      ranks.set(key, rank);
      return rank;
    };
    while (first.next()) rankOf(first);
    if (ranks.size === 0) return halveMetadata(first);
    const hasMetadata = first.metadata.length > 0;
    if (ranks.size === 1 && !hasMetadata) return { ok: true, parts: [] };
    const walker = first.restart(data.length, BY_SERIES);
    return distribute(
      walker,
      () => (hasMetadata || rankOf(walker) < ranks.size / 2 ? 0 : 1),
      () => 1,
    );
  });
}

/**
 * Divides a request's samples into an earlier and a later half, which must be sent in that order. There are no parts
 * if it has fewer than two samples. Both halves keep all 2.0 symbols, so this suits a request with one series.
 */
export function halveByTime(protocol: Protocol, data: Uint8Array): DivideResult {
  return walkOver(protocol, data, BY_SERIES, (walker): DivideResult => {
    const { items } = walker.series;
    const all: { at: number; timeMs: number }[] = [];
    while (walker.next()) for (let i = 0; i < items.length; i++) all.push({ at: items.from(i), timeMs: items.time(i) });
    if (all.length < 2) return { ok: true, parts: [] };
    all.sort((a, b) => a.timeMs - b.timeMs);
    const middle = Math.ceil(all.length / 2);
    const halves = new Map(all.map(({ at }, rank) => [at, rank < middle ? 0 : 1]));
    const sizes = [middle, all.length - middle];
    return {
      ok: true,
      parts: sizes.map((samples, index) => ({ index, samples, data: copyHalf(walker, halves, index) })),
    };
  });
}

/** The series of one partition have some fingerprint bits in common, so the bits are mixed again. */
function hashOf({ series }: Walker): number {
  return Math.imul(series.high ^ series.low, 0x9e3779b1) >>> 0;
}

function keyOf({ series }: Walker): string {
  return `${series.high} ${series.low}`;
}

/** `halves` maps the offset of each sample to its half. */
function copyHalf(walker: Walker, halves: ReadonlyMap<number, number>, half: number): Uint8Array {
  const { cursor, protocol } = walker;
  const tags = protocol === 'v1' ? V1 : V2;
  const out = new Writer();
  for (cursor.at = 0; cursor.at < cursor.data.length;) {
    const from = cursor.at;
    const tag = cursor.tag();
    if (tag !== tags.request.series) {
      cursor.skip(tag);
      if (protocol === 'v2' || half === 0) out.span(cursor.data, from, cursor.at);
      continue;
    }
    const fields = readFields(walker).map((field) => ({ ...field, owner: halves.get(field.from) }));
    // Exemplars go with the last sample, because a target ignores those of a series that it does not know yet.
    const last = fields.findLast(({ owner }) => owner !== undefined)?.owner ?? 1;
    if (last !== half && !fields.some(({ owner }) => owner === half)) continue;
    const message = new Writer();
    for (const field of fields) {
      const owner = field.tag === tags.series.exemplar ? last : (field.owner ?? half);
      if (owner === half) message.span(cursor.data, field.from, field.to);
    }
    out.field(tag, message.view());
  }
  return out.toBytes();
}

function readFields({ cursor }: Walker): { tag: number; from: number; to: number }[] {
  const fields = [];
  for (const end = cursor.end(); cursor.at < end;) {
    const from = cursor.at;
    const tag = cursor.tag();
    cursor.skip(tag);
    fields.push({ tag, from, to: cursor.at });
  }
  return fields;
}

function halveMetadata(walker: Walker): DivideResult {
  const records = walker.metadata.length / 2;
  const middle = Math.ceil(records / 2) * 2;
  const halves = records < 2 ? [] : [copyMetadata(walker, 0, middle), copyMetadata(walker, middle)];
  return { ok: true, parts: halves.map((data, index) => ({ index, data, samples: 0 })) };
}

function distribute(walker: Walker, indexOfSeries: () => number, indexOfMetadata: () => number): DivideResult {
  const open: ({ readonly builder: RequestBuilder; samples: number } | undefined)[] = [];
  while (walker.next()) {
    const index = indexOfSeries();
    if (index < 0) continue;
    const part = (open[index] ??= { builder: builderFor(walker), samples: 0 });
    part.builder.add();
    part.samples += walker.series.items.length;
  }
  const metadata = copyMetadata(walker);
  const metadataIndex = metadata.length > 0 ? indexOfMetadata() : -1;
  if (metadataIndex >= 0) open[metadataIndex] ??= { builder: builderFor(walker), samples: 0 };
  const parts = open.flatMap((part, index) => {
    if (part === undefined) return [];
    const data = index === metadataIndex ? buildWithMetadata(part.builder, metadata) : part.builder.build();
    return { index, data, samples: part.samples };
  });
  return { ok: true, parts };
}
