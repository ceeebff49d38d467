import {
  type Alert,
  buildRoutes,
  GroupTable,
  Inhibitor,
  type Integration,
  type Notification,
  type Route,
  type RouteSpec,
  type SendOutcome,
  SilenceTable,
  type Suppression,
  TimeIntervals,
} from '@tandem/alertmanager';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { quietSupervisor } from '@tandem/runtime/lifecycle';
import { sleep } from '@tandem/runtime/time';

import { type DispatchContext, Dispatcher } from '../../src/dispatch/dispatcher.ts';
import type { TargetFlush, TargetOutcome } from '../../src/dispatch/observer.ts';
import type { NotificationTopic } from '../../src/nflog/notification-topic.ts';
import { AlertsState } from '../../src/state/alerts-state.ts';
import { openNotificationTopic } from '../nflog/open-topic.ts';
import { type NetworkConditions, UnreliableLog } from '../unreliable-log.ts';
import { VirtualTime } from '../virtual-time.ts';

export const START_MS = 1_700_000_000_000;

/** A delivery as the receiver saw it. */
export interface Delivery {
  readonly instance: string;
  readonly key: string;
  readonly beganMs: number;
  readonly endedMs: number;
  readonly notification: Notification;
}

/** Decides how the receiver responds to an attempt. */
export type Receiver = (delivery: Omit<Delivery, 'endedMs'>) => {
  readonly afterMs: number;
  readonly outcome: SendOutcome;
};

export const SENT: SendOutcome = { outcome: 'sent', answer: '200 OK' };
export const FAILED: SendOutcome = { outcome: 'retry', reason: 'serverError', message: '500' };

export interface InstanceOptions {
  readonly name: string;
  readonly position: () => number;
  readonly network?: Partial<NetworkConditions>;
  readonly skewMs?: number;
  readonly random?: () => number;
  readonly handledUntilMs?: number;
}

export interface HarnessOptions {
  readonly route?: Partial<RouteSpec>;
  readonly peerTimeoutMs?: number;
  readonly receiver?: Receiver;
  readonly sendResolved?: boolean;
  /** The number of the receiver's webhooks. The default is one. */
  readonly integrations?: number;
}

/** Dispatchers that share a simulated log, clock and receiver. */
export class Harness {
  readonly time = new VirtualTime(START_MS);
  readonly storage = new MemoryLogStorage(() => this.time.nowMs);
  readonly deliveries: Delivery[] = [];
  /** The outcomes of all flushes, in order. */
  readonly flushes: { readonly instance: string; readonly flush: TargetFlush; readonly outcome: TargetOutcome }[] = [];
  readonly suppressions: Suppression[] = [];
  readonly errors: unknown[] = [];
  readonly root: Route;
  readonly #options: HarnessOptions;

  constructor(options: HarnessOptions = {}) {
    this.#options = options;
    this.storage.create({ name: 'nflog', partitions: 2, policy: 'compact', maxRecordBytes: 1_000_000 });
    this.root = buildRoutes({
      receiver: 'team',
      groupBy: ['alertname'],
      groupWaitMs: 1000,
      groupIntervalMs: 20_000,
      repeatIntervalMs: 3_600_000,
      matchers: [],
      continue: false,
      muteTimeIntervals: [],
      activeTimeIntervals: [],
      labels: new Map(),
      routes: [],
      ...options.route,
    });
  }

  /** Creates an instance that follows the log. */
  async instance(options: InstanceOptions): Promise<Instance> {
    const opening = Instance.open(this, options, this.#options);
    await this.run(0);
    return opening;
  }

  run(ms: number): Promise<void> {
    return this.time.runUntil(this.time.nowMs + ms);
  }
}

interface Life {
  dead: boolean;
  readonly stopping: AbortController;
}

interface InstanceParts extends HarnessOptions {
  readonly log: NotificationTopic;
  readonly life: Life;
}

/** The dispatching part of one instance. */
export class Instance {
  readonly dispatcher: Dispatcher;
  readonly groups: GroupTable;
  readonly silences = new SilenceTable();
  readonly name: string;
  readonly #life: Life;
  readonly #harness: Harness;
  #claims = 0;

  private constructor(harness: Harness, options: InstanceOptions, { log, life, ...rest }: InstanceParts) {
    this.#harness = harness;
    this.#life = life;
    this.name = options.name;
    this.groups = new GroupTable(harness.root);
    const receiver: Receiver = rest.receiver ?? (() => ({ afterMs: 10, outcome: SENT }));
    const webhooks = Array.from({ length: rest.integrations ?? 1 }, (_, index) =>
      this.#webhook(index, receiver, rest.sendResolved ?? true),
    );
    const routing = {
      groups: this.groups,
      inhibitor: new Inhibitor([]),
      times: new TimeIntervals([]),
      integrations: new Map([[harness.root.options.receiver, webhooks]]),
    };
    const context: DispatchContext = {
      state: new AlertsState(this.name, this.silences, 0),
      writer: { flush: () => Promise.resolve(true) },
      silences: this.silences,
      hearing: {
        mayHaveMissed: () => false,
        needsReading: () => false,
        needsHeartbeat: () => false,
        awaitsPeer: () => false,
        isOutOfTouch: () => false,
      },
      catchUp: () => Promise.resolve(),
      position: options.position,
      peerTimeoutMs: rest.peerTimeoutMs ?? 5000,
      log,
      clock: harness.time.clock(options.skewMs),
      owner: this.name,
      newClaimId: () => `${this.name}#${this.#claims++}`,
      random: options.random ?? (() => 0.5),
      retentionMs: 432_000_000,
      observer: {
        attempt: () => undefined,
        ended: (flush, outcome) => void harness.flushes.push({ instance: this.name, flush, outcome }),
        suppressed: (_, suppression) => void harness.suppressions.push(suppression),
      },
      graceMs: 3000,
      onError: (error) => void harness.errors.push(error),
    };
    this.dispatcher = new Dispatcher(routing, context, options.handledUntilMs);
    life.stopping.signal.addEventListener('abort', () => this.dispatcher.stop());
  }

  static async open(harness: Harness, options: InstanceOptions, harnessOptions: HarnessOptions): Promise<Instance> {
    const life: Life = { dead: false, stopping: new AbortController() };
    const { reachable = () => true, latencyMs = () => 5 } = options.network ?? {};
    let isOpen = false;
    const unreliable = new UnreliableLog(new MemoryLog(harness.storage), harness.time, {
      reachable: () => !isOpen || (!life.dead && reachable()),
      latencyMs: () => (isOpen ? latencyMs() : 0),
    });
    const log = await openNotificationTopic({
      reader: unreliable,
      appender: unreliable,
      topic: 'nflog',
      cluster: 'main',
      clock: harness.time.clock(options.skewMs),
      timeoutMs: 3000,
      retryMs: 1000,
      signal: life.stopping.signal,
      onError: (error) => void harness.errors.push(error),
      supervisor: quietSupervisor(harness.time.clock(options.skewMs)),
      onReadError: () => undefined,
      onUnreadable: (_, problem) => void harness.errors.push(problem),
      onTooLarge: (target) => void harness.errors.push(target),
    });
    isOpen = true;
    return new Instance(harness, options, { ...harnessOptions, log, life });
  }

  /** Simulates reading an alert that was just appended. */
  put(alert: Alert): void {
    if (this.#life.dead) return;
    const opened = this.groups.put(alert, this.#harness.time.nowMs);
    this.dispatcher.updateTimers(opened.map(({ id }) => ({ kind: 'opened', id })));
  }

  /** Simulates a crash, without any cleanup. */
  kill(): void {
    this.#life.dead = true;
    this.#life.stopping.abort();
  }

  async stop(): Promise<void> {
    this.#life.stopping.abort();
    await this.dispatcher.stopped();
  }

  #webhook(index: number, receiver: Receiver, sendResolved: boolean): Integration {
    return {
      type: 'webhook',
      index,
      sendResolved,
      send: async (notification, signal) => {
        const { time, deliveries } = this.#harness;
        const beganMs = time.nowMs;
        const { groupKey } = notification.target;
        const attempt = { instance: this.name, key: groupKey, beganMs, notification };
        const { afterMs, outcome } = receiver(attempt);
        const reached = await sleep(afterMs, this.#life.dead ? new AbortController().signal : signal, time.clock());
        // An accepted request counts as delivered even if the sender dies before the response.
        if (reached && outcome.outcome === 'sent') deliveries.push({ ...attempt, endedMs: time.nowMs });
        if (this.#life.dead) return new Promise(() => undefined);
        return reached ? outcome : { outcome: 'retry', reason: 'contextDeadlineExceeded', message: 'too late' };
      },
    };
  }
}

/** An alert that fires from now on for an hour. */
export function firing(time: VirtualTime, labels: Readonly<Record<string, string>>, own: Partial<Alert> = {}): Alert {
  return {
    labels: new Map(Object.entries(labels)),
    annotations: new Map(),
    startsAtMs: time.nowMs,
    endsAtMs: time.nowMs + 3_600_000,
    updatedAtMs: time.nowMs,
    timeout: false,
    generatorUrl: '',
    ...own,
  };
}
