// The seeds with which Tandem is known to break a promise. Each test runs all of its entries, and expects exactly their
// violations: a crash, another violation or none at all fails it. Whoever mends one moves its seed to the test's own.
//
// These failures have no seed:
// - `installation.chaos.ts` once ran on so busy a machine that Tandem fell behind its senders. Tandem then sent no
//   notification for alerts that fired for only 30 s or a minute:
//   `"firing" for OwnPeriod{edge} … never came from Tandem`.
// - `paging.release.ts` kills both instances of Tandem while Kafka is away. In one run, the receiver was never told
//   that one of its alerts had resolved.
// - `network.release.ts` lets forward repeat one request after a fault. In one run, it repeated the samples of three.
// - At a load average over 20 on two cores, `mixed.release.ts` had 47 wrong results beside 5a7df2f6, some of which
//   lacked a scrape. `kafka-errors.release.ts` and `long-windows.release.ts` ran out of time.

export interface KnownFailure {
  /** The name of the test's file, up to the first dot. */
  readonly test: 'simulation' | 'differential';
  readonly seed: number;
  /** The part of Tandem that is at fault. */
  readonly subject: 'dedup' | 'recording rules' | 'alerting rules';
  /** A sentence that says what a user would see. */
  readonly what: string;
  /** All that the test's judge finds, in its words and its order. */
  readonly violations: readonly [string, ...string[]];
}

const KNOWN_FAILURES: readonly KnownFailure[] = [];

export function knownFailuresOf(test: KnownFailure['test']): readonly KnownFailure[] {
  return KNOWN_FAILURES.filter((failure) => failure.test === test);
}

/** Returns the seeds with which a test must find nothing, each of them once. */
export function withoutKnownFailures(test: KnownFailure['test'], seeds: readonly number[]): readonly number[] {
  const known = new Set(knownFailuresOf(test).map(({ seed }) => seed));
  return [...new Set(seeds)].filter((seed) => !known.has(seed));
}
