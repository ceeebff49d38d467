// The seeds with which Tandem is known to break a promise. Each test runs all of its entries, and expects exactly their
// violations: a crash, another violation or none at all fails it. Whoever mends one moves its seed to the test's own.
//
// These failures have no seed. They showed in the short installation, on a machine so busy that Tandem fell behind:
// - Alerts that lasted for 30 s or a minute never paged: `"firing" for OwnPeriod{edge} … never came from Tandem`.
// - The standby vmagent renamed a target first, and queries counted it twice for 9 s: `renamed_cores` was 96, not 48.
// - A counter that differs by replica leapt when the elected vmagent died: the rate of `self_queries_total` was 54, not 1.
//
// Forward's `aggregates/answers.test.ts` pins one more: a rate is 9 % off if a queue resumes minutes after the others,
// and its sender drops `up`.

export interface KnownFailure {
  /** The name of the test's file, up to the first dot. */
  readonly test: 'simulation' | 'healthy-pair' | 'overtaking' | 'differential';
  readonly seed: number;
  /** The part of Tandem that is at fault. */
  readonly subject: 'merge' | 'elections' | 'clocks' | 'order' | 'recording rules' | 'alerting rules';
  /** A sentence that says what a user would see. */
  readonly what: string;
  /** All that the test's judge finds, in its words and its order. */
  readonly violations: readonly [string, ...string[]];
}

const KNOWN_FAILURES: readonly KnownFailure[] = [
  {
    test: 'simulation',
    seed: 312,
    subject: 'merge',
    what: 'A series that the elected replica relabels while it is cut off starts one scrape late.',
    violations: [
      "lost in c/pod_info{j0,new}: 1 of the elected replica's samples did not come out, such as a@169.537=505",
    ],
  },
  {
    test: 'simulation',
    seed: 7_005_700,
    subject: 'merge',
    what: 'A slow target with timestamps of its own ends at a failed scrape, although the standby has it.',
    violations: [
      'false-end in c/requests_total{j2}: a@485.365=stale ends it, despite b@484.271=1499271, which arrived at 509.703',
    ],
  },
  {
    test: 'simulation',
    seed: 7_005_781,
    subject: 'clocks',
    what: "A restart leaves a gap and a sample out of order, while the other replica's clock is 40 s ahead.",
    violations: [
      'order in c/up{j1}: a@198.212=1 was sent in order',
      'gap in c/up{j0}: nothing between b@126.665=1 and a@187.173=1, despite a@167.179=1, which arrived at 170.056',
    ],
  },
  {
    test: 'simulation',
    seed: 7_007_300,
    subject: 'merge',
    what: 'Two failed scrapes of a slow target are not filled.',
    violations: [
      'false-end in c/requests_total{j1}: a@778.366=stale ends it, despite b@723.102=389862, which arrived at 726.838',
    ],
  },
  {
    test: 'simulation',
    seed: 7_008_992,
    subject: 'merge',
    what: 'A target that differs by replica is filled, just after its counter was reset twice in a row.',
    violations: ['query in c/requests_total{j0}: increase(…) leaps at 9700072325'],
  },
  {
    test: 'simulation',
    seed: 7_009_077,
    subject: 'clocks',
    what: 'A counter falls between two clocks in a rolling restart, after skipped scrapes.',
    violations: ['false-reset in c/requests_total{j0}: a@145.455=1134985 was read before b@137.439=1137413'],
  },
  {
    test: 'simulation',
    seed: 7_009_237,
    subject: 'elections',
    what: 'A tiny spread cluster is handed over without need.',
    violations: ['needless-election: b of c was elected for score'],
  },
  {
    test: 'simulation',
    seed: 7_009_334,
    subject: 'merge',
    what: 'A failed scrape is not filled if it follows the end of one of its series.',
    violations: [
      'false-end in c/requests_total{j1}: a@204.443=stale ends it, despite b@203.01=86172, which arrived at 211.281',
    ],
  },
  {
    test: 'simulation',
    seed: 8_000_061,
    subject: 'clocks',
    what: "A counter falls at a change of replica, although a jump of one replica's clock is the only fault.",
    violations: ['false-reset in c/requests_total{j0}: a@438.043=111699 was read before b@428.675=127411'],
  },
  {
    test: 'overtaking',
    seed: 75_505_731,
    subject: 'order',
    what: 'A sample that later requests have overtaken is not put back in order.',
    violations: ['as the only replica: s1 is out of order at 57', 'in a pair: s1 is out of order at 56'],
  },
  {
    test: 'differential',
    seed: 101_200,
    subject: 'alerting rules',
    what: 'A restart changes a recording rule between two sources of one tick. An alert in another group reads it one tick late.',
    violations: ['FromPast fires at 477 s, and at 450 s in Prometheus'],
  },
  {
    test: 'differential',
    seed: 102_048,
    subject: 'recording rules',
    what: "A new cluster's first scrape is still on its way at an evaluation, so its rules begin with the next one.",
    violations: [
      'OwnPast east-2 fires at 150 s only in Prometheus',
      'OwnPast east-2 resolves at 165 s only in Prometheus',
      'own_past east-2 at 150 s is lacking, and 150 in Prometheus',
      'own_past east-2 at 165 s is 317, and 467 in Prometheus',
      'own_past east-2 at 180 s is 664, and 814 in Prometheus',
      'own_past east-2 at 195 s is 1041, and 1191 in Prometheus',
      'own_sum east-2 at 150 s is lacking, and 150 in Prometheus',
    ],
  },
  {
    test: 'differential',
    seed: 104_012,
    subject: 'recording rules',
    what: 'After a restart that renames a rule file, and another 3 s later, a recorded series is stale for a millisecond.',
    violations: ['fleet_count has a stale marker just before 255 s'],
  },
  {
    test: 'differential',
    seed: 105_307,
    subject: 'recording rules',
    what: 'A recorded series ends just before a restart that renames its group, and gets its stale marker one evaluation late.',
    violations: ['fleet_each db at 240 s is lacking, and undefined in Prometheus'],
  },
  {
    test: 'differential',
    seed: 105_329,
    subject: 'recording rules',
    what: 'Two clusters stop and two lag, with two restarts. Results across clusters are then over 210 s late.',
    violations: [
      'fleet_count at 390 s is lacking, and 36 in Prometheus',
      'fleet_each db at 390 s is lacking, and 123 in Prometheus',
      'fleet_each east at 390 s is lacking, and 201 in Prometheus',
      'fleet_each east-2 at 390 s is lacking, and 390 in Prometheus',
      'fleet_each edge at 390 s is lacking, and 382 in Prometheus',
      'fleet_each prod at 390 s is lacking, and 389 in Prometheus',
      'fleet_each site at 390 s is lacking, and 123 in Prometheus',
      'fleet_each west at 390 s is lacking, and 383 in Prometheus',
      'fleet_least at 390 s is lacking, and 123 in Prometheus',
      'fleet_past at 390 s is lacking, and 16526 in Prometheus',
      'fleet_sum at 390 s is lacking, and 4334 in Prometheus',
      'fleet_wave at 390 s is lacking, and 377 in Prometheus',
    ],
  },
];

export function knownFailuresOf(test: KnownFailure['test']): readonly KnownFailure[] {
  return KNOWN_FAILURES.filter((failure) => failure.test === test);
}

/** Returns the seeds with which a test must find nothing, each of them once. */
export function withoutKnownFailures(test: KnownFailure['test'], seeds: readonly number[]): readonly number[] {
  const known = new Set(knownFailuresOf(test).map(({ seed }) => seed));
  return [...new Set(seeds)].filter((seed) => !known.has(seed));
}
