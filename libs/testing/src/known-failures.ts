// The seeds with which Tandem is known to break a promise. Each test runs all of its entries, and expects exactly their
// violations: a crash, another violation or none at all fails it. Whoever mends one moves its seed to the test's own.
//
// These failures have no seed. They showed in the short installation, on a machine so busy that Tandem fell behind:
// - Alerts that lasted for 30 s or a minute never paged: `"firing" for OwnPeriod{edge} … never came from Tandem`.
// - The standby vmagent renamed a target first, and queries counted it twice for 9 s: `renamed_cores` was 96, not 48.
// - A counter that differs by replica leapt when the elected vmagent died: the rate of `self_queries_total` was 54, not 1.
//
// These fail the release check:
// - In the mixed run, a series that came and went got a second stale marker 210 s after its first.
// - If a series begins during a long outage, dedup can leave out its first sample (`long-outage.property.test.ts`,
//   seeds 9044, 11098 and 11259).
// - If two scrapes write one `scrape_samples_scraped`, dedup can mix both replicas' samples of it. The store then gets
//   a fifth more than either replica sent (the same file, seed 10398).
// - After a failover, a query can find more than three series of a `topk(3, …)` rule (`live-failover.test.ts`, 5135).
// - `paging.release.ts` kills both instances of Tandem while Kafka is away. In one run, the receiver was never told
//   that one of its alerts had resolved.
// - `network.release.ts` lets forward repeat one request after a fault. In one run, it repeated the samples of three.
// - If the elected replica restarts with a new name for a target, queries can see both names for 39 s. The test allows
//   30 s (`merge/versions.test.ts`, TANDEM_SEED=73418206).
// - With TANDEM_SEED=61702844, a prediction in `long-windows.test.ts` differs in its eleventh digit.
// - After a power cut, two samples of a standby came out in place of those of a healthy elected replica.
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
    test: 'simulation',
    seed: 61_702_967,
    subject: 'clocks',
    what: "A cluster returns after half an hour, long after Tandem's clock was a day ahead. Its first scrape is lost.",
    violations: [
      "lost in c/up{j0}: 1 of the elected replica's samples did not come out, such as a@2376.828=1",
      "lost in c/requests_total{j0}: 1 of the elected replica's samples did not come out, such as a@2376.828=3376803",
      "lost in c/load{j0}: 1 of the elected replica's samples did not come out, such as a@2376.828=528",
      "lost in c/up{j1}: 1 of the elected replica's samples did not come out, such as a@2387.551=1",
    ],
  },
  {
    test: 'simulation',
    seed: 61_703_051,
    subject: 'clocks',
    what: "A replica restarts in an outage while Tandem's clock is 100 s behind, and the backlogs leave a gap.",
    violations: [
      'gap in c/up{j0}: nothing between a@186.438=1 and b@295.661=1, despite b@235.595=1, which arrived at 249.313',
      'gap in c/requests_total{j0}: nothing between a@186.438=1186405 and b@295.661=1295678, despite b@235.595=1235612, which arrived at 249.313',
      'gap in c/up{j1}: nothing between a@198.283=1 and b@295.301=1, despite b@235.302=1, which arrived at 249.313',
      "lost in c/up{j0}: 3 of the elected replica's samples did not come out, such as b@250.591=1",
      "lost in c/requests_total{j0}: 3 of the elected replica's samples did not come out, such as b@250.591=1250608",
      "lost in c/load{j0}: 3 of the elected replica's samples did not come out, such as b@250.591=709",
      "lost in c/up{j1}: 1 of the elected replica's samples did not come out, such as b@265.3=1",
    ],
  },
  {
    test: 'simulation',
    seed: 61_703_151,
    subject: 'clocks',
    what: "A target that differs by replica loses samples when one replica's clock and Tandem's both jump.",
    violations: [
      "lost in c/requests_total{j0}: 8 of the elected replica's samples did not come out, such as a@186.545=9701161531",
      "lost in c/load{j0}: 8 of the elected replica's samples did not come out, such as a@186.545=78",
    ],
  },
  {
    test: 'simulation',
    seed: 61_703_175,
    subject: 'clocks',
    what: 'A rolling restart after an outage leaves gaps, while the clock of ingest is 45 s behind.',
    violations: [
      'gap in c/up{j0}: nothing between b@224.005=1 and a@249.777=1, despite b@226.005=1, which arrived at 239.626',
      'gap in c/up{j0}: nothing between a@251.777=1 and b@264.005=1, despite b@254.005=1, which arrived at 254.829',
      'gap in c/up{j0}: nothing between b@272.005=1 and b@276.005=1, despite b@274.005=1, which arrived at 275.73',
      'gap in c/up{j0}: nothing between b@282.005=1 and b@286.005=1, despite b@284.005=1, which arrived at 284.816',
      'gap in c/up{j0}: nothing between b@298.005=1 and b@304.005=1, despite b@300.005=1, which arrived at 302.937',
      'gap in c/up{j0}: nothing between b@304.005=1 and b@310.005=1, despite b@306.005=1, which arrived at 308.835',
      'gap in c/up{j0}: nothing between b@314.005=1 and b@318.005=1, despite b@316.005=1, which arrived at 316.99',
      'gap in c/up{j0}: nothing between b@338.005=1 and b@342.005=1, despite b@340.005=1, which arrived at 341.508',
      'gap in c/up{j0}: nothing between b@342.005=1 and b@348.005=1, despite b@344.005=1, which arrived at 346.569',
      'gap in c/up{j0}: nothing between b@348.005=1 and b@352.005=1, despite b@350.005=1, which arrived at 351.621',
      'gap in c/up{j0}: nothing between b@352.005=1 and b@356.005=1, despite b@354.005=1, which arrived at 354.991',
      'gap in c/up{j0}: nothing between b@356.005=1 and b@360.005=1, despite b@358.005=1, which arrived at 359.933',
      'gap in c/up{j0}: nothing between b@360.005=1 and b@366.005=1, despite b@362.005=1, which arrived at 364.851',
      'gap in c/up{j0}: nothing between b@366.005=1 and a@483.777=1, despite b@368.005=1, which arrived at 369.754',
      'gap in c/up{j0}: nothing between a@483.777=1 and b@488.005=1, despite b@486.005=1, which arrived at 487.028',
      'gap in c/requests_total{j0}: nothing between b@224.005=184750 and a@249.777=210530, despite b@226.005=186750, which arrived at 239.626',
      'gap in c/requests_total{j0}: nothing between a@251.777=212530 and b@262.005=NaN, despite b@254.005=214750, which arrived at 254.829',
      'gap in c/requests_total{j0}: nothing between b@272.005=232750 and b@276.005=236750, despite b@274.005=234750, which arrived at 275.73',
      'gap in c/requests_total{j0}: nothing between b@282.005=242750 and b@286.005=246750, despite b@284.005=244750, which arrived at 284.816',
      'gap in c/requests_total{j0}: nothing between b@300.005=NaN and b@304.005=264750, despite b@302.005=262750, which arrived at 302.937',
      'gap in c/requests_total{j0}: nothing between b@306.005=NaN and b@310.005=270750, despite b@308.005=268750, which arrived at 308.835',
      'gap in c/requests_total{j0}: nothing between b@314.005=274750 and b@318.005=278750, despite b@316.005=276750, which arrived at 316.99',
      'gap in c/requests_total{j0}: nothing between b@348.005=308750 and b@352.005=312750, despite b@350.005=310750, which arrived at 351.621',
      'gap in c/requests_total{j0}: nothing between b@356.005=316750 and b@360.005=320750, despite b@358.005=318750, which arrived at 359.933',
      'gap in c/requests_total{j0}: nothing between b@360.005=320750 and b@484.005=444750, despite b@362.005=322750, which arrived at 364.851',
      'gap in c/up{j1}: nothing between b@372.49=1 and b@492.472=1, despite a@428.286=1, which arrived at 431.749',
      "lost in c/up{j0}: 79 of the elected replica's samples did not come out, such as b@246.005=1",
      "lost in c/requests_total{j0}: 80 of the elected replica's samples did not come out, such as b@246.005=206750",
      "lost in c/load{j0}: 84 of the elected replica's samples did not come out, such as b@246.005=409",
      "lost in c/up{j1}: 1 of the elected replica's samples did not come out, such as b@432.493=1",
      "lost in c/requests_total{j1}: 2 of the elected replica's samples did not come out, such as b@372.49=2394",
      "lost in c/load{j1}: 2 of the elected replica's samples did not come out, such as b@372.49=994",
      'order in c/requests_total{j0}: b@486.005=446750 was sent in order',
    ],
  },
  {
    test: 'simulation',
    seed: 61_703_370,
    subject: 'merge',
    what: 'A target that differs by replica is down, and does not come back after failed scrapes and a kill.',
    violations: [
      'stop in c/requests_total{j0}: nothing between b@62.931=stale and the end, despite c@100.359=9900083516, which arrived at 102.386',
      "lost in c/requests_total{j0}: 3 of the elected replica's samples did not come out, such as a@107.931=9700091067",
      "lost in c/load{j0}: 3 of the elected replica's samples did not come out, such as a@107.931=190",
    ],
  },
  {
    test: 'simulation',
    seed: 61_703_445,
    subject: 'merge',
    what: 'A target that differs by replica is down near a rolling restart, and loses two samples.',
    violations: [
      "lost in c/requests_total{j0}: 2 of the elected replica's samples did not come out, such as b@283.936=9801283898",
    ],
  },
  {
    test: 'simulation',
    seed: 61_703_715,
    subject: 'clocks',
    what: "Restarts around an outage leave a gap, while Tandem's clock is 100 s behind.",
    violations: [
      'gap in c/up{j0}: nothing between b@275.892=1 and a@346.6=1, despite a@284.6=1, which arrived at 286.041',
      'gap in c/requests_total{j0}: nothing between b@265.891=37957 and a@336.6=108659, despite a@284.6=56659, which arrived at 286.041',
      'gap in c/up{j1}: nothing between b@271.252=1 and a@362.784=1, despite a@302.785=1, which arrived at 304.297',
      'gap in c/requests_total{j1}: nothing between b@271.252=1271287 and a@362.784=1362812, despite a@302.785=1302813, which arrived at 304.297',
      "lost in c/up{j0}: 16 of the elected replica's samples did not come out, such as a@314.6=1",
      "lost in c/requests_total{j0}: 11 of the elected replica's samples did not come out, such as a@314.6=86659",
      "lost in c/load{j0}: 11 of the elected replica's samples did not come out, such as a@314.6=442",
      "lost in c/up{j1}: 1 of the elected replica's samples did not come out, such as a@332.783=1",
      "lost in c/requests_total{j1}: 1 of the elected replica's samples did not come out, such as a@332.783=1332811",
      "lost in c/load{j1}: 1 of the elected replica's samples did not come out, such as a@332.783=835",
      "lost in c/latency_bucket{j2,1}: 1 of the elected replica's samples did not come out, such as a@349.404=224585.25",
      'query in c/requests_total{j2}: histogram_quantile(0.5, latency_bucket) is 0.964057937 at 349.404, and 0.666666667 on the replicas',
      'live-query in c/requests_total{j2}: a join fails or a bucket counts twice from 410328 until 590533 ms of log time',
    ],
  },
  {
    test: 'simulation',
    seed: 73_418_461,
    subject: 'clocks',
    what: 'A sample is lost when the clock of a newly elected replica goes back by 25 s.',
    violations: [
      "lost in c/requests_total{j0}: 1 of the elected replica's samples did not come out, such as b@460.885=225727",
      "lost in c/load{j0}: 1 of the elected replica's samples did not come out, such as b@460.885=830",
    ],
  },
  {
    test: 'simulation',
    seed: 73_418_649,
    subject: 'clocks',
    what: "A counter falls at a failover, because the standby's clock jumped by 40 s during an outage.",
    violations: ['false-reset in c/requests_total{j0}: a@324.328=1284339 was read before b@304.202=15810'],
  },
  {
    test: 'simulation',
    seed: 73_418_919,
    subject: 'clocks',
    what: "Two samples are lost when the elected replica's clock goes back, while the clock of ingest is an hour ahead.",
    violations: [
      "lost in c/requests_total{j0}: 2 of the elected replica's samples did not come out, such as a@292.277=1268751",
      "lost in c/load{j0}: 2 of the elected replica's samples did not come out, such as a@292.277=589",
    ],
  },
  {
    test: 'simulation',
    seed: 73_419_135,
    subject: 'clocks',
    what: "A target that was down comes back two scrapes late, because the elected replica's clock jumps just then.",
    violations: [
      'gap in c/requests_total{j1}: nothing between a@569.932=stale and b@621.391=471164, despite b@591.335=441108, which arrived at 596.301',
      "lost in c/latency_bucket{j1,+Inf}: 1 of the elected replica's samples did not come out, such as b@606.418=456191",
    ],
  },
  {
    test: 'simulation',
    seed: 73_419_153,
    subject: 'clocks',
    what: "A sample is lost when the elected replica's clock goes back by 25 s, with scrapes every second.",
    violations: [
      "lost in c/requests_total{j0}: 1 of the elected replica's samples did not come out, such as a@197.36=1172312",
      "lost in c/load{j0}: 1 of the elected replica's samples did not come out, such as a@197.36=140",
    ],
  },
  {
    test: 'healthy-pair',
    seed: 73_418_206_037,
    subject: 'merge',
    what: "With scrapes every ten minutes, a new pair's store gets the standby's first scrape beside the elected one's.",
    violations: [
      'not sent: up of j1, 2 from 392.009 to 463.958 s',
      'not sent: scrape_samples_scraped of j1, 2 from 392.009 to 463.958 s',
      'not sent: container_cpu_seconds_total of j1, 3 from 380.505 to 387.132 s',
      'not sent: container_memory_bytes of j1, 3 from 380.505 to 387.132 s',
    ],
  },
  {
    test: 'healthy-pair',
    seed: 73_418_206_123,
    subject: 'merge',
    what: "A pod that fails and goes within its first ten-minute interval gets the standby's `scrape_samples_scraped`.",
    violations: ['not sent: scrape_samples_scraped of down1, 2 from 88.592 to 148.592 s'],
  },
  {
    test: 'overtaking',
    seed: 75_505_731,
    subject: 'order',
    what: 'A sample that later requests have overtaken is not put back in order.',
    violations: ['as the only replica: s1 is out of order at 57', 'in a pair: s1 is out of order at 56'],
  },
  {
    test: 'overtaking',
    seed: 61_702_861,
    subject: 'order',
    what: 'Early samples of a series that later requests have overtaken are not put back in order.',
    violations: [
      'as the only replica: s0 is out of order at 34,14,19,29,24,34',
      'in a pair: s0 is out of order at 32,27,22,12,17',
    ],
  },
  {
    test: 'overtaking',
    seed: 61_702_889,
    subject: 'order',
    what: 'Three samples of a single replica that later requests have overtaken are not put back in order.',
    violations: ['as the only replica: s3 is out of order at 146,131,176'],
  },
  {
    test: 'overtaking',
    seed: 73_418_225,
    subject: 'order',
    what: 'One sample of a single replica that later requests have overtaken is not put back in order.',
    violations: ['as the only replica: s1 is out of order at 41'],
  },
  {
    test: 'overtaking',
    seed: 73_418_233,
    subject: 'order',
    what: 'A series ends during an outage, and loses its last three scrapes if their requests are retried minutes later.',
    violations: ['in a pair: s1 lacks 132,144,147,159'],
  },
  {
    test: 'overtaking',
    seed: 73_418_248,
    subject: 'order',
    what: "Early samples of a pair's series that later requests have overtaken are not put back in order.",
    violations: ['in a pair: s0 is out of order at 36,31,16,26,21,11'],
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
  {
    test: 'differential',
    seed: 73_518_209,
    subject: 'recording rules',
    what: 'Two renames of a group follow each other while a cluster is cut off. A recorded series is stale for 1 ms.',
    violations: ['fleet_count has a stale marker just before 150 s'],
  },
  {
    test: 'differential',
    seed: 73_518_213,
    subject: 'recording rules',
    what: "A renamed cluster's rules begin one evaluation late under its new name.",
    violations: [
      'OwnPast west-2 fires at 135 s only in Prometheus',
      'OwnPast west-2 resolves at 150 s only in Prometheus',
      'own_past west-2 at 135 s is lacking, and 135 in Prometheus',
      'own_past west-2 at 150 s is 289, and 424 in Prometheus',
      'own_past west-2 at 165 s is 608, and 743 in Prometheus',
      'own_past west-2 at 180 s is 957, and 1092 in Prometheus',
      'own_sum west-2 at 135 s is lacking, and 135 in Prometheus',
    ],
  },
  {
    test: 'differential',
    seed: 73_518_221,
    subject: 'recording rules',
    what: 'A restart renames the rule file while a cluster is dead. Its results end with its samples, five minutes early.',
    violations: [
      'own_past west at 255 s is 1308, and 1789 in Prometheus',
      'own_past west at 270 s is 902, and 1864 in Prometheus',
      'own_past west at 285 s is 466, and 1909 in Prometheus',
      'own_past west at 300 s is undefined, and 1924 in Prometheus',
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
