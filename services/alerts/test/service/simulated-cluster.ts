import type { Alert, Integration, Notification, Outcome, SendOutcome } from '@tandem/alertmanager';
import { readAlertmanagerConfig } from '@tandem/alertmanager/config';
import { LogError } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { MemoryBudget } from '@tandem/runtime/memory';
import { createMetrics, NO_LOGGER } from '@tandem/runtime/telemetry';
import { type Clock, sleep } from '@tandem/runtime/time';

import type { TargetFlush, TargetOutcome } from '../../src/dispatch/observer.ts';
import type { WriteEpisode } from '../../src/history/episode-recorder.ts';
import type { LocalCopy } from '../../src/import/local-copy.ts';
import { type AlertsConfig, type AlertsService, type AlertsSettings, createAlerts } from '../../src/index.ts';
import type { AlertsLog } from '../../src/service/options.ts';
import { VirtualTime } from '../virtual-time.ts';

export const START_MS = 1_700_000_000_000;

export const SENT: SendOutcome = { outcome: 'sent', answer: '200 OK' };
export const FAILED: SendOutcome = { outcome: 'retry', reason: 'serverError', message: '500' };

/** A delivery as the receiver saw it. */
export interface Delivery {
  readonly instance: string;
  readonly key: string;
  readonly beganMs: number;
  readonly endedMs: number;
  readonly notification: Notification;
}

/** Decides how the receiver responds to an attempt. */
export type Receiver = (attempt: Omit<Delivery, 'endedMs'>) => {
  readonly afterMs: number;
  readonly outcome: SendOutcome;
};

export interface WorldOptions {
  readonly config?: string;
  readonly receiver?: Receiver;
  readonly settings?: Partial<AlertsSettings>;
  readonly partitions?: number;
  readonly heartbeatMs?: number;
  /** The number of webhooks in each receiver. */
  readonly integrations?: number;
  readonly writeEpisode?: WriteEpisode;
}

export interface ProcessOptions {
  readonly name: string;
  readonly reachable?: (topic: string) => boolean;
  readonly latencyMs?: number;
  readonly skewMs?: number;
  readonly budgetBytes?: number;
  readonly disk?: LocalCopy;
  readonly settings?: Partial<AlertsSettings>;
}

/** The routes that most tests use. */
export const CONFIG = `
route: { receiver: team, group_by: [alertname], group_wait: 1s, group_interval: 20s, repeat_interval: 1h }
receivers: [{ name: team }]
`;

const TOPICS = { alerts: 'alerts', silences: 'silences', nflog: 'nflog', members: 'members' };

const SETTINGS: AlertsSettings = {
  cluster: 'main',
  clusterDisabled: false,
  peerTimeoutMs: 5000,
  retentionMs: 432_000_000,
  alertsGcIntervalMs: 1_800_000,
  maintenanceIntervalMs: 900_000,
  settleTimeoutMs: 60_000,
  startDelayMs: 0,
  perAlertnameLimit: 0,
  maxSilences: 0,
  maxSilenceSizeBytes: 0,
  logSilences: false,
  alertNamesInMetrics: false,
  groupKeysInMetrics: false,
  matcherMode: 'default',
  dropLabels: new Set(),
  mode: 'all',
};

/** Time to detect an outage, and the interval for checking whether it is over. */
const LOOK_MS = 200;

/** Full service instances that share an in-memory log, a simulated clock and a receiver. */
export class SimulatedCluster {
  readonly time = new VirtualTime(START_MS);
  /** By how much the clocks of the log and of all instances are wrong. */
  readonly wrongMs = { log: 0, instances: 0 };
  readonly storage = new MemoryLogStorage(() => this.time.nowMs + this.wrongMs.log);
  readonly deliveries: Delivery[] = [];
  readonly flushes: { readonly instance: string; readonly flush: TargetFlush; readonly outcome: TargetOutcome }[] = [];
  /** The killed instances and the times of their deaths. */
  readonly deaths: { readonly instance: string; readonly atMs: number }[] = [];
  readonly #options: WorldOptions;
  #ids = 0;

  constructor(options: WorldOptions = {}) {
    this.#options = options;
    for (const name of Object.values(TOPICS)) {
      this.storage.create({ name, partitions: options.partitions ?? 2, policy: 'compact', maxRecordBytes: 1_000_000 });
    }
  }

  start(options: ProcessOptions): Process {
    return new Process(this, options, this.#options);
  }

  run(ms: number): Promise<void> {
    return this.time.runUntil(this.time.nowMs + ms);
  }

  newId(): string {
    return `id-${this.#ids++}`;
  }
}

/** One process of the service. */
export class Process {
  readonly name: string;
  readonly service: AlertsService;
  readonly metrics = createMetrics({ version: 'test', processMetrics: false });
  /** The warnings that it has logged, with their fields. */
  readonly warnings: string[] = [];
  readonly #world: SimulatedCluster;
  readonly #options: ProcessOptions;
  readonly #receiver: Receiver;
  readonly #integrations: number;
  #isDead = false;

  constructor(
    world: SimulatedCluster,
    options: ProcessOptions,
    { config, receiver, settings, heartbeatMs, integrations = 1, writeEpisode }: WorldOptions,
  ) {
    this.#world = world;
    this.#options = options;
    this.name = options.name;
    this.#integrations = integrations;
    this.#receiver = receiver ?? (() => ({ afterMs: 10, outcome: SENT }));
    this.service = createAlerts({
      ...this.config(config ?? CONFIG),
      log: this.#log(),
      topics: TOPICS,
      settings: { ...SETTINGS, ...settings, ...options.settings },
      instance: { name: options.name, address: `${options.name}:9094`, version: 'test' },
      heartbeatMs,
      writeEpisode,
      budget: new MemoryBudget(options.budgetBytes),
      localCopy: options.disk,
      observers: [
        {
          attempt: () => undefined,
          ended: (flush, outcome) => void world.flushes.push({ instance: this.name, flush, outcome }),
          suppressed: () => undefined,
        },
      ],
      logger: { ...NO_LOGGER, warn: (fields, text) => void this.warnings.push(`${text} ${JSON.stringify(fields)}`) },
      metrics: this.metrics,
      clock: this.#clock(),
      random: () => 0.5,
      newId: () => world.newId(),
    });
    void this.service.start(new AbortController().signal);
  }

  /** Posts alerts, with their labels given as plain objects. */
  post(
    ...alerts: readonly {
      readonly labels: Readonly<Record<string, string>>;
      readonly generatorUrl?: string;
      readonly [time: `${string}AtMs`]: number;
    }[]
  ): Promise<readonly Outcome<Alert>[]> {
    return this.service.backend.putAlerts(
      alerts.map(({ labels, generatorUrl = '', ...times }) => ({
        ...times,
        labels: new Map(Object.entries(labels)),
        annotations: new Map(),
        generatorUrl,
      })),
    );
  }

  /** Simulates a crash, without any cleanup. */
  kill(): void {
    this.#isDead = true;
    this.#world.deaths.push({ instance: this.name, atMs: this.#world.time.nowMs });
  }

  config(text: string): AlertsConfig {
    const read = readAlertmanagerConfig(text);
    if (!read.ok) throw new Error(read.problems.map(({ message }) => message).join('\n'));
    const names = read.config.receivers.map(({ name }) => name);
    const webhooks = (): Integration[] =>
      Array.from({ length: this.#integrations }, (_, index) => this.#webhook(index));
    return { config: read.config, hash: text, integrations: new Map(names.map((name) => [name, webhooks()])) };
  }

  /** A dead process never continues. */
  async #alive(): Promise<void> {
    if (this.#isDead) await new Promise(() => undefined);
  }

  #clock(): Clock {
    const clock = this.#world.time.clock(this.#options.skewMs);
    return {
      now: () => clock.now() + this.#world.wrongMs.instances,
      schedule: (run, delayMs) => clock.schedule(() => void this.#alive().then(run), delayMs),
    };
  }

  #log(): AlertsLog {
    const log = new MemoryLog(this.#world.storage);
    const { reachable = () => true, latencyMs = 5 } = this.#options;
    const { time } = this.#world;
    const pause = async (ms: number): Promise<void> => {
      await time.pause(ms);
      await this.#alive();
    };
    const reach = async (topic: string): Promise<void> => {
      await pause(latencyMs);
      if (reachable(topic)) return;
      await pause(LOOK_MS);
      throw new LogError('unavailable', 'cannot reach the log');
    };
    return {
      partitions: async (topic) => {
        await reach(topic);
        return log.partitions(topic);
      },
      bounds: async (topic, partition) => {
        await reach(topic);
        return log.bounds(topic, partition);
      },
      append: async (records) => {
        await reach(records[0]?.topic ?? '');
        return log.append(records);
      },
      read: async function* (request) {
        for await (const batch of log.read(request)) {
          await pause(latencyMs);
          while (!reachable(request.topic)) await pause(LOOK_MS);
          yield batch;
        }
      },
    };
  }

  #webhook(index: number): Integration {
    return {
      type: 'webhook',
      index,
      sendResolved: true,
      send: async (notification, signal) => {
        const { time, deliveries } = this.#world;
        const { groupKey } = notification.target;
        const attempt = { instance: this.name, key: groupKey, beganMs: time.nowMs, notification };
        const { afterMs, outcome } = this.#receiver(attempt);
        const reached = await sleep(afterMs, signal, time.clock());
        // An accepted request counts as delivered even if the sender dies before the response.
        if (reached && outcome.outcome === 'sent') deliveries.push({ ...attempt, endedMs: time.nowMs });
        await this.#alive();
        return reached ? outcome : { outcome: 'retry', reason: 'contextDeadlineExceeded', message: 'too late' };
      },
    };
  }
}
