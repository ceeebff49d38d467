import type { RecordReader } from '@tandem/log';
import { TopicFollower } from '@tandem/log/follow';
import { changedKeys } from '@tandem/runtime/config';
import type { Environment } from '@tandem/runtime/http-client';
import type { Supervisor } from '@tandem/runtime/lifecycle';
import type { Instruments, Logger } from '@tandem/runtime/telemetry';
import { type Clock, inTurn, sleep } from '@tandem/runtime/time';

import type { AlertBoard } from './alert-board.ts';
import { alertmanagerDiscoveries } from './alertmanagers.ts';
import { ClusterActivity } from './cluster-activity.ts';
import type { NotifierConfig } from './config.ts';
import type { Discovery } from './destination.ts';
import { Destinations } from './destinations.ts';
import type { NOTIFIER_METRICS } from './metrics.ts';
import { type Handover, isCovered, Notices } from './notices.ts';
import type { NotifierSettings } from './settings.ts';

/** Rounds follow snapshots at once, but no closer than the first of these, and come without them after the second. */
const ROUND_MS = { min: 50, max: 1000 };

export interface TermOptions {
  readonly log: RecordReader;
  /** Full names. */
  readonly topics: { readonly clusters: string };
  readonly settings: () => NotifierSettings;
  /** Finds Tandem's own alerts service. */
  readonly ownService: Discovery;
  /** Whether senders are refused for lack of space. */
  readonly isLogFull?: () => boolean;
  readonly userAgent: string;
  readonly environment: Environment;
  readonly logger: Logger;
  /** Wall clock. */
  readonly clock: Clock;
}

interface TermParts {
  readonly board: AlertBoard;
  readonly isLoaded: () => boolean;
  readonly metrics: Instruments<typeof NOTIFIER_METRICS>;
  readonly before: Handover;
  readonly supervisor: Supervisor;
  readonly signal: AbortSignal;
}

/** The time for which this instance is the one that sends alerts. */
export class Term {
  readonly #options: TermOptions & TermParts;
  readonly #activity = new ClusterActivity();
  readonly #notices: Notices;
  readonly #destinations: Destinations;
  /** The settings that the discoveries were made from. */
  #followed: NotifierConfig | undefined;
  /** Rounds wait for the clusters, without which a silent one's alert would resolve, unless those cannot be read. */
  #mayBegin = false;
  #handover: Handover;
  #reportedAtMs = -Infinity;
  #woken = new AbortController();

  constructor(options: TermOptions & TermParts) {
    const { before, clock } = options;
    this.#options = options;
    this.#handover = before;
    this.#notices = new Notices(before, clock.now());
    this.#destinations = new Destinations({ ...options, inheritedAtMs: before.aliveAtMs });
  }

  /** What the next term has to know. */
  get handover(): Handover {
    return this.#handover;
  }

  /** Brings the next round forward. */
  wake(): void {
    this.#woken.abort(null);
  }

  /** Runs until the signal aborts. */
  async run(): Promise<void> {
    const { log, topics, supervisor, clock, signal, isLoaded, metrics } = this.#options;
    const ending = new AbortController();
    const problem = 'cannot read the clusters, so silent ones go unnoticed';
    const clusters = new TopicFollower({
      log,
      topic: topics.clusters,
      supervisor,
      task: { name: 'read the clusters', problem, signal: ending.signal },
      take: async ({ records, partition }) => {
        for (const record of records) await inTurn(() => this.#activity.add(record, partition));
      },
      onError: () => (this.#mayBegin = true),
    });
    const wake = (): void => this.wake();
    signal.addEventListener('abort', wake);
    void clusters.start();
    try {
      while (await sleep(ROUND_MS.min, signal, clock)) {
        this.#woken = new AbortController();
        this.#mayBegin ||= clusters.isLoaded;
        if (!isLoaded() || !this.#mayBegin) continue;
        this.#round();
        await sleep(ROUND_MS.max, this.#woken.signal, clock);
      }
    } finally {
      signal.removeEventListener('abort', wake);
      this.#destinations.close();
      for (const gauge of [metrics.held, metrics.nowhere, metrics.lateGroups, metrics.silent]) gauge.reset();
      ending.abort();
      await clusters.ended();
    }
  }

  #round(): void {
    const { board, clock, metrics, isLogFull } = this.#options;
    const settings = this.#options.settings();
    const { alerting, isEnabled } = settings;
    if (alerting !== this.#followed && hasOtherDestinations(this.#followed, alerting)) {
      this.#destinations.follow(discoveriesOf(alerting, this.#options));
    }
    this.#followed = alerting;
    const nowMs = clock.now();
    const notices = this.#notices.current(
      { board, settings, clusters: this.#activity, isLogFull: isLogFull?.() === true },
      nowMs,
    );
    this.#destinations.send(notices, settings);
    if (isEnabled) this.#handover = this.#notices.handover(nowMs);
    metrics.held.set(this.#notices.held);
    metrics.nowhere.set(Number(isEnabled && this.#destinations.count === 0));
    if (Math.abs(nowMs - this.#reportedAtMs) < ROUND_MS.max) return;
    this.#reportLateGroups(nowMs);
    this.#reportSilentClusters(settings);
  }

  #reportSilentClusters(settings: NotifierSettings): void {
    const { silent } = this.#options.metrics;
    silent.reset();
    for (const activity of this.#activity.byId.values()) {
      const willPage = this.#destinations.count !== 0 && isCovered(activity, settings);
      silent.set({ user: activity.tenant, cluster: activity.cluster }, Number(willPage));
    }
  }

  /** This visits every lane, so it is not done in every round. */
  #reportLateGroups(nowMs: number): void {
    const { board, metrics } = this.#options;
    const behind = new Map<string, number>();
    this.#reportedAtMs = nowMs;
    for (const group of board.groups) {
      const { file, group: name, timeMs, isFinal } = group.newest;
      if (isFinal) continue;
      const key = `${file};${name}`;
      const isBehind = group.isBehind(nowMs) && !board.isStopped(group, nowMs);
      behind.set(key, Math.max(behind.get(key) ?? 0, isBehind ? nowMs - timeMs : 0));
    }
    metrics.lateGroups.reset();
    for (const [key, behindMs] of behind) metrics.lateGroups.set({ rule_group: key }, behindMs / 1000);
  }
}

export function discoveriesOf(
  alerting: NotifierConfig,
  {
    ownService,
    userAgent,
    environment,
    clock,
  }: Pick<TermOptions, 'ownService' | 'userAgent' | 'environment' | 'clock'>,
): readonly Discovery[] {
  const context = { userAgent, environment, now: () => clock.now() };
  const others = alerting.alertmanagers.flatMap((config) => alertmanagerDiscoveries(config, context));
  return [...(alerting.own_service === false ? [] : [ownService]), ...others];
}

/** A reload that leaves them alone must not depend on DNS answering at that moment. */
export function hasOtherDestinations(before: NotifierConfig | undefined, after: NotifierConfig): boolean {
  return (
    before === undefined || changedKeys(before, after).some((key) => ['alertmanagers', 'own_service'].includes(key))
  );
}
