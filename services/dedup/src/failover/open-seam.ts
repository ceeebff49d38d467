import type { Election } from '../election/decide.ts';

/** The stored form of an open seam, which is enough to repeat its catch-up. Field names follow the Avro schema. */
export interface OpenSeam {
  readonly epoch: number;
  /** The successor. */
  readonly replica: string;
  /** Offset of the record of `samples` that elected it. */
  readonly offset: number;
  /** Log time of the election, Unix ms. */
  readonly electedAtMs: number;
  /** Log time of the previous replica's last record, Unix ms, or `null` if there is no previous replica. */
  readonly forerunnerHeardAtMs: number | null;
  /** The previous replica's newest sample, Unix ms, or `null` if unknown. */
  readonly forerunnerHighMs: number | null;
  /** The offset to re-read from if there is no previous replica but records have waited for the election. */
  readonly fromOffset?: number | null;
}

/** A replica's lag counts up to this limit, which bounds how much is re-read. */
const LONGEST_LAG_MS = 3_600_000;

/** Returns the time at which the previous replica's samples end, Unix ms. The seam reads from one window earlier. */
export function previousEndMs({ forerunnerHeardAtMs, forerunnerHighMs, electedAtMs }: OpenSeam): number {
  return samplesEndMs(forerunnerHeardAtMs ?? electedAtMs, forerunnerHighMs);
}

/** Returns a replica's newest sample, Unix ms, clamped to the {@link LONGEST_LAG_MS} before its record's log time. */
export function samplesEndMs(lastSeenMs: number, highMs: number | null): number {
  return Math.max(lastSeenMs - LONGEST_LAG_MS, Math.min(lastSeenMs, highMs ?? lastSeenMs));
}

export function seamOf({ epoch, replica, electedAtMs, previous }: Election, offset: number): OpenSeam {
  return {
    epoch,
    replica,
    offset,
    electedAtMs,
    forerunnerHeardAtMs: previous?.receivedAtMs ?? null,
    forerunnerHighMs: previous?.highTimestampMs ?? null,
  };
}

/** This name matches no record, because replica names are never empty. */
const NOBODY = '';

/** Returns a placeholder seam that ends a vacant cluster's catch-up. */
export function endOfReading(at: Pick<OpenSeam, 'offset' | 'electedAtMs' | 'epoch'>): OpenSeam {
  const { offset, electedAtMs, epoch } = at;
  return { offset, electedAtMs, epoch, replica: NOBODY, forerunnerHeardAtMs: null, forerunnerHighMs: null };
}

export function isEndOfReading({ replica }: OpenSeam): boolean {
  return replica === NOBODY;
}
