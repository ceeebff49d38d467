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

import type { ClusterKeys, EncodedRecord } from '../log/keys.ts';
import { splitEntry } from './entry-parts.ts';

/** A claim as stored. Its duration counts from the append time of the record. */
type StoredClaim = Omit<Claim, 'untilMs'> & { readonly forMs: number };

/** What a record of the `nflog` topic changes for its target. */
export type NotificationChange =
  | NotificationRecord
  | { readonly kind: 'forgotten' }
  /** An extra part of an entry, or its tombstone if `part` is absent. */
  | { readonly kind: 'part'; readonly index: number; readonly part: NotificationEntry | undefined };

/** Group keys start with a brace, so an entry's key never matches these patterns. */
const CLAIM = /^claim\/([^/]*)\/(.*)$/su;
const PART = /^part\/(\d+)\/(.*)$/su;

/** Encodes one cluster's records in the `nflog` topic. */
export class NotificationCodec {
  readonly #keys: ClusterKeys;

  constructor(keys: ClusterKeys) {
    this.#keys = keys;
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
      key: this.#keys.encode(claimKey(notificationKey(target), claim.owner)),
      ...notificationClaimRecord.encode({ ...target, ...claim }),
    };
  }

  release(key: string, owner: string): EncodedRecord {
    return this.#keys.tombstone(claimKey(key, owner));
  }

  /** Returns the tombstone for an expired part. */
  partTombstone(key: string, index: number): EncodedRecord {
    return this.#keys.tombstone(partKey(key, index));
  }
}

function partKey(key: string, index: number): string {
  return `part/${index}/${key}`;
}

function claimKey(key: string, owner: string): string {
  return `claim/${encodeURIComponent(owner)}/${key}`;
}

/** Returns the key of a record's target, and its change. @throws {Error} if the record cannot be read */
export function decodeNotification(name: string, record: LogRecord): readonly [key: string, NotificationChange] {
  const [, owner, claimed = ''] = CLAIM.exec(name) ?? [];
  if (owner !== undefined) return [claimed, decodeClaim(record, decodeURIComponent(owner))];
  const written = record.value === null ? undefined : decodeEntry(record);
  const [, index, key = ''] = PART.exec(name) ?? [];
  if (index !== undefined) return [key, { kind: 'part', index: Number(index), part: written?.entry }];
  return [name, written ?? { kind: 'forgotten' }];
}

function decodeClaim(record: LogRecord, owner: string): NotificationRecord {
  if (record.value === null) return { kind: 'release', owner };
  const decoded = notificationClaimRecord.decode(record);
  if (!decoded.ok) throw new Error(decoded.problem);
  const { id, forMs } = decoded.value;
  const { timestampMs: sinceMs } = record;
  return { kind: 'claim', claim: { owner, id, sinceMs, untilMs: sinceMs + forMs } };
}

function decodeEntry(record: LogRecord): Extract<NotificationRecord, { kind: 'entry' }> {
  const decoded = notificationEntryRecord.decode(record);
  if (!decoded.ok) throw new Error(decoded.problem);
  const { claimId, firing, resolved, receiverData, timestampMs, expiresAtMs, ...target } = decoded.value;
  const entry: NotificationEntry = {
    target,
    timestampMs,
    firing: new Set(firing),
    resolved: new Set(resolved),
    receiverData: decodeData(receiverData),
    expiresAtMs,
  };
  return { kind: 'entry', entry, claimId: claimId ?? undefined };
}

function decodeData(data: EncodedEntry['receiverData']): ReceiverData {
  return new Map(Object.entries(data).map(([name, value]) => [name, JSON.parse(value) as string | number]));
}
