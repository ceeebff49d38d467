import type { SampleSpan } from '@tandem/records';
import { type Failure, type Protocol, rewrite, type Rewritten } from '@tandem/remote-write';
import { type Clock, SYSTEM_CLOCK } from '@tandem/runtime/time';

/** Tells the time from which samples age. It follows a leap of the wall clock only as far as samples bear it out. */
export class AgeClock {
  readonly #wallNow: () => number;
  readonly #monotonic: Pick<Clock, 'now'>;
  /** How far the latest time that it has believed is ahead of the monotonic clock. */
  #aheadMs: number;

  constructor(wallNow: () => number, monotonic: Pick<Clock, 'now'> = SYSTEM_CLOCK) {
    this.#wallNow = wallNow;
    this.#monotonic = monotonic;
    this.#aheadMs = wallNow() - monotonic.now();
  }

  /** Notes a record's newest sample, and returns the time. Both are Unix ms. */
  readonly now = (newestSampleMs = -Infinity): number => {
    const wallMs = this.#wallNow();
    const elapsedMs = this.#monotonic.now();
    this.#aheadMs = Math.max(this.#aheadMs, Math.min(wallMs, newestSampleMs) - elapsedMs);
    return Math.min(wallMs, Math.ceil(elapsedMs + this.#aheadMs));
  };
}

/** Returns the time before which samples are too old to send, if the span has any such. A limit of 0 means none. */
export function ageCutoffMs(span: SampleSpan | undefined, limitMs: number, nowMs: number): number | undefined {
  return limitMs > 0 && span !== undefined && span.minTimestampMs < nowMs - limitMs ? nowMs - limitMs : undefined;
}

/** Removes the samples before `cutoffMs` from an uncompressed request, in place. */
export function withoutOldSamples(protocol: Protocol, data: Uint8Array, cutoffMs: number): Rewritten | Failure {
  return rewrite(protocol, data, {
    replicaLabel: null,
    series: { advance: (_high, _low, timestampMs) => timestampMs >= cutoffMs },
    // A store refuses the exemplars of a series that it has never had a sample of.
    onlyKept: true,
  });
}
