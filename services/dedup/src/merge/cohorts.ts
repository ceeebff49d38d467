// Finds the series of a target that are scraped together. Labels cannot tell that, but timestamps do. It is pure.
import { HOLE_INTERVALS, SHORTEST_INTERVAL_MS } from '@tandem/prometheus/series';

import type { Piece } from './piece.ts';

/** A replica's samples of one cohort with one time. Times are Unix ms. */
export interface Scrape {
  readonly timeMs: number;
  /** An `end` has only stale markers. A `poor` scrape has timestamps far ahead, or an `up` of 0 that may be replaced. */
  readonly kind: 'data' | 'poor' | 'end';
  /** When the first of its samples arrived, and how many have. */
  readonly arrivedMs: number;
  readonly samples: number;
  /** Whether its request may have overtaken others, and was old when it arrived. */
  readonly isOvertaking: boolean;
}

/** Each replica's recent scrapes of one cohort, oldest first. */
export type Copies = ReadonlyMap<string, readonly Scrape[]>;

/** The samples of one cohort in one record. */
export interface Part {
  readonly piece: Piece;
  /** The index of each sample in the piece's list, and the row of its series. */
  readonly indexes: number[];
  readonly rows: number[];
  /** The newest timestamp. */
  untilMs: number;
}

/** Series that have the same timestamps on each replica. They move between replicas together. */
export interface Cohort {
  readonly rows: readonly number[];
  /** In the order of the log. */
  readonly parts: readonly Part[];
  readonly copies: Copies;
}

export interface Grouping {
  /** Returns the row of a sample's series. */
  rowOf(piece: Piece, at: number): number;
  /** Whether the target is an `up` whose 0 may be replaced. */
  readonly isZeroPoor: boolean;
  isOvertaking(piece: Piece): boolean;
}

/** One timestamp of one replica, with data or with stale markers. */
interface Point {
  readonly replica: string;
  readonly timestampMs: number;
  readonly isStale: boolean;
}

/** A node in the tree of all series' histories. Series that end at the same node have had the same points. */
class Strand {
  readonly before: Strand | undefined;
  readonly point: Point | undefined;
  group: Group | undefined;
  #first: Strand | undefined;
  #others: Map<Point, Strand> | undefined;

  constructor(before?: Strand, point?: Point) {
    this.before = before;
    this.point = point;
  }

  after(point: Point): Strand {
    this.#first ??= new Strand(this, point);
    if (this.#first.point === point) return this.#first;
    let next = (this.#others ??= new Map<Point, Strand>()).get(point);
    if (next === undefined) this.#others.set(point, (next = new Strand(this, point)));
    return next;
  }
}

/** The points of some series, and the shortest distance between two of one replica's with data. */
interface Timeline {
  readonly points: Point[];
  stepMs: number;
}

interface Group extends Timeline, Cohort {
  readonly rows: number[];
  readonly parts: Part[];
  readonly copies: Map<string, Scrape[]>;
}

/** Two scrapes of one loop are at least this share of its interval apart. */
const LEAST_STEP = 0.8;

/** Divides the series in a target's pieces. The result and its order depend on nothing else. */
export function cohortsOf(pieces: readonly Piece[], grouping: Grouping): readonly Cohort[] {
  const strands = new Map<number, Strand>();
  const points = new Map<string, Point>();
  const root = new Strand();
  const rowsByPiece = pieces.map((piece) => {
    const { samples, sent } = piece;
    const rows: number[] = [];
    let point: Point | undefined;
    for (let at = piece.from; at < piece.to; at++) {
      const row = grouping.rowOf(piece, at);
      const strand = strands.get(row) ?? root;
      const timestampMs = samples.timestampMs(at);
      const isStale = samples.isStale(at);
      if (point?.timestampMs !== timestampMs || point.isStale !== isStale) {
        const name = `${timestampMs} ${isStale} ${sent.replica}`;
        point = points.get(name) ?? { replica: sent.replica, timestampMs, isStale };
        points.set(name, point);
      }
      rows.push(row);
      // A timestamp that is far ahead says nothing about a scrape.
      strands.set(row, piece.timeMs(at) === timestampMs ? strand.after(point) : strand);
    }
    return rows;
  });
  const groups = gather(new Set(strands.values()));
  for (const [row, { group }] of strands) group?.rows.push(row);
  for (const [index, piece] of pieces.entries()) {
    for (const [n, row] of (rowsByPiece[index] ?? []).entries()) {
      const group = groups.length === 1 ? groups[0] : strands.get(row)?.group;
      if (group !== undefined) addSample(group, piece, piece.from + n, row);
    }
  }
  for (const group of groups) for (const part of group.parts) addScrapes(group.copies, part, grouping);
  return groups;
}

/** Gives each strand its group. The longest go first, because they show the most of a loop's timeline. */
function gather(strands: ReadonlySet<Strand>): readonly Group[] {
  const groups: Group[] = [];
  const owners = new Map<string, Set<Group>>();
  const nameOf = ({ replica, timestampMs }: Point): string => `${timestampMs} ${replica}`;
  const timelines = Array.from(strands, (strand) => ({ strand, ...timelineOf(strand) }));
  for (const { strand, ...own } of timelines.toSorted((a, b) => b.points.length - a.points.length)) {
    // vmagent ends all series of a target at the time of the scrape, whichever timestamps they had.
    const data = own.points.filter(({ isStale }) => !isStale);
    const shown = data.length > 0 ? data : own.points;
    const candidates = new Set(shown.flatMap((point) => [...(owners.get(nameOf(point)) ?? [])]));
    let group = [...candidates].find((other) => isAlike(own, other));
    if (group === undefined) groups.push((group = { points: [], stepMs: NaN, rows: [], parts: [], copies: new Map() }));
    strand.group = group;
    group.stepMs ||= own.stepMs;
    for (const point of shown) {
      const known = owners.get(nameOf(point)) ?? new Set();
      if (!known.has(group)) group.points.push(point);
      owners.set(nameOf(point), known.add(group));
    }
  }
  return groups;
}

function timelineOf(last: Strand): Timeline {
  const points = new Set<Point>();
  for (let strand: Strand | undefined = last; strand?.point !== undefined; strand = strand.before)
    points.add(strand.point);
  const data = [...points].filter(({ isStale }) => !isStale).sort((a, b) => a.timestampMs - b.timestampMs);
  const newestMs = new Map<string, number>();
  let stepMs = Infinity;
  for (const { replica, timestampMs } of data) {
    const distanceMs = timestampMs - (newestMs.get(replica) ?? -Infinity);
    if (distanceMs >= SHORTEST_INTERVAL_MS) stepMs = Math.min(stepMs, distanceMs);
    newestMs.set(replica, timestampMs);
  }
  return { points: [...points], stepMs: stepMs === Infinity ? NaN : stepMs };
}

/**
 * Checks whether series that share a timestamp with a group are of the same loop. They must not keep skipping its
 * timestamps, as those of a slower loop do, nor have any between two of them.
 */
function isAlike(own: Timeline, group: Timeline): boolean {
  const hasPaused = own.points.some(({ isStale }) => isStale);
  const isSlower = own.stepMs > HOLE_INTERVALS * group.stepMs && !hasPaused;
  if (isSlower && group.points.some((point) => isSkipped(point, own))) return false;
  const leastMs = LEAST_STEP * (group.stepMs || own.stepMs);
  return own.points.every(({ replica, timestampMs, isStale }) => {
    const theirs = isStale ? [] : group.points.filter((point) => point.replica === replica);
    const nearestMs = Math.min(...theirs.map((point) => Math.abs(point.timestampMs - timestampMs)));
    return nearestMs === 0 || !(nearestMs < leastMs);
  });
}

/** Checks whether some series lack a point that lies between two of theirs. */
function isSkipped({ replica, timestampMs }: Point, { points }: Timeline): boolean {
  const times = points.filter((point) => point.replica === replica).map((point) => point.timestampMs);
  return timestampMs > Math.min(...times) && timestampMs < Math.max(...times) && !times.includes(timestampMs);
}

function addSample({ parts }: Group, piece: Piece, at: number, row: number): void {
  let part = parts.at(-1);
  if (part?.piece !== piece) parts.push((part = { piece, indexes: [], rows: [], untilMs: -Infinity }));
  part.indexes.push(at);
  part.rows.push(row);
  part.untilMs = Math.max(part.untilMs, piece.samples.timestampMs(at));
}

function addScrapes(copies: Map<string, Scrape[]>, { piece, indexes }: Part, grouping: Grouping): void {
  const { samples, sent } = piece;
  const scrapes = copies.get(sent.replica) ?? [];
  copies.set(sent.replica, scrapes);
  const isOvertaking = grouping.isOvertaking(piece);
  for (let from = 0, to = 0; from < indexes.length; from = to) {
    const timestampMs = samples.timestampMs(indexes[from] ?? 0);
    const timeMs = piece.timeMs(indexes[from] ?? 0);
    let kind: Scrape['kind'] = 'end';
    for (; to < indexes.length && samples.timestampMs(indexes[to] ?? 0) === timestampMs; to++) {
      const at = indexes[to] ?? 0;
      if (kind === 'data' || samples.isStale(at)) continue;
      kind = timeMs !== timestampMs || (grouping.isZeroPoor && samples.value(at) === 0) ? 'poor' : 'data';
    }
    addScrape(scrapes, { timeMs, kind, samples: to - from, arrivedMs: sent.arrivedMs, isOvertaking });
  }
}

/** Adds a later part of a scrape to a list that is ordered by time. */
function addScrape(scrapes: Scrape[], part: Scrape): void {
  const at = scrapes.findLastIndex(({ timeMs }) => timeMs <= part.timeMs);
  const known = at < 0 ? undefined : scrapes[at];
  if (known?.timeMs === part.timeMs) {
    const kind = known.kind === 'end' || part.kind === 'data' ? part.kind : known.kind;
    scrapes[at] = { ...known, kind, samples: known.samples + part.samples };
  } else scrapes.splice(at + 1, 0, part);
}
