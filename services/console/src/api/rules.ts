import type { Health, View } from './common.ts';

type LabelPairs = readonly (readonly [name: string, value: string])[];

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
  /** Empty for the outputs of stream aggregations, and for raw series that are federated. */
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
  /** The place is in the expression. Columns start at 1 and count characters. */
  readonly refusal?: {
    readonly reason: string;
    readonly at: { readonly lineText: string; readonly column: number; readonly length: number };
  };
  /** The estimate for a number of series that the rule reads. */
  readonly cost?: { readonly series: number; readonly memoryBytes: number; readonly logBytes: number };
  readonly warnings: readonly string[];
}

export interface RuleTrial {
  /** Why Prometheus would reject the text, each as `line:column: message`. If there are any, there are no rules. */
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
  readonly rules: readonly TriedRule[];
  /** The number of running rules that they were planned with. */
  readonly plannedWith: number;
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
  readonly rules: View<
    RuleList,
    { filter?: string | undefined; state?: string | undefined; page?: string | undefined }
  >;
  /** `text` is a rule file, a list of rules, one rule or an expression. */
  readonly ruleTrial: View<RuleTrial, { text: string; scrapeInterval?: string }>;
  readonly federation: View<FederationPreview, { match: readonly string[]; tenant?: string | undefined }>;
}
