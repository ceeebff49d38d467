import type {
  Alert,
  Group,
  LabelSet,
  Matcher,
  MatcherMode,
  Member,
  Outcome,
  PostedAlert,
  RequestedSilence,
  Route,
  Silence,
} from '@tandem/alertmanager';
import type { JsonBody } from '@tandem/go/json';
import type { HttpResponse } from '@tandem/runtime/server';

import type { ExpireSilenceOutcome, SetSilenceOutcome } from '../silences/silence-topic.ts';
import { messageResponse } from './responses.ts';

/** The current reasons why an alert is suppressed. Both lists are sorted. */
export interface AlertSuppression {
  /** Silence IDs. */
  readonly silencedBy: readonly string[];
  /** Fingerprints of the inhibiting alerts. */
  readonly inhibitedBy: readonly string[];
}

export interface ActiveConfig {
  /** The `config.original` field: the configuration as Alertmanager marshals it, with secrets masked. */
  readonly original: string;
  readonly root: Route;
  /** Receivers in file order. Their labels include `name`. */
  readonly receivers: readonly { readonly name: string; readonly labels: ReadonlyMap<string, string> }[];
}

/** The service as API v2 sees it. Times are log time, Unix ms. */
export interface ApiBackend {
  now(): number;
  config(): ActiveConfig;
  /** Returns one outcome per alert, in order, once the alerts are in the log or buffered because it is too slow. */
  putAlerts(posted: readonly PostedAlert[]): Promise<readonly Outcome<Alert>[]>;
  /** Returns all known alerts, including resolved ones. It may leave out those that fail one of the matchers. */
  alerts(matchers?: readonly Matcher[]): Iterable<Alert>;
  groups(): Iterable<Group>;
  suppressionOf(alert: Alert): AlertSuppression;
  /** Returns the names of the time intervals that currently mute a group. */
  mutedBy(group: Group): readonly string[];
  /** Returns the labels of a group's route, with their templates rendered. */
  routeLabels(group: Group): LabelSet;
  silences(): Iterable<Silence>;
  silence(id: string): Silence | undefined;
  /** Says so if a silence may be known only to this instance. */
  silenceWarning(id: string): string | undefined;
  setSilence(id: string | undefined, requested: RequestedSilence): Promise<SetSilenceOutcome>;
  expireSilence(id: string): Promise<ExpireSilenceOutcome>;
  /** The live instances, this one included. */
  members(): readonly Member[];
  /** Returns `disabled` if `--cluster.listen-address` is empty, and `settling` while the log is loading. */
  clusterStatus(): 'ready' | 'settling' | 'disabled';
  /** Reports whether the instance notifies, which it does once it has read the log or stopped waiting for it. */
  isReady(): boolean;
  /** Waits up to a few seconds for that. */
  waitUntilReady(): Promise<boolean>;
  /** Name of this instance, and when it started. */
  readonly self: { readonly name: string; readonly startedAtMs: number };
}

/** A request whose path, method and media types have been validated. */
interface OperationRequest {
  readonly query: URLSearchParams;
  /** The `{silenceID}` path parameter, or "". */
  readonly id: string;
  readonly body: JsonBody;
  /** The tenant to which the client is confined, if any. */
  readonly tenant?: string | undefined;
  /** Aborts when the response is no longer needed. */
  readonly signal: AbortSignal;
}

export interface OperationContext {
  readonly backend: ApiBackend;
  readonly matcherMode: MatcherMode;
  /** Tandem's version. */
  readonly version: string;
}

/** Handles one method on one API path. */
export type Operation = (request: OperationRequest, context: OperationContext) => HttpResponse | Promise<HttpResponse>;

/** Delays an operation until the instance is ready. Otherwise a client could conclude that a silence does not exist. */
export function whenReady(operation: Operation): Operation {
  return async (request, context) => {
    if (await context.backend.waitUntilReady()) return operation(request, context);
    const answer = messageResponse(503, 'the log is still loading, try again');
    return { ...answer, headers: { ...answer.headers, 'retry-after': '1' } };
  };
}
