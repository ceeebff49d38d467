import type { LogRecord, OutgoingRecord } from '@tandem/log';
import { headersOf, readHeader, type RollupProgress, rollupProgressRecord } from '@tandem/records';
import { entryOf } from '@tandem/runtime/maps';

import { decodePosition, LaneTable } from '../records/positions.ts';
import { decodeWaits } from '../records/waits.ts';
import type { Checkpoint, StoredCheckpoint } from './checkpoint.ts';

/** A checkpoint must fit into one record, so the waits and the silent tenants beyond these sizes are left out. */
const MAX_WAITS_BYTES = 65_536;
const MAX_TENANTS_BYTES = 262_144;
/** What a wait or a silent tenant takes besides its names. */
const ENTRY_BYTES = 18;

export const NO_CHECKPOINT: StoredCheckpoint = {
  positions: new Map(),
  waits: new Map(),
  snapshotsMs: new Map(),
  addedMs: new Map(),
  begunMs: undefined,
  silentTenants: [],
  wentBack: undefined,
  writtenAtMs: undefined,
};

/** @param writtenAtMs for a copy, the append time of the original */
export function encodeCheckpoint(
  checkpoint: Checkpoint,
  writtenAtMs: number | null = null,
): Required<Pick<OutgoingRecord, 'value' | 'headers'>> {
  const table = new LaneTable();
  const groups = Object.fromEntries(Array.from(checkpoint.positions, ([id, position]) => [id, table.encode(position)]));
  const { value, headers } = rollupProgressRecord.encode({
    groups,
    ...table.stored,
    waits: waitsThatFit(checkpoint.waits),
    snapshotsMs: Object.fromEntries(checkpoint.snapshotsMs),
    addedMs: Object.fromEntries(checkpoint.addedMs),
    beginnings: checkpoint.begunMs === undefined ? null : encodeBeginnings(checkpoint.begunMs),
    silentTenants: tenantsThatFit(checkpoint.silentTenants),
    writtenAtMs,
  });
  return { value, headers: { ...headers, ...headersOf({ wentBack: checkpoint.wentBack }) } };
}

/** Any other record, or none, gives {@link NO_CHECKPOINT}. */
export function decodeCheckpoint(
  record: Pick<LogRecord, 'value' | 'headers' | 'timestampMs'> | undefined,
): StoredCheckpoint {
  const decoded = record && rollupProgressRecord.decode(record);
  if (record === undefined || decoded?.ok !== true) return NO_CHECKPOINT;
  const stored = decoded.value;
  return {
    positions: new Map(Object.entries(stored.groups).map(([id, position]) => [id, decodePosition(position, stored)])),
    waits: new Map(Object.entries(stored.waits).map(([id, waits]) => [id, decodeWaits(waits)])),
    snapshotsMs: new Map(Object.entries(stored.snapshotsMs)),
    addedMs: new Map(Object.entries(stored.addedMs)),
    begunMs: stored.beginnings === null ? undefined : decodeBeginnings(stored.beginnings),
    silentTenants: stored.silentTenants,
    wentBack: readHeader(record.headers, 'wentBack'),
    writtenAtMs: stored.writtenAtMs ?? record.timestampMs,
  };
}

type Beginnings = NonNullable<RollupProgress['beginnings']>;

function encodeBeginnings(begunMs: ReadonlyMap<string, number>): Beginnings {
  const byTime = new Map<number, string[]>();
  for (const [key, timeMs] of begunMs) entryOf(byTime, timeMs, () => []).push(key);
  return Array.from(byTime, ([timeMs, keys]) => ({ timeMs, keys }));
}

function decodeBeginnings(beginnings: Beginnings): ReadonlyMap<string, number> {
  return new Map(beginnings.flatMap(({ timeMs, keys }) => keys.map((key) => [key, timeMs] as const)));
}

function waitsThatFit(byGroup: Checkpoint['waits']): RollupProgress['waits'] {
  const fitting: Record<string, RollupProgress['waits'][string]> = {};
  let bytes = 0;
  for (const [id, waits] of byGroup) {
    if (waits.length === 0) continue;
    bytes += id.length;
    for (const { lane, cluster } of waits) bytes += lane.length + cluster.length + ENTRY_BYTES;
    if (bytes > MAX_WAITS_BYTES) break;
    fitting[id] = waits;
  }
  return fitting;
}

function tenantsThatFit(tenants: Checkpoint['silentTenants']): Checkpoint['silentTenants'] {
  let bytes = 0;
  return tenants.filter(({ tenant }) => (bytes += tenant.length + ENTRY_BYTES) <= MAX_TENANTS_BYTES);
}
