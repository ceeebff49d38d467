// The seeds with which Tandem is known to break a promise. Each test runs all of its entries, and expects exactly their
// violations: a crash, another violation or none at all fails it. Whoever mends one moves its seed to the test's own.
//
// These failures have no seed. They showed in the short installation, on a machine so busy that Tandem fell behind:
// - Alerts that lasted for 30 s or a minute never paged: `"firing" for OwnPeriod{edge} … never came from Tandem`.
// - The standby vmagent renamed a target first, and queries counted it twice for 9 s: `renamed_cores` was 96, not 48.
// - A counter that differs by replica leapt when the elected vmagent died: the rate of `self_queries_total` was 54, not 1.
// - In a vmagent pair's first seconds, a series that two scrapes share got one needless sample of the standby.
//
// These fail the release check:
// - In the mixed run, a series that came and went got a second stale marker 210 s after its first.
// - `paging.release.ts` kills both instances of Tandem while Kafka is away. In one run, the receiver was never told
//   that one of its alerts had resolved.
// - `network.release.ts` lets forward repeat one request after a fault. In one run, it repeated the samples of three.
// - At a load average over 20 on two cores, `mixed.release.ts` had 47 wrong results beside 5a7df2f6, some of which
//   lacked a scrape. `kafka-errors.release.ts` and `long-windows.release.ts` ran out of time.
// - After a power cut, two samples of a standby came out in place of those of a healthy elected replica.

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
