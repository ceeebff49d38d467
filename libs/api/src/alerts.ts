import type { Action, Health, View } from './common.ts';

export type AlertState = 'active' | 'silenced' | 'inhibited' | 'muted';
export const ALERT_STATES: readonly AlertState[] = ['active', 'silenced', 'inhibited', 'muted'];

/** A label, with the matcher that selects it. */
export type Label = readonly [name: string, value: string, matcher: string];
export type Annotation = readonly [name: string, value: string];

/** The value of the label `severity`, and how bad it is. */
export interface Severity {
  readonly label: Label | null;
  readonly health: Health;
}

/** Somebody has taken an alert that fires. */
export interface Acknowledgement {
  readonly by: string;
  readonly comment: string;
  readonly endsAtMs: number;
  /** Present while it may be known only to one instance. */
  readonly warning?: string | undefined;
}

/** In a group, its labels and annotations are those that the group does not show. */
export interface Alert {
  readonly fingerprint: string;
  readonly labels: readonly Label[];
  readonly annotations: readonly Annotation[];
  /** Matches all its labels. */
  readonly filter: string;
  readonly startsAtMs: number;
  readonly state: AlertState;
  readonly silencedBy: readonly string[];
  /** It does not change the state, because the alert goes on firing. */
  readonly acknowledgement: Acknowledgement | null;
  /** The names of the alerts that inhibit it, and of the time intervals that mute it. */
  readonly heldBy: readonly string[];
  /** The sender's `generatorURL`, which may be anything. */
  readonly source: string;
}

export interface AlertDetail extends Alert {
  readonly severity: Severity;
  /** Its group with the number of alerts that nobody has taken, if those are not just this one. */
  readonly group: { readonly id: string; readonly free: number } | null;
}

/** An alert is named by its `fingerprint`, or by the `id` and `tenant` in the link of a rule's alert. */
export type AlertChoice = Readonly<Partial<Record<'fingerprint' | 'id' | 'tenant', string>>>;

/** Returns the parameters of a `generatorURL` that comes from one of Tandem's rules. */
export function ruleQuestionOf(source: string): Readonly<Record<string, string>> | undefined {
  const [, query] = source.split('/#/rules/why?');
  if (query === undefined) return undefined;
  const pairs = query.split('&').map((pair) => pair.replaceAll('+', ' ').split('=', 2));
  try {
    return Object.fromEntries(pairs.map(([name = '', value = '']) => [name, decodeURIComponent(value)]));
  } catch {
    return undefined;
  }
}

export interface AlertGroup {
  readonly id: string;
  readonly receiver: string;
  /** That of its worst alert. */
  readonly severity: Severity;
  /** The labels and annotations that all its alerts share. The labels of `group_by` come first. */
  readonly labels: readonly Label[];
  readonly annotations: readonly Annotation[];
  /** Matches the shared labels. */
  readonly filter: string;
  readonly total: number;
  /** How many of its firing alerts nobody has taken, whatever the filter. */
  readonly free: number;
  readonly alerts: readonly Alert[];
}

export interface AlertList {
  /** The alerts that match the filter and the receiver, whichever states are shown. */
  readonly states: Readonly<Record<AlertState, number>>;
  readonly severities: readonly (Severity & { readonly count: number })[];
  readonly receivers: readonly string[];
  readonly total: number;
  readonly groups: readonly AlertGroup[];
}

export type SilenceState = 'active' | 'pending' | 'expired';

export interface Silence {
  readonly id: string;
  readonly state: SilenceState;
  readonly matchers: readonly string[];
  readonly startsAtMs: number;
  readonly endsAtMs: number;
  readonly createdBy: string;
  readonly comment: string;
  /** Present while the silence may be known only to one instance. */
  readonly warning?: string | undefined;
}

/** `unused` silences are active, but match no alert. `current` ones are active or pending. */
export const SILENCE_CHOICES = ['current', 'active', 'pending', 'unused', 'expired'] as const;

export interface SilenceList {
  readonly counts: Readonly<Record<(typeof SILENCE_CHOICES)[number], number>>;
  readonly total: number;
  /** `covers` counts the alerts that it matches now. It is null once it has expired. */
  readonly silences: readonly (Silence & { readonly covers: number | null })[];
}

/** The alerts that some matchers match now. */
export interface Coverage {
  readonly total: number;
  readonly outOf: number;
  /** The worst come first. */
  readonly alerts: readonly (Alert & { readonly severity: Severity })[];
}

export const OUTCOMES = ['sent', 'failed', 'suppressed', 'skipped', 'held', 'stopped'] as const;

export interface Decision {
  readonly timeMs: number;
  readonly outcome: string;
  /** `receiver/integration/index`, or the receiver. */
  readonly target: string;
  readonly instance: string;
  readonly groupLabels: readonly Label[];
  /** Times in it are RFC 3339. */
  readonly summary: string;
  /** The receiver's answers, if an attempt has failed. */
  readonly attempts: readonly { readonly timeMs: number; readonly answer: string }[];
}

export interface DecisionList {
  /** The newest come first. */
  readonly decisions: readonly Decision[];
  readonly hasMore: boolean;
}

/** The answer of `tandem nflog why`. */
export interface WhyTold {
  readonly atMs: number;
  readonly total: number;
  readonly targets: readonly {
    readonly target: string;
    readonly groupLabels: readonly Label[];
    readonly told: 'then' | 'earlier' | 'no';
    readonly verdict: string;
  }[];
  /** Why nothing was decided, if there are no targets. */
  readonly reasons: readonly string[];
}

/** One instance of the alerts service, as it describes itself. */
export interface AlertsStatus {
  /** alertmanager.yml with its defaults, and without its secrets. */
  readonly yaml: string;
  /** Null if it runs without a cluster. */
  readonly name: string | null;
  readonly clusterState: string;
  readonly peers: readonly { readonly name: string; readonly address: string }[];
  readonly startedAtMs: number;
  /** The version of Alertmanager whose API it has. */
  readonly compatibleVersion: string;
}

/** The longest list that a view returns. */
export const MAX_LISTED = 500;

/** Each `filter` holds matchers, or a word to search for. */
type Listing<More extends string> = Readonly<
  { filter: readonly string[] } & Partial<Record<More | 'limit', string | undefined>>
>;

/** The lists are null without an alerts service. */
export interface AlertsViews {
  /**
   * The first `limit` (default 20) groups, or null without an alerts service. It takes the parameters of `#/alerts`.
   * The group with the id `open` lists `rows` alerts.
   */
  readonly alerts: View<AlertList | null, Listing<AlertState | 'receiver' | 'open' | 'rows'>>;
  /** The unresolved alert with a `fingerprint`, or with the `id` and `tenant` of a rule's link. Otherwise null. */
  readonly alert: View<AlertDetail | null, AlertChoice>;
  /** The first `limit` (default 25) silences by `filter` and `state`, with the number of alerts that each matches. */
  readonly silences: View<SilenceList | null, Listing<'state'>>;
  /** The silence with an `id`. */
  readonly silence: View<Silence, Readonly<{ id: string }>>;
  /** The number of alerts that the matchers in `filter` match, and the worst 20. */
  readonly silencePreview: View<Coverage, Readonly<{ filter: string }>>;
  /** The last `limit` (default 25) decisions by `filter`, `receiver` and `outcome`, until 30 minutes after `at`. */
  readonly notifications: View<DecisionList | null, Listing<'receiver' | 'outcome' | 'at'>>;
  /**
   * The answer of `tandem nflog why` for the matchers in `filter` and the time `at`, optionally for one `receiver`.
   */
  readonly whyTold: View<WhyTold, Listing<'receiver' | 'at'>>;
  /** An alerts instance’s peers, and its alertmanager.yml without secrets. It is null without an alerts service. */
  readonly alertsStatus: View<AlertsStatus | null>;
}

export interface SilenceDraft {
  /** The silence to change, or null for a new one. */
  readonly id: string | null;
  readonly filter: string;
  /** Null means now, or the start that the silence has. */
  readonly startsAtMs: number | null;
  /** Such as `2h`, from the start or from now, whichever is later. Empty keeps the end. */
  readonly duration: string;
  /** A user who has logged in cannot choose it. */
  readonly createdBy?: string;
  /** The person's own name. The server writes it before their login, or in place of `createdBy` if they have none. */
  readonly name?: string;
  readonly comment: string;
}

interface SilenceId {
  readonly id: string;
}

type AcknowledgementDraft = Readonly<
  Partial<Record<'fingerprint' | 'group' | 'name' | 'comment' | 'duration', string>>
>;

export interface AcknowledgementActions {
  /**
   * Takes the alert with `fingerprint`, or those of the `group` with that id which nobody has, with `name`, `comment`
   * and `duration`.
   */
  readonly acknowledge: Action<AcknowledgementDraft, { readonly count: number }>;
  /** Takes back the acknowledgement of the alert with `fingerprint`. */
  readonly unacknowledge: Action<{ readonly fingerprint: string }, { readonly count: number }>;
}

export type AlertsActions = SilenceActions & AcknowledgementActions;

export interface SilenceActions {
  /**
   * Makes a silence, or changes the one with `id`, from `filter`, `startsAtMs`, `duration`, `name` and `comment`.
   * `id` and `startsAtMs` may be null. Other matchers make a new silence, and end the old one.
   */
  readonly saveSilence: Action<SilenceDraft, SilenceId>;
  /** Adds `duration` to the end of the silence with `id`. Returns 409 if it has expired. */
  readonly extendSilence: Action<SilenceId & { readonly duration: string }, SilenceId>;
  /** Ends the silence with `id` now. */
  readonly expireSilence: Action<SilenceId, SilenceId>;
}
