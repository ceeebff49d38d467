import {
  type Alert,
  type Group,
  type Member,
  type Outcome,
  type PostedAlert,
  type Route,
  type Silence,
  type WantedSilence,
} from '@tandem/alertmanager';

/** The current reasons why an alert is suppressed. Both lists are sorted. */
export interface AlertSuppression {
  /** Silence IDs. */
  readonly silencedBy: readonly string[];
  /** Fingerprints of the inhibiting alerts. */
  readonly inhibitedBy: readonly string[];
}

export type SetSilenceOutcome =
  | { readonly kind: 'set'; readonly id: string }
  /** The error is Alertmanager's, without the `invalid silence: ` prefix. */
  | { readonly kind: 'invalid'; readonly error: string }
  | { readonly kind: 'not-found' }
  /** The number or size limit for silences was exceeded. The error is Alertmanager's. */
  | { readonly kind: 'limited'; readonly error: string }
  /** The log is unavailable, and silences are stored nowhere else. */
  | { readonly kind: 'log-away'; readonly error: string };

export type ExpireSilenceOutcome = 'expired' | 'already-expired' | 'not-found' | 'log-away';

export interface ConfigInForce {
  /** The `config.original` field: the configuration as Alertmanager marshals it, with secrets masked. */
  readonly original: string;
  readonly root: Route;
  /** Receivers in file order. */
  readonly receivers: readonly { readonly name: string; readonly labels: ReadonlyMap<string, string> }[];
}

/** The service as API v2 sees it. Times are log time, Unix ms. */
export interface ApiBackend {
  now(): number;
  config(): ConfigInForce;
  /** Returns one outcome per alert, in order, once the alerts are in the log or buffered because it is unavailable. */
  putAlerts(posted: readonly PostedAlert[]): Promise<readonly Outcome<Alert>[]>;
  /** Returns all known alerts, including resolved ones. */
  alerts(): Iterable<Alert>;
  groups(): Iterable<Group>;
  suppressionOf(alert: Alert): AlertSuppression;
  /** Returns the names of the time intervals that currently mute a group. */
  mutedBy(group: Group): readonly string[];
  silences(): Iterable<Silence>;
  silence(id: string): Silence | undefined;
  setSilence(id: string | undefined, wanted: WantedSilence): Promise<SetSilenceOutcome>;
  expireSilence(id: string): Promise<ExpireSilenceOutcome>;
  /** The live instances, this one included. */
  members(): readonly Member[];
  /** Returns `disabled` if `--cluster.listen-address` is empty, and `settling` while the log is loading. */
  clusterStatus(): 'ready' | 'settling' | 'disabled';
  /** Reports whether the log has been read to the end since startup. Lists are incomplete until then. */
  isLoaded(): boolean;
  /** Waits up to a few seconds for the log to load. */
  waitUntilLoaded(): Promise<boolean>;
  /** Name of this instance, and when it started. */
  readonly self: { readonly name: string; readonly startedAtMs: number };
}
