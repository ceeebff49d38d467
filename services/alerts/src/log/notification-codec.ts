import {
  notificationKey,
  type Claim,
  type NotificationEntry,
  type NotificationRecord,
  type NotificationTarget,
  type ReceiverData,
} from '@tandem/alertmanager';
import { describeError } from '@tandem/runtime/errors';
import {
  alertsKey,
  notificationClaimRecord,
  notificationEntryRecord,
  type NotificationEntry as EncodedEntry,
} from '@tandem/records';
import { type LogRecord } from '@tandem/log';

import { partsOf } from './entry-parts.ts';
import { type Written } from './written.ts';

/** A claim as stored. Its duration counts from the append time of the record. */
export type WrittenClaim = Omit<Claim, 'untilMs'> & { readonly forMs: number };

/** A decoded `nflog` record with the key of its target. */
export type DecodedNotification =
  | { readonly ok: true; readonly key: string; readonly record: NotificationRecord }
  | { readonly ok: true; readonly key: string; readonly record: 'forgotten' }
  /** An extra part of an entry, or its tombstone if `part` is absent. */
  | {
      readonly ok: true;
      readonly key: string;
      readonly record: { readonly kind: 'part'; readonly place: number; readonly part?: NotificationEntry };
    }
  | { readonly ok: false; readonly problem: string };

/** Group keys start with a brace, so an entry's key never matches these patterns. */
const CLAIM = /^claim\/([^/]*)\/(.*)$/su;
const PART = /^part\/(\d+)\/(.*)$/su;

/** Encodes and decodes one cluster's records in the `nflog` topic. */
export class NotificationCodec {
  readonly #cluster: string;
  readonly #prefix: string;
  readonly #decoder = new TextDecoder();

  constructor(cluster: string) {
    this.#cluster = cluster;
    this.#prefix = this.#decoder.decode(alertsKey(cluster, ''));
  }

  /** Returns the records of an entry in append order. The main record is last, so its reader has seen all parts. */
  entry(entry: NotificationEntry, claimId: string | undefined): readonly Written[] {
    const key = notificationKey(entry.target);
    return partsOf(entry)
      .map((part, place) => this.#entry(place === 0 ? key : partKey(key, place), part, claimId))
      .toReversed();
  }

  #entry(key: string, entry: NotificationEntry, claimId: string | undefined): Written {
    const { target, firing, resolved, receiverData, ...times } = entry;
    const encoded = notificationEntryRecord.encode({
      ...target,
      ...times,
      firing: [...firing],
      resolved: [...resolved],
      receiverData: Object.fromEntries([...receiverData].map(([name, value]) => [name, JSON.stringify(value)])),
      claimId: claimId ?? null,
    });
    return { key: alertsKey(this.#cluster, key), ...encoded };
  }

  claim(target: NotificationTarget, claim: WrittenClaim): Written {
    return {
      key: this.#claimKey(claim.owner, notificationKey(target)),
      ...notificationClaimRecord.encode({ ...target, ...claim }),
    };
  }

  release(target: NotificationTarget, owner: string): Written {
    return this.releaseOf(notificationKey(target), owner);
  }

  releaseOf(key: string, owner: string): Written {
    return { key: this.#claimKey(owner, key), value: null };
  }

  /** Returns the tombstone for an expired entry. */
  forgotten(key: string): Written {
    return { key: alertsKey(this.#cluster, key), value: null };
  }

  /** Returns the tombstone for an expired part. */
  partForgotten(key: string, place: number): Written {
    return this.forgotten(partKey(key, place));
  }

  /** Returns `undefined` for a record of another cluster. */
  decode(record: LogRecord): DecodedNotification | undefined {
    const text = record.key === null ? '' : this.#decoder.decode(record.key);
    if (!text.startsWith(this.#prefix)) return undefined;
    try {
      return decodeKeyed(record, text.slice(this.#prefix.length));
    } catch (error) {
      // A badly encoded owner or invalid JSON must not stop the reader.
      return { ok: false, problem: describeError(error) };
    }
  }

  #claimKey(owner: string, key: string): Uint8Array {
    return alertsKey(this.#cluster, `claim/${encodeURIComponent(owner)}/${key}`);
  }
}

function partKey(key: string, place: number): string {
  return `part/${place}/${key}`;
}

function decodeKeyed(record: LogRecord, key: string): DecodedNotification {
  const [, owner, claimed] = CLAIM.exec(key) ?? [];
  if (owner !== undefined && claimed !== undefined) return decodeClaim(record, claimed, decodeURIComponent(owner));
  const [, place, target] = PART.exec(key) ?? [];
  if (place !== undefined && target !== undefined) return decodePart(record, target, Number(place));
  if (record.value === null) return { ok: true, key, record: 'forgotten' };
  return decodeEntry(record, key);
}

function decodePart(record: LogRecord, key: string, place: number): DecodedNotification {
  if (record.value === null) return { ok: true, key, record: { kind: 'part', place } };
  const decoded = decodeEntry(record, key);
  return decoded.ok ? { ok: true, key, record: { kind: 'part', place, part: decoded.record.entry } } : decoded;
}

function decodeClaim(record: LogRecord, key: string, owner: string): DecodedNotification {
  if (record.value === null) return { ok: true, key, record: { kind: 'release', owner } };
  const decoded = notificationClaimRecord.decode(record);
  if (!decoded.ok) return decoded;
  const { id, forMs } = decoded.value;
  return { ok: true, key, record: { kind: 'claim', claim: { owner, id, untilMs: record.timestampMs + forMs } } };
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
