const MIB = 1_048_576;

/** The sizes of the folder at which something changes, in ascending order. */
export interface Limits {
  /** Above it, delivered records are freed before their retention. */
  readonly freeAbove: number;
  /** Above it, they are freed even if they might be read again. A log that was full accepts appends again below it. */
  readonly freeAllAbove: number;
  /** Above it, samples are refused. */
  readonly appends: number;
  /** Consumers turn records into others, and only that lets the first ones go. Their outputs may use this much. */
  readonly outputs: number;
  readonly segmentBytes: number;
}

/**
 * An eighth stays free for the outputs and for the cleaner, which copies before it removes. One commit can have many
 * megabytes, so a small volume keeps up to half.
 *
 * @param capacity the size of the folder if it took all the space that it may
 */
export function limitsFor(capacity: number): Limits {
  const margin = Math.max(capacity / 8, Math.min(capacity / 2, 64 * MIB));
  const appends = Math.floor(capacity - margin);
  return {
    freeAbove: appends * 0.8,
    freeAllAbove: appends * 0.92,
    appends,
    outputs: capacity - margin / 4,
    segmentBytes: Math.min(Math.max(capacity / 64, MIB / 16), 64 * MIB),
  };
}
