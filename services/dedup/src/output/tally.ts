import { isUnpairedKey, type LedgerRow, type SamplesHeaders } from '@tandem/records';

import { isElectable } from '../election/cluster-state.ts';
import type { DropReason } from '../election/decide.ts';

/** The reasons for dropping samples. */
export type SampleDrop =
  | DropReason
  | 'unelected'
  | 'repeat'
  | 'out-of-order'
  | 'late-marker'
  | 'seam'
  | 'fill'
  | 'reject'
  | 'series-limit';

/** The counts for one cluster, minute, replica and epoch. */
export type TallyRow = Omit<LedgerRow, 'sourcePartition' | 'throughOffset'>;

/** Identifies the row that a record is counted in. */
interface TallyKey {
  readonly tenant: string;
  /** This is absent for non-HA samples. */
  readonly pair?: { readonly cluster: string; readonly replica: string } | undefined;
  /** Append time of the record in `samples`, Unix ms. */
  readonly timestampMs: number;
  /** The epoch, for the samples that continue series after its election. */
  readonly epoch?: number | undefined;
}

type TallyCount = Partial<Pick<TallyRow, 'emitted' | 'caughtUp' | 'filled' | 'markers' | 'held' | 'widestSeamMs'>>;

const MINUTE_MS = 60_000;
/** The names that have no election are counted as this one, because nothing bounds their number. */
const OTHER_NAMES = '(other names)';

/** Accumulates counts by cluster, minute, replica and epoch. */
export class Tally {
  /** The rows in no particular order. */
  readonly rows: OpenRow[] = [];
  /** Rows by tenant, cluster and replica. Each list has a few entries for the current minutes and epochs. */
  readonly #rows = new Map<string, Map<string | null, Map<string | null, OpenRow[]>>>();

  /** Counts an incoming record and its samples. */
  received(tallyKey: TallyKey, samples: number): void {
    const row = this.#rowAt(tallyKey);
    row.records++;
    row.samples += samples;
  }

  dropped(tallyKey: TallyKey, reason: SampleDrop, samples: number): void {
    if (samples <= 0) return;
    const { dropped } = this.#rowAt(tallyKey);
    dropped[reason] = (dropped[reason] ?? 0) + samples;
  }

  /** Adds counts. It creates no row if all of them are 0. */
  count(tallyKey: TallyKey, count: TallyCount): void {
    if (Object.values(count).some((value) => value > 0)) addTo(this.#rowAt(tallyKey), count);
  }

  add({ rows }: { readonly rows: readonly TallyRow[] }): void {
    for (const row of rows) this.addRow(row);
  }

  /** Adds a row's counts without keeping a reference to it. */
  addRow(row: TallyRow): void {
    const existing = this.#getOrCreateRow(row);
    existing.records += row.records;
    existing.samples += row.samples;
    addTo(existing, row);
    for (const [reason, samples] of Object.entries(row.dropped)) {
      existing.dropped[reason] = (existing.dropped[reason] ?? 0) + samples;
    }
  }

  #rowAt({ tenant, pair, timestampMs, epoch }: TallyKey): OpenRow {
    const { cluster, replica } = pair ?? NO_PAIR;
    const minuteMs = Math.floor(timestampMs / MINUTE_MS) * MINUTE_MS;
    return this.#getOrCreateRow({ tenant, cluster, replica, minuteMs, epoch: epoch ?? null });
  }

  #getOrCreateRow({ tenant, cluster, replica, minuteMs, epoch }: RowKey): OpenRow {
    const clusters = getOrCreate(this.#rows, tenant, () => new Map<string | null, Map<string | null, OpenRow[]>>());
    const replicas = getOrCreate(clusters, cluster, () => new Map<string | null, OpenRow[]>());
    const rows = getOrCreate(replicas, replica, () => []);
    for (const row of rows) if (row.minuteMs === minuteMs && row.epoch === epoch) return row;
    const sums = { records: 0, samples: 0, emitted: 0, caughtUp: 0, filled: 0, markers: 0, held: 0, widestSeamMs: 0 };
    const row = { tenant, cluster, replica, minuteMs, epoch, dropped: {}, ...sums };
    rows.push(row);
    this.rows.push(row);
    return row;
  }
}

/** Returns a map's value for a key, creating it if necessary. */
function getOrCreate<Key, Value>(map: Map<Key, Value>, key: Key, make: () => Value): Value {
  let value = map.get(key);
  if (value === undefined) map.set(key, (value = make()));
  return value;
}

const NO_PAIR = { cluster: null, replica: null };

type RowKey = Pick<TallyRow, 'tenant' | 'cluster' | 'replica' | 'minuteMs' | 'epoch'>;

/** Rows are mutated in place, because an allocation per record would dominate the cost of counting. */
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

/**
 * Returns the key under which a record is counted.
 *
 * @param epoch the epoch whose election the record's samples are emitted after, if they arrived before it
 */
export function tallyKeyOf(
  { timestampMs, key }: { readonly timestampMs: number; readonly key?: Uint8Array | null },
  { tenant, pair }: Pick<SamplesHeaders, 'tenant' | 'pair'>,
  epoch?: number,
): TallyKey {
  if (pair?.isGuest === true && key && isUnpairedKey(key))
    return { tenant, pair: { cluster: OTHER_NAMES, replica: pair.replica }, timestampMs, epoch };
  return { tenant, pair: pair !== undefined && isElectable(pair.replica) ? pair : undefined, timestampMs, epoch };
}
