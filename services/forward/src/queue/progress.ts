import { type LogRecord, MAX_PROGRESS_LENGTH } from '@tandem/log';
import { HEADER } from '@tandem/records';
import { z } from 'zod';

/** The series whose hash begins with the `bits` bits of `index`. A shard is such a class. */
export interface HashClass {
  readonly bits: number;
  readonly index: number;
}

export const HASH_BITS = 32;
export const ALL_SERIES: HashClass = { bits: 0, index: 0 };

/** The series of a record from the `first` to the `last`, provided that they are still in the same `order`. */
export interface Ranks {
  readonly order: number;
  readonly first: number;
  readonly last: number;
}

/** Samples that may not have been accepted. They are those of some series in the records before `until`. */
export interface Gap extends HashClass {
  readonly from: number;
  readonly until: number;
  readonly ranks?: Ranks | undefined;
  /** Limits the gap to one tenant's parts of the records. See {@link partKeyOf}. */
  readonly part?: number | undefined;
}

/** The order in which series first appear in a record. */
export interface SeriesOrder {
  readonly digest: number;
  readonly rankByHash: ReadonlyMap<number, number>;
}

const natural = z.int().min(0);
const hashBits = natural.max(HASH_BITS);
/** It has the digest of the relabeling, whether histograms were left out, the end and the gaps. Offsets are relative. */
const stored = z.tuple([
  z.string(),
  z.literal([0, 1]),
  natural,
  z.array(
    z.union([
      z.tuple([natural, natural, hashBits, natural]),
      z.tuple([natural, natural, hashBits, natural, natural, natural, natural]),
      // The same with a part at the end.
      z.tuple([natural, natural, hashBits, natural, natural]),
      z.tuple([natural, natural, hashBits, natural, natural, natural, natural, natural]),
    ]),
  ),
]);

/** Says that a target has accepted all samples in the records before `end`, except for the gaps. */
export class Progress {
  static readonly NONE = new Progress(0, [], false);
  readonly #end: number;
  readonly #gaps: readonly Gap[];
  /** Whether native histograms were left out of the requests. */
  readonly #lacksHistograms: boolean;

  constructor(end: number, gaps: readonly Gap[], lacksHistograms: boolean) {
    this.#end = end;
    this.#gaps = gaps;
    this.#lacksHistograms = lacksHistograms;
  }

  /**
   * Returns no progress if the text is unreadable, if other relabeling rules gave its series other hashes, or if its
   * requests lacked histograms that would now be sent.
   */
  static decode(text: string | undefined, position: number, rulesDigest: string, sendsHistograms: boolean): Progress {
    const parsed = text === undefined ? undefined : stored.safeParse(parseJson(text)).data;
    if (parsed === undefined) return Progress.NONE;
    const [rules, lacksHistograms, end, rows] = parsed;
    if (rules !== rulesDigest || (lacksHistograms === 1 && sendsHistograms)) return Progress.NONE;
    const gaps = rows.map((row): Gap => {
      const [from, until, bits, index] = row;
      const ranks = row.length === 4 || row.length === 5 ? undefined : { order: row[4], first: row[5], last: row[6] };
      const part = row.length === 5 || row.length === 8 ? row.at(-1) : undefined;
      return { from: position + from, until: position + until, bits, index, ranks, part };
    });
    return new Progress(position + end, gaps, lacksHistograms === 1);
  }

  /** Returns `undefined` if it says nothing about the records from `position` on, or is too long for the log. */
  encode(position: number, rulesDigest: string): string | undefined {
    if (position >= this.#end) return undefined;
    const rows = this.#gaps
      .filter(({ until }) => until > position)
      .map(({ from, until, bits, index, ranks, part }) => [
        Math.max(0, from - position),
        until - position,
        bits,
        index,
        ...(ranks === undefined ? [] : [ranks.order, ranks.first, ranks.last]),
        ...(part === undefined ? [] : [part]),
      ]);
    const text = JSON.stringify([rulesDigest, Number(this.#lacksHistograms), this.#end - position, rows]);
    return text.length <= MAX_PROGRESS_LENGTH ? text : undefined;
  }

  /** Returns what was accepted according to either. */
  union(other: Progress): Progress {
    const theirs = other.#withRest();
    const gaps = this.#withRest().flatMap((a) => theirs.flatMap((b) => intersection(a, b) ?? []));
    return new Progress(
      Math.max(this.#end, other.#end),
      gaps.filter(({ until }) => until < Infinity),
      this.#lacksHistograms || other.#lacksHistograms,
    );
  }

  covers(offset: number): boolean {
    return offset < this.#end;
  }

  /**
   * Returns a filter for the record at `offset`, or one part of it. Given a series' hash, the filter returns true if the target has
   * already accepted that series' samples from this record.
   */
  acceptedIn(offset: number, order: SeriesOrder, part: number | undefined): (hash: number) => boolean {
    const gaps = this.#withRest().filter((gap) => gap.from <= offset && offset < gap.until && mayShare(gap.part, part));
    return (hash) => !gaps.some((gap) => contains(gap, classOf(hash)) && mayInclude(gap.ranks, order, hash));
  }

  #withRest(): Gap[] {
    return [...this.#gaps, { from: this.#end, until: Infinity, ...ALL_SERIES }];
  }
}

/** Returns the offset from which on a progress that was committed at `position` says nothing. */
export function reachOf(text: string | undefined, position: number): number {
  return position + (text === undefined ? 0 : (stored.safeParse(parseJson(text)).data?.[2] ?? 0));
}

/**
 * Returns the number that stands for a part's tenant in a gap, or `undefined` for a whole record. It is stored, so it must
 * never change. Tenants with the same number share their gaps, which only repeats more.
 */
export function partKeyOf({ headers }: LogRecord): number | undefined {
  const tenant = headers[HEADER.targetTenant];
  if (tenant === undefined) return undefined;
  let hash = 0x811c9dc5;
  for (let at = 0; at < tenant.length; at++) hash = Math.imul(hash ^ tenant.charCodeAt(at), 0x01000193);
  return (hash >>> 0) % 10_000_000;
}

/** Returns the narrowest class of a series. */
export function classOf(hash: number): HashClass {
  return { bits: HASH_BITS, index: hash };
}

/** Two classes are either disjoint, or one contains the other. */
export function contains(outer: HashClass, inner: HashClass): boolean {
  return outer.bits === 0 || (outer.bits <= inner.bits && inner.index >>> (inner.bits - outer.bits) === outer.index);
}

export function orderOf(hashes: readonly number[]): SeriesOrder {
  const rankByHash = new Map<number, number>();
  let digest = 0;
  for (const hash of new Set(hashes)) {
    rankByHash.set(hash, rankByHash.size);
    digest = Math.imul(digest ^ (digest >>> 15) ^ hash, 0x85ebca6b) >>> 0;
  }
  return { digest, rankByHash };
}

function mayInclude(ranks: Ranks | undefined, { digest, rankByHash }: SeriesOrder, hash: number): boolean {
  const rank = rankByHash.get(hash);
  if (ranks?.order !== digest || rank === undefined) return true;
  return ranks.first <= rank && rank <= ranks.last;
}

function intersection(a: Gap, b: Gap): Gap | undefined {
  const [wide, narrow] = a.bits <= b.bits ? [a, b] : [b, a];
  const from = Math.max(a.from, b.from);
  const until = Math.min(a.until, b.until);
  if (from >= until || !contains(wide, narrow) || !mayShare(a.part, b.part)) return undefined;
  let ranks = a.ranks ?? b.ranks;
  if (ranks !== undefined && ranks.order === b.ranks?.order) {
    ranks = { ...ranks, first: Math.max(ranks.first, b.ranks.first), last: Math.min(ranks.last, b.ranks.last) };
    if (ranks.first > ranks.last) return undefined;
  }
  return { from, until, bits: narrow.bits, index: narrow.index, ranks, part: a.part ?? b.part };
}

function mayShare(a: number | undefined, b: number | undefined): boolean {
  return a === undefined || b === undefined || a === b;
}

export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
