import { type NameParts, shardOf } from '@tandem/prometheus/series';

import type { Failure } from '../problem.ts';
import { spanEquals, textOf } from '../protobuf/cursor.ts';
import type { Protocol } from '../protocol.ts';
import { builderFor, buildWithMetadata, copyMetadata, type RequestBuilder } from '../wire/request-builder.ts';
import { guard, WalkError } from '../wire/walk-error.ts';
import { type Walker, walkOver } from '../wire/walker.ts';
import { type HaLabels, scan, type Summary } from './scan.ts';
import { type Sharding, shardOfTarget, targetsOfSeries } from './sharding.ts';
import { nameWithSite, SiteLabel } from './site-label.ts';

/** Each group takes about 2 KiB. A request of vmagent has up to 10,000 series, each of which may name another cluster. */
const DEFAULT_MAX_GROUPS = 32_768;

/** Each part of a 2.0 request gets its own copy of the symbols that it uses. All copies together may add this much. */
const MAX_REPEATED_MIB = 64;

/** @param bytes the size of the parts so far */
function checkGrowth(bytes: number, whole: Uint8Array): void {
  if (bytes - whole.length <= MAX_REPEATED_MIB * 1_048_576) return;
  const message = `the parts of the request would repeat more than ${MAX_REPEATED_MIB} MiB of its symbols`;
  throw new WalkError('too-large', `${message}: send smaller batches`);
}

/** Overrides the cluster label, the replica label or both for all series of a request. */
export interface NamedPair {
  readonly cluster?: string;
  readonly replica?: string;
}

export interface SplitOptions extends HaLabels {
  /** Series without a cluster are grouped by their fingerprint modulo this. */
  readonly partitions: number;
  /** Says how a cluster is spread. By default none is. */
  readonly shardingOf?: (cluster: string) => Sharding;
  readonly named?: NamedPair;
  /** Replaces {@link nameWithSite}, which names a cluster that is not `named`. */
  readonly nameOf?: (parts: NameParts, replica: string) => string;
  /** More groups than this are refused (`too-many-groups`). Default 32,768. */
  readonly maxGroups?: number;
}

export type GroupKey =
  | {
      readonly kind: 'pair';
      readonly cluster: string;
      readonly replica: string;
      /** Set only for a spread cluster. */
      readonly shard?: number;
    }
  /** Series that lack only the replica. */
  | { readonly kind: 'single'; readonly cluster: string; readonly shard?: number }
  /** Series that lack the cluster. */
  | { readonly kind: 'series'; readonly partition: number }
  /** The metadata records of a 1.0 request, which belong to no series. */
  | { readonly kind: 'metadata' };

/** A part of a request, which is itself a valid request. */
export interface Group {
  readonly key: GroupKey;
  /** Uncompressed body, owned by the caller. */
  readonly body: Uint8Array;
  readonly summary: Summary;
}

/** Groups are ordered by their first series, with metadata last. */
export type SplitResult = { readonly ok: true; readonly groups: readonly Group[] } | Failure;

/**
 * Splits a request by cluster, replica and shard, and its unpaired series by partition. Series keep their order within
 * each group, and nothing is lost.
 */
export function split(protocol: Protocol, data: Uint8Array, options: SplitOptions): SplitResult {
  const grouped = walkOver(protocol, data, { ...options, fingerprints: true, checkUtf8: true }, (walker): Parts => {
    const grouping = new Grouping(walker, options, () => targetsOfSeries(protocol, data, options.replicaLabel));
    while (walker.next()) grouping.add();
    return { ok: true, parts: grouping.parts() };
  });
  if (!grouped.ok) return grouped;
  const groups: Group[] = [];
  for (const { key, body } of grouped.parts) {
    const scanned = scan(protocol, body, options);
    if (!scanned.ok) return scanned;
    groups.push({ key, body, summary: scanned.summary });
  }
  return { ok: true, groups };
}

interface Parts {
  readonly ok: true;
  readonly parts: readonly Part[];
}

interface Part {
  readonly key: GroupKey;
  readonly body: Uint8Array;
}

interface OpenGroup {
  readonly key: GroupKey;
  readonly builder: RequestBuilder;
}

/** Caches the previous series' pair, because most requests have only one. */
interface CachedPair extends Sharding {
  /** It is empty for series of no cluster. */
  readonly name: string;
  readonly cluster: Uint8Array;
  readonly site: Uint8Array;
  /** It is empty for series without one. */
  readonly replica: Uint8Array;
  /** The groups seen so far, indexed by shard. */
  readonly groups: (OpenGroup | undefined)[];
}

class Grouping {
  readonly #walker: Walker;
  readonly #partitions: number;
  readonly #maxGroups: number;
  readonly #shardingOf: (cluster: string) => Sharding;
  readonly #readTargets: () => readonly number[];
  readonly #nameOf: NonNullable<SplitOptions['nameOf']>;
  readonly #site: SiteLabel;
  readonly #groups = new Map<string, OpenGroup>();
  /** Overrides from `named`, in UTF-8. */
  readonly #cluster: Uint8Array | undefined;
  readonly #replica: Uint8Array | undefined;
  #cachedPair: CachedPair | undefined;
  /** The target of each series. It takes another walk, so it is read at the first series that needs it. */
  #targets: readonly number[] | undefined;
  #index = -1;
  #bytes = 0;

  constructor(walker: Walker, options: SplitOptions, readTargets: () => readonly number[]) {
    this.#walker = walker;
    this.#partitions = options.partitions;
    this.#maxGroups = options.maxGroups ?? DEFAULT_MAX_GROUPS;
    this.#shardingOf = options.shardingOf ?? (() => ({ shards: 1 }));
    this.#readTargets = readTargets;
    this.#nameOf = options.nameOf ?? nameWithSite;
    this.#site = new SiteLabel(walker, options);
    const { cluster, replica } = options.named ?? {};
    this.#cluster = cluster === undefined ? undefined : Buffer.from(cluster);
    this.#replica = replica === undefined ? undefined : Buffer.from(replica);
  }

  /** Adds the current series to its group. */
  add(): void {
    this.#index++;
    const { builder } = this.#groupOfSeries();
    const before = builder.length;
    builder.add();
    checkGrowth((this.#bytes += builder.length - before), this.#walker.cursor.data);
  }

  #groupOfSeries(): OpenGroup {
    const pair = this.#pairOfSeries();
    if (pair === undefined || pair.name === '') {
      return this.#getOrCreateGroup({ kind: 'series', partition: (this.#walker.series.low >>> 0) % this.#partitions });
    }
    const shard = this.#shardOfSeries(pair);
    return (pair.groups[shard] ??= this.#getOrCreateGroup(keyOf(pair, shard)));
  }

  #shardOfSeries({ shards, by }: Sharding): number {
    if (by !== 'target' || shards === 1) return shardOf(this.#walker.series, shards);
    this.#targets ??= this.#readTargets();
    return shardOfTarget(this.#targets[this.#index] ?? 0, shards);
  }

  /** Returns the current series' cluster and replica, unless its fingerprint decides its group. */
  #pairOfSeries(): CachedPair | undefined {
    const { series, cursor } = this.#walker;
    const { clusterFrom, clusterTo, replicaFrom, replicaTo } = series;
    if (this.#cluster === undefined) {
      this.#site.read();
      if (clusterFrom === clusterTo && this.#site.from === this.#site.to) return undefined;
    }
    if (this.#cachedPair !== undefined && this.#belongsTo(this.#cachedPair)) return this.#cachedPair;
    const cluster = this.#cluster ?? cursor.data.slice(clusterFrom, clusterTo);
    const replica = this.#replica ?? cursor.data.slice(replicaFrom, replicaTo);
    const site = cursor.data.slice(this.#site.from, this.#site.to);
    const parts = { site: textOf(site, 0, site.length), resource: textOf(cluster, 0, cluster.length) };
    const name = this.#cluster === undefined ? this.#nameOf(parts, textOf(replica, 0, replica.length)) : parts.resource;
    this.#cachedPair = { ...this.#shardingOf(name), name, cluster, site, replica, groups: [] };
    return this.#cachedPair;
  }

  #belongsTo({ cluster, site, replica }: CachedPair): boolean {
    const { series, cursor } = this.#walker;
    const { clusterFrom, clusterTo, replicaFrom, replicaTo } = series;
    return (
      (this.#cluster !== undefined || spanEquals(cursor.data, clusterFrom, clusterTo, cluster)) &&
      spanEquals(cursor.data, this.#site.from, this.#site.to, site) &&
      (this.#replica !== undefined || spanEquals(cursor.data, replicaFrom, replicaTo, replica))
    );
  }

  #getOrCreateGroup(key: GroupKey): OpenGroup {
    const name = formatKey(key);
    let group = this.#groups.get(name);
    if (group === undefined) {
      if (this.#groups.size === this.#maxGroups) {
        throw new WalkError('too-many-groups', `more than ${this.#maxGroups} clusters and replicas in one request`);
      }
      group = { key, builder: builderFor(this.#walker) };
      this.#groups.set(name, group);
    }
    return group;
  }

  parts(): readonly Part[] {
    const parts: Part[] = Array.from(this.#groups.values(), ({ key, builder }) => ({ key, body: builder.build() }));
    if (this.#walker.metadata.length > 0) parts.push({ key: { kind: 'metadata' }, body: copyMetadata(this.#walker) });
    return parts;
  }
}

function keyOf({ name, replica, shards }: CachedPair, shard: number): GroupKey {
  const names = { cluster: name, replica: textOf(replica, 0, replica.length) };
  const place = shards > 1 ? { shard } : {};
  return replica.length === 0
    ? { kind: 'single', cluster: names.cluster, ...place }
    : { kind: 'pair', ...names, ...place };
}

function formatKey(key: GroupKey): string {
  switch (key.kind) {
    case 'pair':
      return JSON.stringify([key.cluster, key.replica, key.shard]);
    case 'single':
      return JSON.stringify([key.cluster, key.shard]);
    case 'series':
      return key.partition.toString();
    case 'metadata':
      return key.kind;
  }
}

/** The bodies are uncompressed, in series order and owned by the caller. */
export type SplitBySizeResult = { readonly ok: true; readonly bodies: readonly Uint8Array[] } | Failure;

/**
 * Repeatedly halves a request's series and metadata until each part has at most `maxBytes` uncompressed. It fails with
 * `too-large` if a single series exceeds that. A request that fits is returned unchanged.
 */
export function splitBySize(protocol: Protocol, data: Uint8Array, maxBytes: number): SplitBySizeResult {
  return guard(() => halveUntilFit(protocol, data, maxBytes));
}

function halveUntilFit(protocol: Protocol, data: Uint8Array, maxBytes: number): SplitBySizeResult {
  const bodies: Uint8Array[] = [];
  const pending = [data];
  let bytes = data.length;
  for (let body = pending.pop(); body !== undefined; body = pending.pop()) {
    if (body.length === 0) continue;
    if (body.length <= maxBytes) bodies.push(body);
    else {
      const halved = halve(protocol, body, maxBytes);
      if (!halved.ok) return halved;
      checkGrowth((bytes += halved.first.length + halved.second.length - body.length), data);
      pending.push(halved.second, halved.first);
    }
  }
  return { ok: true, bodies };
}

interface Halves {
  readonly ok: true;
  readonly first: Uint8Array;
  readonly second: Uint8Array;
}

const NO_LABELS = { clusterLabel: null, replicaLabel: null };

function halve(protocol: Protocol, body: Uint8Array, maxBytes: number): Halves | Failure {
  return walkOver(protocol, body, NO_LABELS, (walker) => {
    let count = 0;
    while (walker.next()) count++;
    if (count === 0) return halveMetadata(walker, maxBytes);
    return halveSeries(walker.restart(body.length, NO_LABELS), count, maxBytes);
  });
}

/** Metadata records go into the second half. */
function halveSeries(walker: Walker, count: number, maxBytes: number): Halves {
  const first = builderFor(walker);
  const second = builderFor(walker);
  const middle = Math.ceil(count / 2);
  for (let i = 0; walker.next(); i++) (i < middle ? first : second).add();
  if (count === 1 && walker.metadata.length === 0) throw tooLarge('a series', maxBytes);
  return { ok: true, first: first.build(), second: buildWithMetadata(second, copyMetadata(walker)) };
}

function halveMetadata(walker: Walker, maxBytes: number): Halves {
  const { length } = walker.metadata;
  // The request holds only unused symbols or unknown fields.
  if (length === 0) return { ok: true, first: new Uint8Array(0), second: new Uint8Array(0) };
  if (length === 2) throw tooLarge('a metadata record', maxBytes);
  const middle = Math.ceil(length / 4) * 2;
  return { ok: true, first: copyMetadata(walker, 0, middle), second: copyMetadata(walker, middle) };
}

function tooLarge(subject: string, maxBytes: number): WalkError {
  return new WalkError('too-large', `${subject} alone is larger than ${maxBytes} bytes`);
}
