import type { Health, View } from './common.ts';

export type LabelPairs = readonly (readonly [name: string, value: string])[];

/**
 * A rule is `waiting` before its first evaluation, `late` if results have stopped coming, `empty` if it recorded
 * nothing, and `skipped` if it cannot be computed on the stream. A healthy alerting rule has the state of its alerts.
 */
export type RuleState = 'failing' | 'skipped' | 'late' | 'waiting' | 'empty' | 'ok' | 'firing' | 'pending' | 'inactive';

export const RULE_HEALTH: Readonly<Record<RuleState, Health>> = {
  failing: 'failing',
  skipped: 'warning',
  late: 'warning',
  firing: 'failing',
  pending: 'warning',
  waiting: 'idle',
  empty: 'idle',
  ok: 'ok',
  inactive: 'ok',
};

export interface RuleRow {
  readonly id: string;
  /** The rule's name. A stream aggregation has none, so its rows have an empty one. */
  readonly name: string;
  readonly expression: string;
  readonly labels: LabelPairs;
  readonly group: string;
  readonly file: string;
  readonly intervalSeconds: number;
  readonly state: RuleState;
  readonly error: string | null;
  readonly lastEvaluationMs: number | null;
  /** The time from the last evaluation's timestamp until it was recorded. */
  readonly delaySeconds: number | null;
  readonly seriesIn: number;
  readonly seriesOut: number;
  /** Until when a rule's windows lack samples, and until when the alerts that depend on those do not fire. */
  readonly incompleteUntilMs?: number;
  readonly pendingUntilMs?: number;
  /** It is set for an alerting rule. */
  readonly alerting?: RuleAlerting;
}

export interface RuleAlerting {
  readonly forSeconds: number;
  readonly firing: number;
  readonly pending: number;
  /** The first few, firing ones before pending ones. */
  readonly alerts: readonly {
    readonly labels: LabelPairs;
    readonly summary: string;
    /** All its labels as matchers, to ask about it. */
    readonly filter: string;
    readonly state: 'firing' | 'pending';
    readonly activeAtMs: number;
    readonly value: string;
  }[];
}

export interface RuleList {
  /** Why no rules or not all are known, if that is unexpected. */
  readonly problem: string | null;
  /** The number of rules in each state, before filtering. */
  readonly counts: Readonly<Record<RuleState, number>>;
  /** The number of rules that pass the filter. */
  readonly matching: number;
  /** One page of them. Those that need attention come first. */
  readonly rules: readonly RuleRow[];
}

export const RULES_PER_PAGE = 50;

export interface TriedRule {
  readonly line: number;
  readonly name: string;
  readonly verdict: 'streamed' | 'refused' | 'alerting';
  readonly perCluster?: true;
  /** The place is in the expression. Columns start at 1 and count characters. */
  readonly refusal?: {
    readonly reason: string;
    readonly at: { readonly lineText: string; readonly column: number; readonly length: number };
  };
  /** The estimate for a number of series that the rule reads. */
  readonly cost?: { readonly series: number; readonly memoryBytes: number; readonly logBytes: number };
  readonly warnings: readonly string[];
  /** It is unset if the rule was not evaluated. */
  readonly run?: RuleRun;
}

/** A time in which an alert was pending or firing without a break. Its times are those of evaluations. */
export interface AlertEpisode {
  readonly labels: LabelPairs;
  readonly summary: string;
  readonly value: string;
  readonly activeAtMs: number;
  readonly firedAtMs: number | null;
  readonly endedAtMs: number | null;
}

export interface GraphSeries {
  /** The series as a selector. */
  readonly name: string;
  /** Values are text, because JSON has no NaN. */
  readonly last: string;
  readonly min: string;
  readonly max: string;
  readonly points: readonly (readonly [timeMs: number, value: string])[];
}

/** What a rule gives on the samples in the log. */
export interface RuleRun {
  readonly summary: string;
  /** Whether one of its selectors matches no series. */
  readonly hasUnmatched: boolean;
  readonly fromMs: number;
  readonly toMs: number;
  /** Points that lie further apart have a gap between them. */
  readonly stepMs: number;
  /** If an alerting rule compares with a number, the series are those before that comparison. */
  readonly threshold: { readonly operator: string; readonly value: number } | null;
  /** A few series, those of alerts first. */
  readonly series: readonly GraphSeries[];
  /** The most series that one evaluation had. */
  readonly seriesCount: number;
  /** The first few, of `episodeCount`. */
  readonly episodes: readonly AlertEpisode[];
  readonly episodeCount: number;
}

export interface RuleTrial {
  /** Why Prometheus would reject the text, each as `line:column: message`. If there are any, there are no rules. */
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
  readonly rules: readonly TriedRule[];
  /** The number of running rules that they were planned with. */
  readonly plannedWith: number;
  /** It is unset if nothing was evaluated. A warning then says why. */
  readonly evaluated?: { readonly tenant: string; readonly samples: number };
}

export interface FederationPreview {
  readonly tenant: string;
  /** The header that a scraper has to set. Null for the default tenant. */
  readonly tenantHeader: string | null;
  readonly needsCredentials: boolean;
  /** The URL of a rollup instance. Null if that is the console's own process. */
  readonly target: string | null;
  readonly series: number;
  /** The size in the text format. */
  readonly bytes: number;
  readonly first: readonly {
    readonly name: string;
    readonly labels: LabelPairs;
    /** As text, because JSON has no NaN. */
    readonly value: string;
    readonly timeMs: number | null;
  }[];
}

export interface RulesViews {
  /** A page of the rules with their health, delay and series. Parameters: `filter`, `state` and `page`. */
  readonly rules: View<
    RuleList,
    { filter?: string | undefined; state?: string | undefined; page?: string | undefined }
  >;
  /**
   * The verdicts and costs of `text`, planned with the running rules. It is a rule file, a list of rules, one rule or
   * an expression. Optional: `scrapeInterval`.
   */
  readonly ruleTrial: View<
    RuleTrial,
    { text: string; scrapeInterval?: string; range?: string; tenant?: string; perCluster?: string }
  >;
  /**
   * The values of `label` among a `tenant`’s newest series of `metric` or of all, or else the names of their labels.
   */
  readonly seriesNames: View<
    readonly string[],
    { tenant: string; metric?: string | undefined; label?: string | undefined }
  >;
  /** The count, size and first series that `/federate` serves for `match` (repeatable) and `tenant`. */
  readonly federation: View<FederationPreview, { match: readonly string[]; tenant?: string | undefined }>;
}
