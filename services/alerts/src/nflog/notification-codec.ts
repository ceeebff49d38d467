import {
  type Claim,
  type NotificationEntry,
  notificationKey,
  type NotificationRecord,
  type NotificationTarget,
  type ReceiverData,
} from '@tandem/alertmanager';
import type { LogRecord } from '@tandem/log';
import {
  notificationClaimRecord,
  type NotificationEntry as EncodedEntry,
  notificationEntryRecord,
} from '@tandem/records';
import { describeError } from '@tandem/runtime/errors';

import { ClusterKeys, type EncodedRecord } from '../log/keys.ts';
import { splitEntry } from './entry-parts.ts';

/** A claim as stored. Its duration counts from the append time of the record. */
type StoredClaim = Omit<Claim, 'untilMs'> & { readonly forMs: number };

/** A decoded `nflog` record with the key of its target. */
export type DecodedNotification =
  | { readonly ok: true; readonly key: string; readonly record: NotificationRecord }
  | { readonly ok: true; readonly key: string; readonly record: 'forgotten' }
  /** An extra part of an entry, or its tombstone if `part` is absent. */
  | {
      readonly ok: true;
      readonly key: string;
      readonly record: { readonly kind: 'part'; readonly index: number; readonly part?: NotificationEntry };
    }
  | { readonly ok: false; readonly problem: string };

/** Group keys start with a brace, so an entry's key never matches these patterns. */
const CLAIM = /^claim\/([^/]*)\/(.*)$/su;
const PART = /^part\/(\d+)\/(.*)$/su;

/** Encodes and decodes one cluster's records in the `nflog` topic. */
export class NotificationCodec {
  readonly #keys: ClusterKeys;

  constructor(cluster: string) {
    this.#keys = new ClusterKeys(cluster);
  }

  /** Returns the records of an entry in append order. The main record is last, so its reader has seen all parts. */
  entry(entry: NotificationEntry, claimId: string | undefined): readonly EncodedRecord[] {
    const key = notificationKey(entry.target);
    return splitEntry(entry)
      .map((part, index) => this.#entry(index === 0 ? key : partKey(key, index), part, claimId))
      .toReversed();
  }

  #entry(key: string, entry: NotificationEntry, claimId: string | undefined): EncodedRecord {
    const { target, firing, resolved, receiverData, ...times } = entry;
    const encoded = notificationEntryRecord.encode({
      ...target,
      ...times,
      firing: [...firing],
      resolved: [...resolved],
      receiverData: Object.fromEntries([...receiverData].map(([name, value]) => [name, JSON.stringify(value)])),
      claimId: claimId ?? null,
    });
    return { key: this.#keys.encode(key), ...encoded };
  }

  claim(target: NotificationTarget, claim: StoredClaim): EncodedRecord {
    return {
      key: this.#claimKey(claim.owner, notificationKey(target)),
      ...notificationClaimRecord.encode({ ...target, ...claim }),
    };
  }

  release(target: NotificationTarget, owner: string): EncodedRecord {
    return this.releaseOf(notificationKey(target), owner);
  }

  releaseOf(key: string, owner: string): EncodedRecord {
    return { key: this.#claimKey(owner, key), value: null };
  }

  /** Returns the tombstone for an expired entry. */
  tombstone(key: string): EncodedRecord {
    return { key: this.#keys.encode(key), value: null };
  }

  /** Returns the tombstone for an expired part. */
  partTombstone(key: string, index: number): EncodedRecord {
    return this.tombstone(partKey(key, index));
  }

  /** Returns `undefined` for a record of another cluster. */
  decode(record: LogRecord): DecodedNotification | undefined {
    const key = this.#keys.decode(record.key);
    if (key === undefined) return undefined;
    try {
      return decodeKeyed(record, key);
    } catch (error) {
      // A badly encoded owner or invalid JSON must not stop the reader.
      return { ok: false, problem: describeError(error) };
    }
  }

  #claimKey(owner: string, key: string): Uint8Array {
    return this.#keys.encode(`claim/${encodeURIComponent(owner)}/${key}`);
  }
}

function partKey(key: string, index: number): string {
  return `part/${index}/${key}`;
}

function decodeKeyed(record: LogRecord, key: string): DecodedNotification {
  const [, owner, claimed] = CLAIM.exec(key) ?? [];
  if (owner !== undefined && claimed !== undefined) return decodeClaim(record, claimed, decodeURIComponent(owner));
  const [, index, target] = PART.exec(key) ?? [];
  if (index !== undefined && target !== undefined) return decodePart(record, target, Number(index));
  if (record.value === null) return { ok: true, key, record: 'forgotten' };
  return decodeEntry(record, key);
}

function decodePart(record: LogRecord, key: string, index: number): DecodedNotification {
  if (record.value === null) return { ok: true, key, record: { kind: 'part', index } };
  const decoded = decodeEntry(record, key);
  return decoded.ok ? { ok: true, key, record: { kind: 'part', index, part: decoded.record.entry } } : decoded;
}

function decodeClaim(record: LogRecord, key: string, owner: string): DecodedNotification {
  if (record.value === null) return { ok: true, key, record: { kind: 'release', owner } };
  const decoded = notificationClaimRecord.decode(record);
  if (!decoded.ok) return decoded;
  const { id, forMs } = decoded.value;
  const { timestampMs: sinceMs } = record;
  return { ok: true, key, record: { kind: 'claim', claim: { owner, id, sinceMs, untilMs: sinceMs + forMs } } };
}

type DecodedEntry =
  | { readonly ok: true; readonly key: string; readonly record: Extract<NotificationRecord, { kind: 'entry' }> }
  | Extract<DecodedNotification, { ok: false }>;

function decodeEntry(record: LogRecord, key: string): DecodedEntry {
  const decoded = notificationEntryRecord.decode(record);
  if (!decoded.ok) return decoded;
  const { claimId, firing, resolved, receiverData, timestampMs, expiresAtMs, ...target } = decoded.value;
  const entry: NotificationEntry = {
    target,
    timestampMs,
    firing: new Set(firing),
    resolved: new Set(resolved),
    receiverData: decodeData(receiverData),
    expiresAtMs,
  };
  return { ok: true, key, record: { kind: 'entry', entry, claimId: claimId ?? undefined } };
}

function decodeData(data: EncodedEntry['receiverData']): ReceiverData {
  return new Map(Object.entries(data).map(([name, value]) => [name, JSON.parse(value) as string | number]));
}
