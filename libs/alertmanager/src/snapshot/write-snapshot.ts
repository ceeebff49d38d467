// A snapshot file of Alertmanager is a series of these records. The numbers are the fields of `silencepb` and `nflogpb`.
import { Buffer } from 'node:buffer';

import type { Matcher } from '@tandem/prometheus/series';
import protobuf from 'protobufjs/minimal.js';

import type { NotificationEntry } from '../notifications/notification-log.ts';
import { type Silence, silenceRetainedUntilMs } from '../silences/silence.ts';
import { BYTES, FIXED64, VARINT } from './message.ts';
import { TYPES } from './read-snapshot.ts';

type FieldWriter = (writer: protobuf.Writer) => unknown;

/** Encodes a record of the file `silences`. Versions before 0.33 read only the first set of matchers. */
export function silenceSnapshotRecord(silence: Silence, retentionMs: number): Uint8Array {
  const fields = [
    text(1, silence.id),
    ...matchers(2, silence.matcherSets[0] ?? []),
    time(3, silence.startsAtMs),
    time(4, silence.endsAtMs),
    time(5, silence.updatedAtMs),
    text(8, silence.createdBy),
    text(9, silence.comment),
    ...Array.from(silence.annotations, ([name, value]) => message(10, [text(1, name), text(2, value)])),
    ...silence.matcherSets.map((set) => message(11, matchers(1, set))),
  ];
  return record(fields, silenceRetainedUntilMs(silence, retentionMs));
}

/** Encodes a record of the file `nflog`. */
export function entrySnapshotRecord(entry: NotificationEntry): Uint8Array {
  const { groupKey, receiver, integration, index } = entry.target;
  const fields = [
    text(1, groupKey),
    message(2, [text(1, receiver), text(2, integration), integer(3, index)]),
    time(5, entry.timestampMs),
    hashes(6, entry.firing),
    hashes(7, entry.resolved),
    ...Array.from(entry.receiverData, ([name, value]) => message(8, [text(1, name), message(2, [dataValue(value)])])),
  ];
  return record(fields, entry.expiresAtMs);
}

function record(fields: readonly FieldWriter[], expiresAtMs: number): Uint8Array {
  const writer = protobuf.Writer.create().fork();
  message(1, fields)(writer);
  time(2, expiresAtMs)(writer);
  return writer.ldelim().finish();
}

function matchers(number: number, set: readonly Matcher[]): readonly FieldWriter[] {
  return set.map(({ type, name, value }) =>
    message(number, [integer(1, TYPES.indexOf(type)), text(2, name), text(3, value)]),
  );
}

function dataValue(value: string | number): FieldWriter {
  if (typeof value === 'string') return text(1, value);
  return Number.isSafeInteger(value) ? integer(2, value) : (writer) => tag(writer, 3, FIXED64).double(value);
}

function hashes(number: number, values: ReadonlySet<string>): FieldWriter {
  const packed: FieldWriter = (writer) => {
    for (const hex of values) {
      const high = Number.parseInt(hex.slice(0, 8), 16);
      writer.uint64({ high, low: Number.parseInt(hex.slice(8), 16), unsigned: true });
    }
  };
  return message(number, [packed]);
}

function time(number: number, timeMs: number): FieldWriter {
  const seconds = Math.floor(timeMs / 1000);
  return message(number, [integer(1, seconds), integer(2, Math.floor(timeMs - seconds * 1000) * 1e6)]);
}

function message(number: number, fields: readonly FieldWriter[]): FieldWriter {
  return (writer) => {
    tag(writer, number, BYTES).fork();
    for (const write of fields) write(writer);
    writer.ldelim();
  };
}

/** A lone surrogate would make the whole file unreadable, and `Buffer.from` replaces it. */
function text(number: number, value: string): FieldWriter {
  return (writer) => tag(writer, number, BYTES).bytes(Buffer.from(value));
}

function integer(number: number, value: number): FieldWriter {
  return (writer) => tag(writer, number, VARINT).int64(value);
}

function tag(writer: protobuf.Writer, number: number, wireType: number): protobuf.Writer {
  return writer.uint32((number << 3) | wireType);
}
