// The body of `GET /api/v1/rules`. It has the shape of Prometheus' API, in which durations are seconds.

export type RuleReport = (RuleFigures & { readonly type: 'recording' }) | AlertingRuleReport;

interface RuleFigures {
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
  /** The distinct series that it reads, in the partitions that the report covers and of all tenants. */
  readonly seriesIn: number;
  /** The series of its last evaluation, likewise. */
  readonly seriesOut: number;
  /** Its windows lack samples, from before it was added or in a hole, until this time at the latest, in RFC 3339. */
  readonly incompleteUntil?: string;
  /** Why the store has not filled the windows that it waits for at a first start. It is its `lastError` too. */
  readonly storeError?: string;
  /** Until this time at the latest, the alerts that depend on those samples do not fire. */
  readonly pendingUntil?: string;
}

interface AlertingRuleReport extends RuleFigures {
  readonly type: 'alerting';
  /** It identifies the rule in snapshots. */
  readonly key: string;
  readonly duration: number;
  readonly keepFiringFor: number;
  readonly annotations: Readonly<Record<string, string>>;
  readonly state: 'unknown' | 'inactive' | 'pending' | 'firing';
  /** The numbers of alerts, even if not all are listed. */
  readonly firing: number;
  readonly pending: number;
  readonly alerts: readonly AlertReport[];
}

export interface AlertReport {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly state: 'pending' | 'firing';
  /** Times are in RFC 3339. */
  readonly activeAt: string;
  readonly keepFiringSince?: string;
  readonly value: string;
}

export interface GroupReport {
  readonly name: string;
  readonly file: string;
  /** What the log calls it, if it has been renamed. */
  readonly storedAs?: { readonly name: string; readonly file: string };
  /**
   * Whether it is from a rule file or a stream aggregation file. A `broken` one stands for a
   * rule set that could not be applied, and has one failing rule that says why.
   */
  readonly source: 'rules' | 'aggregation' | 'broken';
  /** It is set if the rules run only for this tenant. */
  readonly tenant?: string;
  readonly interval: number;
  readonly queryOffset: number;
  readonly limit: number;
  /** The delay of its evaluations after a multiple of the interval, if there is one. */
  readonly evaluationOffset?: number;
  /** It is set if the rules run separately for each cluster. */
  readonly perCluster?: true;
  /** The number of its alerting rules that do not run, because `rollup.alerting.enabled` is off. */
  readonly passedOver?: number;
  /** The oldest of the last evaluations of those partitions, in RFC 3339. It is absent before the first. */
  readonly lastEvaluation?: string;
  /** The time from that evaluation's timestamp until it was recorded. */
  readonly delay?: number;
  readonly rules: readonly RuleReport[];
}
