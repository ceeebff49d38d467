import { createMatcher, type Matcher, type MatchType } from '@tandem/prometheus/series';

import type { NotificationEntry } from '../notifications/notification-log.ts';
import type { Silence } from '../silences/silence.ts';
import { Message, SnapshotError } from './message.ts';

/** Operators, indexed by `silencepb.Matcher.Type`. */
export const TYPES: readonly MatchType[] = ['=', '=~', '!=', '!~'];

/** Reads the `silences` file (`silencepb.MeshSilence` records) of Alertmanager 0.15 to 0.35. */
export function readSilencesSnapshot(bytes: Uint8Array): SnapshotOutcome<Silence> {
  return readSnapshot(bytes, readMeshSilence);
}

function readMeshSilence(mesh: Message): Silence {
  const silence = mesh.message(1);
  if (silence === undefined) throw new SnapshotError('it has no silence');
  const id = silence.text(1);
  if (id === '') throw new SnapshotError('its silence has no id');
  // Before 0.12, a silence had a list of comments, each with its author.
  const legacyComment = silence.messages(7)[0];
  return {
    id,
    matcherSets: readMatcherSets(silence),
    startsAtMs: readTimestamp(silence.message(3)),
    endsAtMs: readTimestamp(silence.message(4)),
    updatedAtMs: readTimestamp(silence.message(5)),
    createdBy: legacyComment?.text(1) ?? silence.text(8),
    comment: legacyComment?.text(2) ?? silence.text(9),
    annotations: mapOf(silence.messages(10), (entry) => entry.text(2)),
  };
}

/** Since 0.33 a silence has several matcher sets, and the old field repeats the first. */
function readMatcherSets(silence: Message): Silence['matcherSets'] {
  const sets = silence.messages(11).map((set) => set.messages(1).map(readMatcher));
  const only = silence.messages(2).map(readMatcher);
  const all = sets.length > 0 ? sets : [only];
  if (all.some((matchers) => matchers.length === 0)) throw new SnapshotError('its silence has no matchers');
  return all;
}

function readMatcher(message: Message): Matcher {
  const type = TYPES[Number(message.uint(1))];
  if (type === undefined) throw new SnapshotError('its silence has a matcher of an unknown type');
  const matcher = createMatcher(type, message.text(2), message.text(3));
  if (!matcher.ok) throw new SnapshotError(`its silence has an invalid matcher: ${matcher.error}`);
  return matcher.value;
}

/** Reads the `nflog` file (`nflogpb.MeshEntry` records) of Alertmanager 0.15 to 0.35. */
export function readNflogSnapshot(bytes: Uint8Array): SnapshotOutcome<NotificationEntry> {
  return readSnapshot(bytes, readMeshEntry);
}

function readMeshEntry(mesh: Message): NotificationEntry {
  const entry = mesh.message(1);
  const receiver = entry?.message(2);
  if (entry === undefined || receiver === undefined) throw new SnapshotError('its entry or receiver is missing');
  return {
    target: {
      groupKey: entry.text(1),
      receiver: receiver.text(1),
      integration: receiver.text(2),
      index: Number(BigInt.asUintN(32, receiver.uint(3))),
    },
    timestampMs: readTimestamp(entry.message(5)),
    firing: hashes(entry.uints(6)),
    resolved: hashes(entry.uints(7)),
    receiverData: mapOf(entry.messages(8), (data) => readReceiverValue(data.message(2))),
    expiresAtMs: readTimestamp(mesh.message(2)),
  };
}

/** Formats hashes like `alertHash`. */
function hashes(values: readonly bigint[]): ReadonlySet<string> {
  return new Set(values.map((value) => value.toString(16).padStart(16, '0')));
}

function readReceiverValue(value: Message | undefined): string | number {
  return value?.optionalText(1) ?? Number(value?.int(2) ?? value?.double(3) ?? 0);
}

/** The records of a snapshot file, or the position and cause of the first error. */
export type SnapshotOutcome<T> =
  | { readonly ok: true; readonly records: readonly T[] }
  | { readonly ok: false; readonly problem: string };

/** Reads length-delimited messages. One bad record fails the whole file, since later boundaries cannot be trusted. */
function readSnapshot<T>(bytes: Uint8Array, read: (message: Message) => T): SnapshotOutcome<T> {
  const records: T[] = [];
  let at = 0;
  try {
    while (at < bytes.length) {
      const { from, to } = boundsAt(bytes, at);
      records.push(read(new Message(bytes.subarray(from, to))));
      at = to;
    }
    return { ok: true, records };
  } catch (error) {
    if (!(error instanceof SnapshotError)) throw error;
    return { ok: false, problem: `record ${records.length + 1}, at byte ${at}: ${error.message}` };
  }
}

/** Returns the records of a snapshot with their length prefixes, or none if their boundaries cannot be trusted. */
export function splitSnapshot(bytes: Uint8Array): readonly Uint8Array[] {
  const records: Uint8Array[] = [];
  try {
    for (let at = 0; at < bytes.length;) {
      const { to } = boundsAt(bytes, at);
      records.push(bytes.subarray(at, to));
      at = to;
    }
    return records;
  } catch (error) {
    if (error instanceof SnapshotError) return [];
    throw error;
  }
}

/** The longest valid length prefix. */
const MAX_LENGTH_BYTES = 5;

function boundsAt(bytes: Uint8Array, at: number): { readonly from: number; readonly to: number } {
  let length = 0;
  for (let index = 0; index < MAX_LENGTH_BYTES; index++) {
    const byte = bytes[at + index];
    if (byte === undefined) break;
    length += (byte & 0x7f) * 128 ** index;
    if (byte >= 0x80) continue;
    const from = at + index + 1;
    if (from + length > bytes.length) throw new SnapshotError('it is truncated');
    return { from, to: from + length };
  }
  throw new SnapshotError('its length prefix is invalid');
}

/** The range of a JavaScript date on either side of 1970. */
const MAX_TIME_MS = 8.64e15;
const NANOSECONDS_PER_MS = 1e6;

/**
 * Converts a `Timestamp` to Unix ms, or 0 if it is missing.
 *
 * @throws {SnapshotError} if it is out of range
 */
function readTimestamp(message: Message | undefined): number {
  if (message === undefined) return 0;
  const seconds = Number(message.int(1) ?? 0n);
  const nanoseconds = Number(message.int(2) ?? 0n);
  const ms = seconds * 1000 + Math.floor(nanoseconds / NANOSECONDS_PER_MS);
  if (Math.abs(ms) > MAX_TIME_MS || Math.abs(nanoseconds) >= 1e9) throw new SnapshotError('it has a time out of range');
  return ms;
}

/**
 * Reads a protobuf map. Later entries win.
 *
 * @throws {SnapshotError} if a key is not UTF-8
 */
export function mapOf<T>(entries: readonly Message[], read: (entry: Message) => T): ReadonlyMap<string, T> {
  return new Map(entries.map((entry) => [entry.text(1), read(entry)]));
}
