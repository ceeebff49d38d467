import { randomUUID } from 'node:crypto';

import {
  acceptAlert,
  type Alert,
  buildRoutes,
  checkSilence,
  expireSilence,
  fingerprint,
  type Group,
  GroupTable,
  Inhibitor,
  type MatcherMode,
  type Member,
  mergeOrReplace,
  type Outcome,
  type PostedAlert,
  type RequestedSilence,
  setSilence,
  type Silence,
  SilenceTable,
  success,
  TimeIntervals,
} from '@tandem/alertmanager';
import {
  type AlertmanagerConfig,
  formatAlertmanagerConfig,
  namedTimeIntervals,
  readAlertmanagerConfig,
  routeSpec,
} from '@tandem/alertmanager/config';
import { createServer, type HttpServer } from '@tandem/runtime/server';
import { createMetrics, NO_LOGGER } from '@tandem/runtime/telemetry';

import type { ActiveConfig, AlertSuppression, ApiBackend } from '../../src/api/backend.ts';
import { apiRoutes, type CorsPolicy } from '../../src/index.ts';
import type { ExpireSilenceOutcome, SetSilenceOutcome } from '../../src/silences/silence-topic.ts';

const MEMBER: Member = { name: 'one', life: '1', address: '127.0.0.1:9094', configHash: '', version: '' };

export interface TestBackendOptions {
  readonly clock?: () => number;
  readonly matcherMode?: MatcherMode;
}

/** An API backend with in-memory tables and no log. */
export class TestBackend implements ApiBackend {
  readonly self = { name: 'one', startedAtMs: 1_700_000_000_000 };
  logUnavailable = false;
  status: 'ready' | 'settling' | 'disabled' = 'ready';
  peers: readonly Member[] = [MEMBER];
  readonly #config: ActiveConfig;
  readonly #times: TimeIntervals;
  readonly #inhibitor: Inhibitor;
  readonly #groups: GroupTable;
  readonly #alerts = new Map<string, Alert>();
  readonly #silences = new SilenceTable();
  readonly #clock: () => number;
  readonly #mode: MatcherMode;
  #lastMs = 0;

  constructor(yaml: string, { clock = () => Date.now(), matcherMode = 'default' }: TestBackendOptions = {}) {
    const config = configOf(yaml);
    this.#mode = matcherMode;
    const root = buildRoutes(routeSpec(config.route));
    this.#clock = clock;
    this.#config = {
      original: formatAlertmanagerConfig(config),
      root,
      receivers: config.receivers.map(({ name, labels }) => ({ name, labels: new Map(labels) })),
    };
    this.#times = new TimeIntervals(namedTimeIntervals(config));
    this.#inhibitor = new Inhibitor(
      config.inhibit_rules.map(({ name, source_matchers: source, target_matchers: target, equal }) => ({
        name,
        source,
        target,
        equal,
      })),
    );
    this.#groups = new GroupTable(root);
  }

  /** The time increases with every call. */
  now(): number {
    this.#lastMs = Math.max(this.#clock(), this.#lastMs + 1);
    return this.#lastMs;
  }

  config(): ActiveConfig {
    return this.#config;
  }

  putAlerts(posted: readonly PostedAlert[]): Promise<readonly Outcome<Alert>[]> {
    return Promise.resolve(posted.map((alert) => this.#put(alert)));
  }

  #put(posted: PostedAlert): Outcome<Alert> {
    const nowMs = this.now();
    const taken = acceptAlert(posted, nowMs, { resolveTimeoutMs: 300_000, mode: this.#mode, dropLabels: new Set() });
    if (!taken.ok) return taken;
    const id = fingerprint(taken.value.labels);
    const alert = mergeOrReplace(this.#alerts.get(id), taken.value, nowMs);
    this.#alerts.set(id, alert);
    this.#groups.put(alert, nowMs);
    this.#inhibitor.put(id, alert);
    return success(alert);
  }

  alerts(): Iterable<Alert> {
    return this.#alerts.values();
  }

  groups(): Iterable<Group> {
    return this.#groups.values();
  }

  suppressionOf({ labels }: Alert): AlertSuppression {
    const nowMs = this.now();
    const source = this.#inhibitor.inhibitedBy(labels, nowMs)?.source;
    const silencedBy = this.#silences.silencedBy(fingerprint(labels), labels, nowMs);
    return { silencedBy, inhibitedBy: source === undefined ? [] : [source] };
  }

  routeLabels({ route }: Group): ReadonlyMap<string, string> {
    return route.options.labels;
  }

  mutedBy({ route }: Group): readonly string[] {
    return this.#times.mutingNames(route.options, this.now());
  }

  silences(): Iterable<Silence> {
    return this.#silences.values();
  }

  silence(id: string): Silence | undefined {
    return this.#silences.get(id);
  }

  /** Stores a silence without validation. */
  addSilence(silence: Silence): void {
    this.#silences.put(silence);
  }

  setSilence(id: string | undefined, wanted: RequestedSilence): Promise<SetSilenceOutcome> {
    return Promise.resolve(this.#set(id, wanted));
  }

  #set(id: string | undefined, wanted: RequestedSilence): SetSilenceOutcome {
    if (this.logUnavailable) return { kind: 'log-unavailable', error: 'the log is unavailable' };
    const known = id === undefined ? undefined : this.#silences.get(id);
    if (id !== undefined && known === undefined) return { kind: 'not-found' };
    const checked = checkSilence(wanted, this.#mode);
    if (!checked.ok) return { kind: 'invalid', error: checked.error };
    const nowMs = this.now();
    const silence = { ...wanted, matcherSets: checked.value, startsAtMs: wanted.startsAtMs ?? nowMs };
    const change = setSilence(known, silence, nowMs, randomUUID());
    if (change.expired !== undefined) this.#silences.put(change.expired);
    this.#silences.put(change.silence);
    return { kind: 'set', id: change.silence.id };
  }

  expireSilence(id: string): Promise<ExpireSilenceOutcome> {
    return Promise.resolve(this.#expire(id));
  }

  #expire(id: string): ExpireSilenceOutcome {
    if (this.logUnavailable) return 'log-unavailable';
    const known = this.#silences.get(id);
    if (known === undefined) return 'not-found';
    const expired = expireSilence(known, this.now());
    if (expired === undefined) return 'already-expired';
    this.#silences.put(expired);
    return 'expired';
  }

  members(): readonly Member[] {
    return this.peers;
  }

  silenceWarning(): undefined {
    return undefined;
  }

  isReady(): boolean {
    return this.status !== 'settling';
  }

  waitUntilReady(): Promise<boolean> {
    return Promise.resolve(this.isReady());
  }

  clusterStatus(): 'ready' | 'settling' | 'disabled' {
    return this.status;
  }
}

function configOf(yaml: string): AlertmanagerConfig {
  const outcome = readAlertmanagerConfig(yaml);
  if (outcome.ok) return outcome.config;
  throw new Error(outcome.problems.map(({ message }) => message).join('\n'));
}

/** Serves the API over HTTP from in-memory tables. */
export async function serve(
  backend: TestBackend,
  matcherMode: MatcherMode = 'default',
  cors?: CorsPolicy,
): Promise<HttpServer> {
  const metrics = createMetrics({ version: '1', processMetrics: false });
  const web = { routePrefix: '', getConcurrency: 0, timeoutMs: 0, ...(cors === undefined ? {} : { cors }) };
  const routes = apiRoutes({ backend, ...web, matcherMode, metrics, version: '1.0.0' });
  const listenAddress = { host: '127.0.0.1', port: 0 };
  const server = createServer({ listenAddress, routes, logger: NO_LOGGER, metrics });
  await server.start();
  return server;
}
