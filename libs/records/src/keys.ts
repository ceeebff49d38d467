// These words have one meaning in every package:
//
// - `cluster` is a cluster's name, which is the value of the cluster label. It is unique only within its tenant.
// - `clusterId` is `tenant/cluster`.
// - `streamId` identifies what has its own order in the log: a `clusterId`, or `tenant/cluster/shard` for a shard of a
//   spread cluster. Its bytes are the key of the stream's records, the `streamKey`.
//
// Two stored fields named `cluster` hold a `clusterId`: that of a lease, and that of an override in dedup's settings.

import { partitionOf } from '@tandem/log';

const encoder = new TextEncoder();

/** These characters could make keys collide or hard to read: `/`, `%`, control characters and lone surrogates. */
const NEEDS_ESCAPE = /[%/\u0000-\u001f\u007f]|\p{Surrogate}/gu;

/** Keys are built for every request, and almost all names match this fast path. */
const PLAIN = /^[\w.:-]*$/;

function escapeSegment(segment: string): string {
  if (PLAIN.test(segment)) return segment;
  return segment.replace(NEEDS_ESCAPE, (char) => {
    const code = char.charCodeAt(0);
    return code > 0xff
      ? `%u${code.toString(16).toUpperCase()}`
      : `%${code.toString(16).toUpperCase().padStart(2, '0')}`;
  });
}

/**
 * Returns `tenant/cluster`, which identifies a cluster in leases, elections and status. Both parts are escaped, so IDs
 * never collide.
 */
export function clusterIdOf(tenant: string, cluster: string): string {
  return `${escapeSegment(tenant)}/${escapeSegment(cluster)}`;
}

/** Key of a cluster's records in `samples`, `deduped`, `elections` and `clusters`: `tenant/cluster`. */
export function clusterKey(tenant: string, cluster: string): Uint8Array {
  return encoder.encode(clusterIdOf(tenant, cluster));
}

/**
 * Returns `tenant//partition`, the key of series that belong to no cluster and are partitioned by fingerprint. The
 * empty middle segment keeps it distinct from every cluster key.
 */
export function unpairedKey(tenant: string, partition: number): Uint8Array {
  return encoder.encode(`${escapeSegment(tenant)}//${partition}`);
}

/**
 * Returns `tenant//single/cluster` or `tenant//single/cluster/shard`, the key of series that have a cluster and no
 * replica. They are in the partition that they would have with a replica.
 */
export function singleKey(tenant: string, cluster: string, shard?: number): Uint8Array {
  const suffix = shard === undefined ? '' : `/${shard}`;
  return encoder.encode(`${escapeSegment(tenant)}//single/${escapeSegment(cluster)}${suffix}`);
}

const UNPAIRED = /^[^/]+\/\/(\d+)$/u;
const SINGLE = /^([^/]+)\/\/single\/([^/]+)(\/\d+)?$/u;
const decoder = new TextDecoder();

/** Recognises the keys of series that take part in no election: an {@link unpairedKey} or a {@link singleKey}. */
export function isUnpairedKey(key: Uint8Array): boolean {
  const text = decoder.decode(key);
  return UNPAIRED.test(text) || SINGLE.test(text);
}

/** Returns the cluster in a {@link singleKey}, or `undefined` for any other key. */
export function singleClusterOf(key: Uint8Array | null): string | undefined {
  const cluster = SINGLE.exec(decoder.decode(key ?? undefined))?.[2];
  return cluster === undefined ? undefined : unescapeSegment(cluster);
}

/** Returns the partition of a body in `samples` and `deduped`. */
export function partitionOfBody(key: Uint8Array, partitions: number): number {
  const text = decoder.decode(key);
  const named = UNPAIRED.exec(text)?.[1];
  return named === undefined ? partitionOf(encoder.encode(text.replace(SINGLE, '$1/$2$3')), partitions) : Number(named);
}

/**
 * Returns `tenant//sender/cluster/replica`, which identifies a sender that lacks one of the two HA labels. The segment
 * of the missing label is empty.
 */
export function senderId(tenant: string, cluster: string | null, replica: string | null): string {
  return `${escapeSegment(tenant)}//sender/${escapeSegment(cluster ?? '')}/${escapeSegment(replica ?? '')}`;
}

/** Key in `clusters` of a sender that lacks an HA label. */
export function senderKey(tenant: string, cluster: string | null, replica: string | null): Uint8Array {
  return encoder.encode(senderId(tenant, cluster, replica));
}

/** Key in `clusters` of a single agent's clock: `tenant//agent/cluster`. It is in the partition of the cluster's key. */
export function agentKey(tenant: string, cluster: string): Uint8Array {
  return encoder.encode(`${escapeSegment(tenant)}//agent/${escapeSegment(cluster)}`);
}

const RESERVATION = '//place/';

/** Key in `clusters` with which a new cluster reserves one of its tenant's cluster slots. */
export function reservationKey(clusterId: string): Uint8Array {
  return encoder.encode(RESERVATION + clusterId);
}

/** Extracts the cluster id from a reservation key. Returns `undefined` for other keys. */
export function reservedClusterId(key: string): string | undefined {
  return key.startsWith(RESERVATION) ? key.slice(RESERVATION.length) : undefined;
}

/** Key in `samples` of metadata-only requests and of notes about senders that lack an HA label. */
export function tenantKey(tenant: string): Uint8Array {
  return encoder.encode(escapeSegment(tenant));
}

/** The topic whose records the settings apply to. */
export type SettingsScope = 'samples' | 'heartbeats';

/**
 * Key of a partition's settings, in the scope's topic and in `commands` and `clusters`. It cannot collide with a
 * tenant's key, because tenant names are never empty.
 */
export function settingsKey(scope: SettingsScope = 'samples'): Uint8Array {
  return encoder.encode(scope === 'samples' ? '//settings' : '//settings/heartbeats');
}

/** Returns the scope of a {@link settingsKey}. */
export function settingsScope(key: Uint8Array | null): SettingsScope {
  return isSame(key, settingsKey('heartbeats')) ? 'heartbeats' : 'samples';
}

/** Key in `clusters` of the record that stands in for all clusters a partition has forgotten. */
export function forgottenKey(scope: SettingsScope): Uint8Array {
  return encoder.encode(scope === 'samples' ? '//forgotten' : '//forgotten/heartbeats');
}

/** Returns the scope of a {@link forgottenKey}. */
export function forgottenScope(key: Uint8Array | null): SettingsScope {
  return isSame(key, forgottenKey('heartbeats')) ? 'heartbeats' : 'samples';
}

function isSame(key: Uint8Array | null, other: Uint8Array): boolean {
  return key?.length === other.length && key.every((byte, at) => byte === other[at]);
}

/**
 * Returns `cluster/id`, the key of an alerts cluster's record. Only the cluster is escaped, so it ends at the first
 * `/`.
 */
export function alertsKey(alertsCluster: string, id: string): Uint8Array {
  return encoder.encode(`${escapeSegment(alertsCluster)}/${id}`);
}

/** Returns the cluster in an {@link alertsKey}. */
export function alertsClusterOf(key: string): string {
  return unescapeSegment(key.split('/')[0] ?? '');
}

/** Returns the name that a part of a key stands for. */
export function unescapeSegment(escaped: string): string {
  return escaped.replace(/%(?:u([\dA-F]{4})|([\dA-F]{2}))/giu, (_, wide?: string, narrow?: string) =>
    String.fromCharCode(Number.parseInt(wide ?? narrow ?? '', 16)),
  );
}

/** Tenant names follow the rules of Cortex and Mimir, so that their senders work unchanged. */
const TENANT = /^[A-Za-z0-9!\-_.*'()]{1,150}$/;

/** The same rule, for error messages. */
export const TENANT_RULE = "letters, digits and !-_.*'() only, 150 at most";

export function isValidTenant(name: string): boolean {
  return TENANT.test(name) && name !== '.' && name !== '..';
}
