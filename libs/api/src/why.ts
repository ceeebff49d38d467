import type { Health, View } from './common.ts';
import type { AlertEpisode, RuleRun } from './rules.ts';

/** The step at which an alert's way to a receiver has ended, with the health by which it is shown. */
export const CAUSES = {
  'no rule': 'warning',
  'alerting is off': 'warning',
  'rule fails': 'failing',
  'not evaluated': 'warning',
  waits: 'warning',
  'no series': 'warning',
  'condition false': 'idle',
  'no alert': 'idle',
  pending: 'warning',
  interrupted: 'idle',
  'over before it was sent': 'warning',
  dropped: 'warning',
  silenced: 'idle',
  inhibited: 'idle',
  fired: 'warning',
  told: 'ok',
} as const satisfies Record<string, Health>;

export type Cause = keyof typeof CAUSES;

export interface WhyEvaluation {
  readonly timeMs: number;
  readonly state: 'pending' | 'firing' | 'kept firing' | 'ended';
  /** It is null if the expression had no result for the alert. */
  readonly value: string | null;
  /** Why the rule failed, or the empty string. */
  readonly error: string;
  /** When the log got the result. */
  readonly recordedAtMs: number;
}

/** A replica that sent samples which the rule read. Its names are empty for a sender that is no pair. */
export interface WhySupplier {
  readonly cluster: string;
  readonly replica: string;
  readonly samples: number;
  readonly firstMs: number;
  readonly lastMs: number;
  /** The series of its last sample, as a selector. */
  readonly series: string;
}

/** An episode with the id by which it can be asked about. */
export type KnownEpisode = AlertEpisode & { readonly id: string };

/** Why an alert fired, or did not. Times within sentences are RFC 3339 in UTC. */
export interface AlertWhy {
  readonly name: string;
  readonly tenant: string;
  readonly atMs: number;
  readonly cause: Cause;
  readonly verdict: string;
  readonly rules: readonly {
    readonly file: string;
    readonly group: string;
    readonly expression: string;
    readonly forSeconds: number;
  }[];
  /** The alert that the verdict is about, with some of the `count` evaluations that had it. */
  readonly alert: (KnownEpisode & { readonly evaluations: readonly WhyEvaluation[]; readonly count: number }) | null;
  /** The first few of the `otherCount` further alerts that match. */
  readonly others: readonly KnownEpisode[];
  readonly otherCount: number;
  /** The rules' values, computed again from the samples in the log. */
  readonly runs: readonly RuleRun[];
  readonly suppliers: readonly WhySupplier[];
  /** Sentences about the elections that changed the supplier. */
  readonly elections: readonly string[];
  /** What became of a firing alert. `filter` has its labels as they were sent. */
  readonly delivery: {
    readonly steps: readonly string[];
    readonly filter: string | null;
    readonly atMs: number;
  } | null;
  /** What the answer lacks. */
  readonly notes: readonly string[];
}

export interface WhyViews {
  /**
   * The answer of `tandem rules why` for `alert`, with matchers in `labels`, `tenant` and `at`. `id` picks one alert,
   * as the link in a notification does.
   */
  readonly whyAlert: View<AlertWhy, Partial<Record<'alert' | 'labels' | 'id' | 'tenant' | 'at', string>>>;
}
