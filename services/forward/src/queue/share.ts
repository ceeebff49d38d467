import { ALL_SERIES, classOf, contains, type Gap, type HashClass, type Ranks, type SeriesOrder } from './progress.ts';

/**
 * Describes by their hashes which series of a record one part of a request carries. The description covers all of those
 * series, and may also match others.
 */
export interface Extent {
  readonly shard: HashClass;
  /** The hashes of series that are neighbours in their record. */
  readonly run?: readonly number[];
  /** The hashes of series that are scattered over their record. This takes precedence over `run`. */
  readonly only?: readonly number[];
}

export const WHOLE_RECORD: Extent = { shard: ALL_SERIES };
export const NO_SERIES: Extent = { shard: ALL_SERIES, only: [] };

/** The share of a record that a piece holds, and what became of it. The shares of a record form a tree. */
export class Share {
  readonly extent: Extent;
  /** The outcome of a share is also that of its parts. */
  outcome: 'accepted' | 'refused' | undefined;
  #parts: readonly Share[] = [];
  #ranks: Ranks | undefined;

  constructor(extent: Extent) {
    this.extent = extent;
  }

  get isSettled(): boolean {
    return this.outcome !== undefined || (this.#parts.length > 0 && this.#parts.every((part) => part.isSettled));
  }

  /** Replaces any earlier division. The parts must hold all samples of the share. */
  divideInto(parts: readonly Share[]): void {
    this.#parts = parts;
  }

  /** Sorts the smallest shares into those that were accepted and the others. */
  sortInto(accepted: Share[], open: Share[], isAccepted = false): void {
    const isDone = isAccepted || this.outcome === 'accepted';
    if (this.#parts.length === 0) (isDone ? accepted : open).push(this);
    const acceptedBefore = accepted.length;
    const openBefore = open.length;
    for (const part of this.#parts) part.sortInto(accepted, open, isDone);
    // Open halves are shorter to describe as a whole.
    const isHalved = this.#parts.some(({ extent }) => extent.run !== this.extent.run);
    if (isHalved && accepted.length === acceptedBefore) open.splice(openBefore, Infinity, this);
  }

  /** Returns the ranks that the run spans, or `undefined` if they are unknown. */
  ranksIn({ digest, rankByHash }: SeriesOrder): Ranks | undefined {
    if (this.#ranks !== undefined) return this.#ranks;
    let first = Infinity;
    let last = 0;
    for (const hash of this.extent.run ?? []) {
      const rank = rankByHash.get(hash);
      if (rank === undefined) return undefined;
      first = Math.min(first, rank);
      last = Math.max(last, rank);
    }
    if (first <= last) this.#ranks = { order: digest, first, last };
    return this.#ranks;
  }
}

export interface SharedRecord {
  readonly offset: number;
  readonly part: number | undefined;
  readonly share: Share;
  readonly order: () => SeriesOrder;
}

/** More gaps never fit into a commit. */
const MAX_GAPS = 400;

/** Returns gaps that cover all that was not accepted of the records, or `undefined` if there are too many. */
export function gapsOf(records: readonly SharedRecord[]): Gap[] | undefined {
  const byPart = new Map<number | undefined, SharedRecord[]>();
  for (const record of records)
    if (byPart.get(record.part)?.push(record) === undefined) byPart.set(record.part, [record]);
  const gaps: Gap[] = [];
  for (const [part, own] of byPart) {
    const found = gapsOfPart(own);
    if (found === undefined || gaps.push(...found.map((gap) => ({ part, ...gap }))) > MAX_GAPS) return undefined;
  }
  return gaps;
}

function gapsOfPart(records: readonly SharedRecord[]): Gap[] | undefined {
  const gaps: Gap[] = [];
  /** A class's gap grows from record to record, until something in it is accepted. */
  const growing = new Map<number, Gap & { until: number }>();
  for (const { offset, share: whole, order } of records) {
    const accepted: Share[] = [];
    const open: Share[] = [];
    whole.sortInto(accepted, open);
    const until = offset + 1;
    for (const share of open) {
      const { shard, run, only } = share.extent;
      if (only === undefined && run !== undefined)
        gaps.push({ from: offset, until, ...shard, ranks: share.ranksIn(order()) });
      else
        for (const { bits, index } of only?.map(classOf) ?? [shard]) {
          const key = 2 ** bits + index;
          const gap = growing.get(key) ?? { from: offset, until, bits, index };
          if (!growing.has(key)) gaps.push(gap);
          gap.until = until;
          growing.set(key, gap);
        }
      if (gaps.length > MAX_GAPS) return undefined;
    }
    for (const [key, gap] of growing) {
      const overlaps = ({ extent: { shard } }: Share): boolean => contains(shard, gap) || contains(gap, shard);
      if (gap.until < until && accepted.some(overlaps)) growing.delete(key);
    }
  }
  return gaps;
}
