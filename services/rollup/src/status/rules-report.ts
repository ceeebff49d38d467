// The body of `GET /api/v1/rules`. It has the shape of Prometheus' API, in which durations are seconds.

export interface RuleReport {
  readonly type: 'recording';
  /** It is empty if series keep their names or get them from their input. */
  readonly name: string;
  readonly query: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The line of its expression, if it is from a rule file. */
  readonly line?: number;
  readonly health: 'ok' | 'err' | 'unknown';
  readonly lastError?: string;
  /** The rule does not run, because it cannot be computed on the stream. */
  readonly skipped?: true;
  /** The distinct series that it reads, in this instance's partitions and of all tenants. */
  readonly seriesIn: number;
  /** The series of its last evaluation, likewise. */
  readonly seriesOut: number;
}

export interface GroupReport {
  readonly name: string;
  readonly file: string;
  /** Whether it is from a rule file, a stream aggregation file or `rollup.federate.match`. */
  readonly source: 'rules' | 'aggregation' | 'federation';
  readonly interval: number;
  readonly queryOffset: number;
  readonly limit: number;
  /** The number of its alerting rules that do not run, because `rollup.alerting.enabled` is off. */
  readonly passedOver?: number;
  /** The oldest of the last evaluations of this instance's partitions, in RFC 3339. It is absent before the first. */
  readonly lastEvaluation?: string;
  /** The time from that evaluation's timestamp until it was recorded. */
  readonly delay?: number;
  readonly rules: readonly RuleReport[];
}
