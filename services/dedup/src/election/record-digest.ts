/** The fields that a retried request shares with the original. */
export interface DigestedRecord {
  readonly minTimestampMs?: number;
  readonly maxTimestampMs?: number;
  readonly samples?: number;
  readonly sizeBytes?: number;
}

/** A remote-write sender retries before it continues, and by default has at most 50 requests in flight. */
const MAX_DIGESTS = 64;

export function isRepeat(digests: readonly number[], record: DigestedRecord): boolean {
  return digests.includes(digestOf(record));
}

/** Appends a record's digest and evicts the oldest. */
export function remembered(digests: readonly number[], record: DigestedRecord): readonly number[] {
  const kept = digests.slice(Math.max(0, digests.length - MAX_DIGESTS + 1));
  kept.push(digestOf(record));
  return kept;
}

/** Hashes the time span, sample count and size to 32 bits with FNV-1a. */
export function digestOf({
  minTimestampMs = 0,
  maxTimestampMs = 0,
  samples = 0,
  sizeBytes = 0,
}: DigestedRecord): number {
  let digest = 0x811c9dc5;
  for (const word of [minTimestampMs, minTimestampMs / 2 ** 32, maxTimestampMs, samples, sizeBytes]) {
    digest = Math.imul(digest ^ word, 0x01000193);
    digest ^= digest >>> 15;
  }
  return digest;
}
