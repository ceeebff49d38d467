// The parts of the API's responses that the console reads.

import type { EpisodeFact, EpisodeState, NoisyName } from '@tandem/api/history';

export interface AlertView {
  readonly fingerprint: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly startsAt: string;
  readonly generatorURL?: string;
  readonly status: {
    readonly state: string;
    readonly silencedBy: readonly string[];
    readonly inhibitedBy: readonly string[];
    readonly mutedBy: readonly string[];
  };
}

export interface GroupView {
  readonly labels: Readonly<Record<string, string>>;
  readonly receiver: { readonly name: string };
  readonly alerts: readonly AlertView[];
}

export interface SilenceView {
  readonly id: string;
  readonly status: { readonly state: string };
  readonly matchers: readonly MatcherView[];
  readonly startsAt: string;
  readonly endsAt: string;
  readonly createdBy: string;
  readonly comment: string;
  readonly warning?: string;
  readonly annotations?: Readonly<Record<string, string>>;
}

export interface MatcherView {
  readonly name: string;
  readonly value: string;
  readonly isRegex: boolean;
  readonly isEqual: boolean;
}

export interface StatusView {
  readonly cluster: {
    readonly status: string;
    readonly name?: string;
    readonly peers: readonly { readonly name: string; readonly address: string }[];
  };
  readonly config: { readonly original: string };
  readonly uptime: string;
  readonly versionInfo: Readonly<Record<string, string>>;
}

export interface AcknowledgementView {
  readonly silenceID: string;
  readonly fingerprint: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly by: string;
  readonly comment: string;
  readonly startsAt: string;
  readonly endsAt: string;
  readonly warning?: string | undefined;
}

export interface EpisodeView {
  readonly fingerprint: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly summary: string;
  readonly state: EpisodeState;
  readonly startsAt: string;
  /** Null while it fires. If its end is unknown, this is when it was last seen. */
  readonly endsAt: string | null;
  /** More than 1 if the alert flapped, and this stands for several episodes. */
  readonly count: number;
  readonly facts: readonly EpisodeFact[];
}

/** What every answer about the history says about itself. */
export interface HistoryView {
  /** False while the history is still being read from the log. */
  readonly complete: boolean;
  /** The first few alert names that have lost episodes to a limit. */
  readonly trimmed: readonly string[];
}

export interface EpisodesView extends HistoryView {
  readonly episodes: readonly EpisodeView[];
  readonly nextCursor: string | null;
}

export interface NoisiestView extends HistoryView {
  readonly names: readonly NoisyName[];
  readonly total: number;
}
