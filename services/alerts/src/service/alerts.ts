import type { ConditionalLabelDrop } from '@tandem/alertmanager';
import { describeError } from '@tandem/runtime/errors';
import { CANCELLED, type Clock, Deadline, sleep } from '@tandem/runtime/time';

import type { ApiBackend } from '../api/backend.ts';
import { type DispatchContext, Dispatcher } from '../dispatch/dispatcher.ts';
import { FailureLog } from '../dispatch/failure-log.ts';
import { type AlertsConfig, createRouting, type Routing } from '../dispatch/routing.ts';
import { unexpired } from '../import/snapshot-import.ts';
import type { FollowedTopic } from '../log/followed-topic.ts';
import { DISPATCHER_METRICS, INTAKE_METRICS, SILENCE_METRICS } from '../metrics/alerts.ts';
import { NFLOG_METRICS } from '../metrics/nflog.ts';
import { measuredNotificationLog } from '../nflog/notification-log.ts';
import { withLogTimeout } from '../time/log-timeout.ts';
import { serviceBackend } from './api-backend.ts';
import { registerGauges } from './gauges.ts';
import { createIntake, type Intake } from './intake.ts';
import { type AlertsOptions, type AlertsService, DEFAULT_HEARTBEAT_MS } from './options.ts';
import { createStores, type Running, type Stores } from './stores.ts';

/** Interval at which the state looks for records that are missing from the log. */
const REPAIR_INTERVAL_MS = 1000;
/** A start goes on without the log once that has not answered for this long, which allows for connecting. */
const NO_ANSWER_MS = 5000;
/** Deadline for the whole shutdown. */
const STOP_MS = 5000;
/** The part of that deadline in which notifications in flight may finish. */
const GRACE_MS = 3000;
/** The part of that deadline that the final appends may use. */
const LAST_APPEND_MS = 1000;

/** Creates the alerts service. It does nothing until `start` is called. */
export function createAlerts(options: AlertsOptions): AlertsService {
  return new Alerts(options);
}

class Alerts implements AlertsService {
  readonly name = 'alerts';
  readonly stopDeadlineMs = STOP_MS;
  readonly backend: ApiBackend;
  readonly clock: Clock;
  readonly #options: AlertsOptions;
  readonly #stores: Stores;
  readonly #intake: Intake;
  readonly #context: DispatchContext;
  /** Stops the periodic tasks. */
  readonly #stopping = new AbortController();
  /** Stops all reading and writing. It is aborted last. */
  readonly #closed = new AbortController();
  /** Wakes the requests that wait for the first dispatcher. */
  readonly #ready = new AbortController();
  readonly #counts;
  readonly #nflogCounts;
  #routing: Routing;
  #dropBeside: readonly ConditionalLabelDrop[];
  /** Stopped dispatchers that still have notifications in flight. */
  readonly #draining = new Set<Promise<void>>();
  /** Undefined until the log is loaded, or the start has stopped waiting for it. */
  #dispatcher: Dispatcher | undefined;
  #isLoaded = false;
  /** The time up to which silences have been collected. */
  #collectedMs: number | undefined;

  constructor(options: AlertsOptions) {
    this.#options = options;
    this.#dropBeside = options.settings.dropBeside ?? [];
    this.#nflogCounts = options.metrics.instruments(NFLOG_METRICS);
    this.#counts = { ...options.metrics.instruments(INTAKE_METRICS), ...options.metrics.instruments(SILENCE_METRICS) };
    this.#routing = createRouting(options);
    const running: Running = {
      routing: () => this.#routing,
      dispatcher: () => this.#dispatcher,
      dropBeside: () => this.#dropBeside,
      isLoaded: () => this.#isLoaded,
      ready: this.#ready.signal,
    };
    this.#stores = createStores(options, this.#closed.signal, running);
    this.clock = this.#stores.clock;
    this.#context = dispatchContext(options, this.#stores);
    this.#intake = createIntake(options, this.#stores, running);
    this.backend = serviceBackend(options, this.#stores, running, this.#intake);
    registerGauges({ options, stores: this.#stores, backend: this.backend, running });
  }

  start(): void {
    this.#adoptLocalCopy();
    void this.#load();
    void this.#every('alerts pulse', REPAIR_INTERVAL_MS, () => this.#pulse());
    void this.#every('alerts heartbeats', this.#options.heartbeatMs ?? DEFAULT_HEARTBEAT_MS, () =>
      this.#sendHeartbeat(),
    );
    void this.#every('alerts repair', REPAIR_INTERVAL_MS, () => this.#repairLog());
    const { alertsGcIntervalMs, maintenanceIntervalMs } = this.#options.settings;
    void this.#every('alerts collection', alertsGcIntervalMs, () => this.#collectAlerts());
    void this.#every('alerts maintenance', maintenanceIntervalMs, () => this.#maintain());
  }

  hasAlert(fingerprint: string): boolean {
    return this.#stores.state.alerts.get(fingerprint) !== undefined;
  }

  reload(config: AlertsConfig): void {
    this.#stores.membership.configHash = config.hash;
    this.#routing = createRouting(config);
    if (this.#dispatcher !== undefined) this.#startDispatcher(this.#stopDispatcher());
  }

  dropBeside(labels: readonly ConditionalLabelDrop[]): void {
    this.#dropBeside = labels;
  }

  async stop(): Promise<void> {
    const { membership, writer, savers } = this.#stores;
    this.#stopping.abort();
    this.#ready.abort(CANCELLED);
    this.#stopDispatcher();
    await Promise.all(this.#draining);
    const limit = { clock: this.clock, timeoutMs: LAST_APPEND_MS, signal: this.#closed.signal };
    const lastWrites = [writer.flush(), membership.leave(), savers.silences.saved(), savers.nflog.saved()];
    await withLogTimeout(() => Promise.allSettled(lastWrites), limit);
    this.#closed.abort();
    this.#stores.room.close();
  }

  #adoptLocalCopy(): void {
    const { localCopy, settings } = this.#options;
    for (const stored of localCopy?.takeStored() ?? []) {
      const { silences, entries } = unexpired(stored, this.clock.now(), settings.retentionMs);
      this.#stores.silences.restore(silences);
      this.#stores.nflog.adopt(entries);
    }
  }

  /** A copy is trusted only while it is recent, so it is also written when nothing has changed. */
  #renewLocalCopy(): void {
    for (const saver of Object.values(this.#stores.savers)) saver.changed();
  }

  /** Loads the log and starts dispatching. If the log is away or too slow, dispatching starts from the local copy. */
  async #load(): Promise<void> {
    const loading = this.#readLog();
    const settling = new Deadline(this.#options.settings.settleTimeoutMs, this.#stopping.signal, this.clock);
    await Promise.race([loading, this.#whileLogAnswers(settling.signal)]);
    settling.cancel();
    if (this.#stopping.signal.aborted) return;
    if (!this.#isLoaded) {
      this.#options.logger.warn({}, 'cannot read the log, notifying from partial state');
      this.#startDispatcher();
      await loading;
      if (this.#isStopping()) return;
      // Regroup, now that all of the state is known.
      this.#stopDispatcher();
      this.#routing = createRouting(this.#routing);
    }
    this.#startDispatcher();
    this.#renewLocalCopy();
    this.#options.logger.info({ alerts: this.#stores.state.alerts.size }, 'loaded alerts from the log');
    await this.#stores.nflog.share();
  }

  /** Resolves once the log has stopped answering for some partition, or the signal aborts. */
  async #whileLogAnswers(signal: AbortSignal): Promise<void> {
    const { clock } = this;
    const answers = async (timeout: AbortSignal): Promise<boolean> => {
      while (await sleep(REPAIR_INTERVAL_MS, timeout, clock)) {
        if ((await Promise.all(this.#topics.map((topic) => topic.answers()))).every(Boolean)) return true;
      }
      return false;
    };
    while (await withLogTimeout(answers, { clock, timeoutMs: NO_ANSWER_MS, signal }));
  }

  get #topics(): readonly FollowedTopic[] {
    const { alertsTopic, silences, membership, nflog } = this.#stores;
    return [alertsTopic, silences.topic, membership.topic, nflog.topic];
  }

  async #readLog(): Promise<void> {
    const { membership } = this.#stores;
    const topics = this.#topics;
    await Promise.all([
      ...topics.map((topic) => topic.follow()),
      membership.topic.readAllToEnd().then(() => {
        this.#collectedMs = membership.othersSeenAtMs ?? this.clock.now();
        return membership.sendHeartbeat();
      }),
    ]);
    await Promise.all(topics.map((topic) => topic.readAllToEnd()));
    await this.#import();
    this.#isLoaded = !this.#closed.signal.aborted;
  }

  async #import(): Promise<void> {
    const { importInto, logger } = this.#options;
    const { silences, nflog } = this.#stores;
    try {
      await importInto?.({ silences, nflog, nowMs: this.clock.now() });
    } catch (error) {
      logger.error({ error: describeError(error) }, 'cannot import external state');
    }
  }

  /**
   * Starts a dispatcher for the current routing. Unless it takes the ticks over from another one, it makes up for the
   * last tick of every group, because a process may have died during that flush.
   */
  #startDispatcher(handledUntilMs?: number): void {
    this.#dispatcher = new Dispatcher(this.#routing, this.#context, handledUntilMs);
    this.#dispatcher.start();
    this.#ready.abort(CANCELLED);
  }

  /** Returns the log time up to which the dispatcher handled its ticks. Its sends finish in the background. */
  #stopDispatcher(): number | undefined {
    if (this.#dispatcher === undefined) return undefined;
    const handledUntilMs = this.#dispatcher.stop();
    const ending: Promise<void> = this.#dispatcher.stopped().finally(() => this.#draining.delete(ending));
    this.#draining.add(ending);
    return handledUntilMs;
  }

  /** An instance that cannot append its alerts sends no heartbeat, so that it counts as being without the log. */
  async #sendHeartbeat(): Promise<void> {
    const { writer, membership } = this.#stores;
    if (!writer.isStuck) await membership.sendHeartbeat();
  }

  #pulse(): void {
    const { hearing } = this.#stores;
    this.#intake.pulse();
    this.#dispatcher?.reviewDoubts();
    if (hearing.isDeaf) this.#dispatcher?.ownersChanged();
  }

  async #repairLog(): Promise<void> {
    const { state, room, writer, silences, acknowledgementEnds } = this.#stores;
    if (this.#isLoaded) {
      state.collectEarly(room.crowding(), this.clock.now());
      const changes = state.repairLog(this.clock.now());
      this.#dispatcher?.updateTimers(changes);
    }
    if (state.outbox.size > 0) await writer.flush();
    if (this.#isLoaded) await Promise.all([silences.share(), acknowledgementEnds.expire()]);
  }

  async #collectAlerts(): Promise<void> {
    const { state, writer } = this.#stores;
    if (!this.#isLoaded || !this.#isFirst()) return;
    const changes = state.collect(this.clock.now());
    this.#dispatcher?.updateTimers(changes);
    await writer.flush();
  }

  async #maintain(): Promise<void> {
    const { silences, membership } = this.#stores;
    const nowMs = this.#nextCollectedMs();
    this.#renewLocalCopy();
    if (!this.#isLoaded || !this.#isFirst()) return;
    const { topics } = this.#options;
    this.#counts.maintenance.inc();
    const removed = await silences.collect(nowMs);
    if (removed === undefined) this.#counts.maintenanceErrors.inc();
    this.#counts.collected.inc({ topic: topics.silences }, removed ?? 0);
    this.#nflogCounts.maintenance.inc();
    const removedEntries = await this.#collectEntries();
    if (removedEntries === undefined) this.#nflogCounts.maintenanceErrors.inc();
    this.#counts.collected.inc({ topic: topics.nflog }, removedEntries ?? 0);
    await membership.collect();
  }

  /** A deleted silence is gone for good, so this follows a clock that leaps ahead only at twice the usual speed. */
  #nextCollectedMs(): number {
    const lastMs = this.#collectedMs ?? this.clock.now();
    this.#collectedMs = Math.min(this.clock.now(), lastMs + 2 * this.#options.settings.maintenanceIntervalMs);
    return this.#collectedMs;
  }

  async #collectEntries(): Promise<number | undefined> {
    // Only the groups show which entries are still needed.
    if (this.#dispatcher === undefined) return 0;
    const nowMs = this.clock.now();
    const { kept, dropped } = this.#dispatcher.owedResolutions(nowMs);
    if (dropped > 0) {
      this.#nflogCounts.resolutionsDropped.inc({ reason: 'too-many-owed' }, dropped);
      this.#options.logger.warn({ dropped }, 'too many resolutions are owed, so the oldest will not be sent');
    }
    return this.#stores.nflog.collect(nowMs, kept);
  }

  /** Only the first instance collects garbage. */
  #isFirst(): boolean {
    return this.#stores.membership.position() === 0;
  }

  #isStopping(): boolean {
    return this.#stopping.signal.aborted;
  }

  #every(name: string, intervalMs: number, work: () => unknown): Promise<void> {
    const task = { name, problem: 'a periodic task has failed', signal: this.#stopping.signal, isVital: true };
    return this.#stores.supervisor.repeat(task, { intervalMs }, work);
  }
}

function dispatchContext(options: AlertsOptions, stores: Stores): DispatchContext {
  const observers = [...options.observers, stores.recorder.observer];
  const { settings, instance, random, newId, logger, metrics } = options;
  const { clock, nflog, membership, hearing, silences, state, writer, alertsTopic } = stores;
  const { failedFlushes } = metrics.instruments(DISPATCHER_METRICS);
  const { resolutionsDropped } = metrics.instruments(NFLOG_METRICS);
  const failures = new FailureLog(logger, clock);
  const hasOwners = settings.mode === 'owners';
  return {
    clock,
    log: measuredNotificationLog(nflog, metrics, clock),
    silences: silences.table,
    state,
    writer,
    owner: instance.name,
    newClaimId: newId,
    random,
    hearing,
    catchUp: async () => {
      const nowMs = clock.now();
      if (await alertsTopic.readAllInTime()) hearing.readAlertsUpTo(nowMs);
    },
    // An instance that has failed steps back, or it might win the claim at every tick.
    position: (hasFailed) =>
      (hasOwners ? 0 : membership.position()) + Number(hasFailed && membership.live().length > 1),
    // Without the log, an owner may be dead or may lack the alerts.
    owns: hasOwners ? (group) => hearing.isDeaf || membership.owns(group.group.key) : undefined,
    peerTimeoutMs: settings.peerTimeoutMs,
    retentionMs: settings.retentionMs,
    graceMs: GRACE_MS,
    notBeforeMs: settings.startDelayMs === 0 ? undefined : clock.now() + settings.startDelayMs,
    startDelayMs: settings.startDelayMs,
    observer: {
      suppressed: (...args) => observers.forEach((observer) => observer.suppressed(...args)),
      attempt: (flush, outcome, ...more) => {
        failures.attempt(flush, outcome);
        for (const observer of observers) observer.attempt(flush, outcome, ...more);
      },
      ended: (...args) => observers.forEach((observer) => observer.ended(...args)),
    },
    onUntoldDropped: (count) => resolutionsDropped.inc({ reason: 'never-told' }, count),
    onError: (error, group) => {
      failedFlushes.inc();
      logger.error({ group: group.group.key, error: describeError(error) }, 'flush ended with an error');
    },
  };
}
