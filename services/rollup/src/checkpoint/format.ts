import type { LogRecord, OutgoingRecord, RecordHeaders } from '@tandem/log';
import { type Header, headersOf, readHeader, rollupProgressRecord } from '@tandem/records';
import { levelAt, slowestOf } from '@tandem/rules/lanes';

import { positionsHeaderOf, positionsOf } from '../records/positions.ts';
import { waitsHeaderOf, waitsIn } from '../records/waits.ts';
import type { Checkpoint, StoredCheckpoint } from './checkpoint.ts';
import { CHECKPOINT_HEADERS } from './headers.ts';

export const NO_CHECKPOINT: StoredCheckpoint = {
  positions: new Map(),
  waits: new Map(),
  snapshotsMs: new Map(),
  addedMs: new Map(),
  begunMs: undefined,
  silentTenants: [],
  periods: [],
  wentBack: undefined,
  writtenAtMs: undefined,
};

/** The other fields have headers that partials have too, or that forward reads. */
type OwnField = Exclude<keyof Checkpoint, 'positions' | 'waits' | 'periods'>;

const OWN_HEADERS: { readonly [Field in OwnField]: Header<NonNullable<Checkpoint[Field]>> } = CHECKPOINT_HEADERS;
const OWN_ENTRIES = Object.entries(OWN_HEADERS) as readonly (readonly [OwnField, Header<unknown>])[];

export function encodeCheckpoint(checkpoint: Checkpoint): Required<Pick<OutgoingRecord, 'value' | 'headers'>> {
  const { positions, waits, periods } = checkpoint;
  // A release without lanes reads only the value, so that has the slowest lane of each group.
  const groups = Object.fromEntries(Array.from(positions, ([id, position]) => [id, slowestOf(position)]));
  const { value, headers } = rollupProgressRecord.encode({ groups });
  return {
    value,
    headers: {
      ...headers,
      ...positionsHeaderOf({ groups: positions }),
      ...ownHeadersOf(checkpoint),
      ...waitsHeaderOf(waits),
      ...headersOf({ aggregated: periods }),
    },
  };
}

/** Any other record, or none, gives {@link NO_CHECKPOINT}. */
export function decodeCheckpoint(
  record: Pick<LogRecord, 'value' | 'headers' | 'timestampMs'> | undefined,
): StoredCheckpoint {
  const decoded = record && rollupProgressRecord.decode(record);
  if (record === undefined || decoded?.ok !== true) return NO_CHECKPOINT;
  const { headers } = record;
  const withLanes = positionsOf(headers).groups;
  const slowest = Object.entries(decoded.value.groups);
  return {
    ...NO_CHECKPOINT,
    ...ownFieldsIn(headers),
    positions: new Map(slowest.map(([id, timeMs]) => [id, withLanes.get(id) ?? levelAt(timeMs)])),
    waits: waitsIn(headers),
    periods: readHeader(headers, 'aggregated') ?? [],
    writtenAtMs: record.timestampMs,
  };
}

function ownHeadersOf(checkpoint: Checkpoint): RecordHeaders {
  const headers: Record<string, string> = {};
  for (const [field, { name, type }] of OWN_ENTRIES) {
    const value = checkpoint[field];
    const text = value === undefined ? '' : type.format(value);
    if (text !== '') headers[name] = text;
  }
  return headers;
}

function ownFieldsIn(headers: RecordHeaders): Partial<Checkpoint> {
  const fields: Partial<Record<OwnField, unknown>> = {};
  for (const [field, { name, type }] of OWN_ENTRIES) {
    const text = headers[name];
    const value = text === undefined ? undefined : type.parse(text);
    if (value !== undefined) fields[field] = value;
  }
  return fields as Partial<Checkpoint>;
}
