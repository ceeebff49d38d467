import type { LogRecord, RecordHeaders } from '@tandem/log';
import { bodyProtocolOf, decodeDedupedHeaders, HEADER, isBody, isValidTenant } from '@tandem/records';
import { compress, type Failure, groupByLabel, inflate, merge, throwIfNoMemory } from '@tandem/remote-write';

import type { Routing } from '../config/tenant-from.ts';
import { isSent, type Tenancy } from '../config/tenants.ts';

/**
 * Returns those parts of a record that a lane takes. `takes` is asked once for each tenant, and sees the part's tenant
 * in the headers of the whole record.
 */
export type PartsOf = (record: LogRecord, takes: (part: LogRecord) => boolean) => LogRecord[];

/** Stands for the tenant of the series whose label names none. The first such value follows it. */
export const INVALID = 'invalid ';
/** Stands for the tenant of a record that cannot be divided. The reason follows it. */
export const UNREADABLE = 'unreadable ';
const MAX_QUOTED = 160;

/** Returns the tenant at the target that a record or a part belongs to. */
export function tenantOf(headers: RecordHeaders): string | undefined {
  return headers[HEADER.targetTenant] ?? headers[HEADER.tenant];
}

/**
 * Returns a function that splits a record by the tenant label of its series, into one part per tenant. A part is like
 * a record, but all parts share one offset. The result depends only on the record and the settings, so all lanes and
 * all owners of a partition agree on it.
 *
 * The function throws `NoMemoryError`, so that the record is reread instead of rejected.
 */
export function partsBy(tenancy: Tenancy, maxDecodedBytes: number): PartsOf | undefined {
  const { routing } = tenancy;
  if (routing === undefined) return undefined;
  return (record, takes) => {
    const { headers, value } = record;
    if (!isBody(headers)) return [];
    // A reject that has been relabeled may have lost the label, so it goes where it went before.
    if (HEADER.relabeled in headers) return [record].filter(takes);
    const partFor = (tenant: string): LogRecord => ({
      ...record,
      headers: { ...headers, [HEADER.targetTenant]: tenant },
    });
    const decoded = decodeDedupedHeaders(headers);
    if (!decoded.ok || value === null) return [partFor(UNREADABLE)].filter(takes);
    const { protocol, tenant: writer } = decoded.headers;
    if (!isSent(tenancy, writer)) return [record].filter(takes);
    const [digest, refused] = headers[HEADER.refusedPart]?.split(' ') ?? [];
    const taken: LogRecord[] = [];
    const indexes = new Map<string, number>();
    const indexOf = (text: string): number => {
      const tenant = tenantNamedBy(text, routing) ?? writer;
      let index = indexes.get(tenant);
      if (index !== undefined) return index;
      const part = partFor(tenant === INVALID ? INVALID + quoted(text) : tenant);
      index = (digest !== routing.digest || tenant === refused) && takes(part) ? taken.push(part) - 1 : -1;
      indexes.set(tenant, index);
      return index;
    };
    const inflated = inflate(value, maxDecodedBytes, (data) =>
      groupByLabel(protocol === '1.0' ? 'v1' : 'v2', data, routing.label, indexOf),
    );
    const divided = inflated.ok ? inflated.value : inflated;
    // Damage can show only in the part that this lane builds, so it must not leave the record to another lane.
    if (!divided.ok) return [partFor(UNREADABLE + messageOf(divided))].filter((all) => taken.length > 0 || takes(all));
    return divided.parts.flatMap(({ index, data, samples }) => {
      const part = taken[index];
      if (part === undefined) return [];
      return indexes.size === 1 ? part : withBody(part, compress(data), samples);
    });
  };
}

/** Joins parts of one record. Returns `undefined` if one is damaged. */
export function joinParts(parts: readonly LogRecord[]): LogRecord | undefined {
  const [first] = parts;
  if (first === undefined || parts.length === 1) return first;
  const blocks = parts.flatMap(({ value }) => value ?? []);
  const merged = merge(bodyProtocolOf(first.headers) === '1.0' ? 'v1' : 'v2', blocks);
  const samples = parts.reduce((sum, { headers }) => sum + Number(headers[HEADER.samples]), 0);
  return merged.ok ? withBody(first, merged.block, samples) : undefined;
}

/**
 * Returns the headers with which a part is kept in `rejects`. One that still has its labels is routed anew when it is
 * retried. `rejects` may only refer to the whole record, so it notes which part the target has refused.
 */
export function headersToKeep(headers: RecordHeaders, routing: Routing | undefined, isRefused: boolean): RecordHeaders {
  if (routing === undefined || HEADER.relabeled in headers) return headers;
  const { [HEADER.targetTenant]: tenant, ...others } = headers;
  return isRefused ? { ...others, [HEADER.refusedPart]: `${routing.digest} ${tenant}` } : others;
}

/** Returns `undefined` if the series stays with the tenant that wrote it. */
function tenantNamedBy(value: string, { map, defaultTenant, isOnlyMapped }: Routing): string | undefined {
  const mapped = map.get(value);
  if (mapped !== undefined) return mapped;
  if (value === '' || isOnlyMapped) return defaultTenant;
  return isValidTenant(value) ? value : INVALID;
}

/** The result is ASCII, which shows invisible characters and is safe in a commit. */
function quoted(value: string): string {
  const escape = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return JSON.stringify(value.slice(0, MAX_QUOTED)).replaceAll(/[^ -~]/g, escape);
}

/** A part keeps the time span of its record, by which the pace and the aggregates go. */
function withBody(part: LogRecord, value: Uint8Array, samples: number): LogRecord {
  const changed = { [HEADER.protocol]: bodyProtocolOf(part.headers), [HEADER.samples]: String(samples) };
  return { ...part, value, headers: { ...part.headers, ...changed } };
}

function messageOf({ problem }: Failure): string {
  throwIfNoMemory(problem);
  return problem.message;
}
