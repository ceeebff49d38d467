import { type DropReason } from '../election/decide.ts';
import { type ShardDropReason } from '../election/shard-state.ts';
import { type LedgerRow } from '@tandem/records';

/** Why samples went no further. */
export type SampleDrop = DropReason | ShardDropReason | 'repeat' | 'out-of-order' | 'seam' | 'fill' | 'reject';

/** What is counted of one cluster, minute, replica and epoch. */
export type TallyRow = Omit<LedgerRow, 'sourcePartition' | 'throughOffset'>;

/** Whose records are counted, and when they came. */
export interface TallyPlace {
  readonly tenant: string;
  /** Absent: of no pair. */
  readonly pair?: { readonly cluster: string; readonly replica: string } | undefined;
  /** Append time of the record in `samples`, Unix ms. */
  readonly timestampMs: number;
  /** The election at whose seam it is read again; absent: it is as it came. */
  readonly epoch?: number | undefined;
}

/** Something to be added. */
export interface TallyCount {
  readonly emitted?: number;
  readonly caughtUp?: number;
  readonly filled?: number;
  readonly markers?: number;
  readonly held?: number;
  readonly widestSeamMs?: number;
}

/** How far a seam was counted. */
export interface LaneProgress {
  /** Name of the cluster, tenant included. */
  readonly cluster: string;
  readonly epoch: number;
  /** What lies below this offset of `samples` was counted. */
  readonly through: number;
}

const MINUTE_MS = 60_000;

/** Counts by cluster, minute, replica and epoch, that can be added up; and how far seams were counted. */
export class Tally {
  /** By tenant, cluster and replica: a few of each, for the minutes and elections at hand. */
  readonly #rows = new Map<string, Map<string | null, Map<string | null, OpenRow[]>>>();
  readonly #lanes = new Map<string, LaneProgress>();
  #size = 0;

  /** Rows, in no order that means anything. */
  get rows(): readonly TallyRow[] {
    const rows: OpenRow[] = [];
    for (const clusters of this.#rows.values()) {
      for (const replicas of clusters.values()) for (const some of replicas.values()) rows.push(...some);
    }
    return rows;
  }

  get lanes(): readonly LaneProgress[] {
    return [...this.#lanes.values()];
  }

  /** Rows there are. */
  get size(): number {
    return this.#size;
  }

  get isEmpty(): boolean {
    return this.#size === 0 && this.#lanes.size === 0;
  }

  /** A record came, with so many samples. */
  received(place: TallyPlace, samples: number): void {
    const row = this.#rowAt(place);
    row.records++;
    row.samples += samples;
  }

  /** Samples went no further. */
  dropped(place: TallyPlace, reason: SampleDrop, samples: number): void {
    if (samples <= 0) return;
    const { dropped } = this.#rowAt(place);
    dropped[reason] = (dropped[reason] ?? 0) + samples;
  }

  /** Samples went on, or were looked at again; where all is 0, there is no row for it. */
  count(place: TallyPlace, count: TallyCount): void {
    if (Object.values(count).some((value) => value > 0)) addTo(this.#rowAt(place), count);
  }

  /** A seam was counted up to an offset. */
  countedLane(progress: LaneProgress): void {
    const key = `${progress.epoch} ${progress.cluster}`;
    const before = this.#lanes.get(key);
    if (before === undefined || before.through < progress.through) this.#lanes.set(key, progress);
  }

  /** How far the seam of an election was counted: an offset of `samples`. */
  laneThrough(cluster: string, epoch: number): number {
    return this.#lanes.get(`${epoch} ${cluster}`)?.through ?? 0;
  }

  /** Adds everything of another tally. */
  add({ rows, lanes }: Pick<Tally, 'rows' | 'lanes'>): void {
    for (const row of rows) this.addRow(row);
    for (const lane of lanes) this.countedLane(lane);
  }

  /** Adds a row, which stays the caller's. */
  addRow(row: TallyRow): void {
    const known = this.#rowOf(row);
    known.records += row.records;
    known.samples += row.samples;
    addTo(known, row);
    for (const [reason, samples] of Object.entries(row.dropped)) {
      known.dropped[reason] = (known.dropped[reason] ?? 0) + samples;
    }
  }

  #rowAt({ tenant, pair, timestampMs, epoch }: TallyPlace): OpenRow {
    const { cluster, replica } = pair ?? NO_PAIR;
    const minuteMs = Math.floor(timestampMs / MINUTE_MS) * MINUTE_MS;
    return this.#rowOf({ tenant, cluster, replica, minuteMs, epoch: epoch ?? null });
  }

  #rowOf({ tenant, cluster, replica, minuteMs, epoch }: RowPlace): OpenRow {
    const clusters = entryOf(this.#rows, tenant, () => new Map<string | null, Map<string | null, OpenRow[]>>());
    const replicas = entryOf(clusters, cluster, () => new Map<string | null, OpenRow[]>());
    const rows = entryOf(replicas, replica, () => []);
    for (const row of rows) if (row.minuteMs === minuteMs && row.epoch === epoch) return row;
    const sums = { records: 0, samples: 0, emitted: 0, caughtUp: 0, filled: 0, markers: 0, held: 0, widestSeamMs: 0 };
    const row = { tenant, cluster, replica, minuteMs, epoch, dropped: {}, ...sums };
    rows.push(row);
    this.#size++;
    return row;
  }
}

/** What a map has for a key, made where it has nothing. */
function entryOf<Key, Value>(map: Map<Key, Value>, key: Key, make: () => Value): Value {
  let value = map.get(key);
  if (value === undefined) map.set(key, (value = make()));
  return value;
}

const NO_PAIR = { cluster: null, replica: null };

type RowPlace = Pick<TallyRow, 'tenant' | 'cluster' | 'replica' | 'minuteMs' | 'epoch'>;

/** A row that is added to in place: an object for each record would be most of what counting costs. */
type OpenRow = { -readonly [Column in keyof Omit<TallyRow, 'dropped'>]: TallyRow[Column] } & {
  readonly dropped: Record<string, number>;
};

function addTo(row: OpenRow, count: TallyCount): void {
  row.emitted += count.emitted ?? 0;
  row.caughtUp += count.caughtUp ?? 0;
  row.filled += count.filled ?? 0;
  row.markers += count.markers ?? 0;
  row.held += count.held ?? 0;
  row.widestSeamMs = Math.max(row.widestSeamMs, count.widestSeamMs ?? 0);
}
