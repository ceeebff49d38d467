import { Buffer } from 'node:buffer';

import type { RequestedSilence, Silence } from '@tandem/alertmanager';

/** Each byte of a varint holds seven bits. */
const VARINT_STEP = 0x80;
const MS = 1000;
const NANOS = 1_000_000;

/**
 * Returns the size of a silence as Alertmanager's `MeshSilence` protobuf, which `--silences.max-silence-size-bytes`
 * limits. That format stores the first matcher set twice for backward compatibility.
 *
 * @param expiresAtMs the end of the silence's retention, Unix ms
 */
export function silenceSizeBytes(
  silence: Omit<Silence, 'matcherSets'> & Pick<RequestedSilence, 'matcherSets'>,
  expiresAtMs: number,
): number {
  const { id, matcherSets, startsAtMs, endsAtMs, updatedAtMs, createdBy, comment, annotations } = silence;
  const sets = matcherSets.map((set) => sum(set.map(({ type, name, value }) => field(matcherSize(type, name, value)))));
  const size =
    text(id) +
    (sets[0] ?? 0) +
    sum([startsAtMs, endsAtMs, updatedAtMs].map((timeMs) => field(timeSize(timeMs)))) +
    text(createdBy) +
    text(comment) +
    sum(sets.map(field)) +
    sum([...annotations].map(([name, value]) => field(text(name) + text(value))));
  return field(size) + field(timeSize(expiresAtMs));
}

/** The operator takes two bytes, except for `=`, which is the zero value and is omitted. */
function matcherSize(type: string, name: string, value: string): number {
  return (type === '=' ? 0 : 2) + text(name) + text(value);
}

function timeSize(timeMs: number): number {
  const seconds = Math.floor(timeMs / MS);
  const nanos = (timeMs - seconds * MS) * NANOS;
  return (seconds === 0 ? 0 : 1 + varint(seconds)) + (nanos === 0 ? 0 : 1 + varint(nanos));
}

function text(value: string): number {
  return value === '' ? 0 : field(Buffer.byteLength(value));
}

/** A length-delimited field consists of a tag, a length and the payload. */
function field(bytes: number): number {
  return 1 + varint(bytes) + bytes;
}

function varint(value: number): number {
  let bytes = 1;
  for (let rest = value; rest >= VARINT_STEP; rest = Math.floor(rest / VARINT_STEP)) bytes += 1;
  return bytes;
}

function sum(sizes: readonly number[]): number {
  return sizes.reduce((total, size) => total + size, 0);
}
