import type { StartRefusal } from '@tandem/admin/last-good';
import type { ConditionalLabelDrop } from '@tandem/alertmanager';
import type { AlertsParts, LabelDrops } from '@tandem/alerts/start';
import type { Log } from '@tandem/log';
import type { Address, Cloneable } from '@tandem/runtime/config';
import type { ReloadAnswer } from '@tandem/runtime/server';
import type { Logger, MetricValues } from '@tandem/runtime/telemetry';
import { withTimeout } from '@tandem/runtime/time';

import type { TandemConfig } from '../../setup/config/schema.ts';
import { VERSION } from '../../version.ts';
import { lendLog, type LogBorrower, type LogOwner } from '../threads/shared-log.ts';
import { lendLogger, type LoggerOwner } from '../threads/shared-telemetry.ts';
import { Thread } from '../threads/thread.ts';
import { borrowRoutes, type RequestOwner, type RouteHead, type RouteOwner } from './shared-routes.ts';

/** A quarter of V8's default. What a storm allocates mostly stays, so more room would only add to its peak. */
const YOUNG_MEGABYTES = 12;
/** How long a question waits for the thread, before the previous answer takes its place. */
const PATIENCE_MS = 1000;
/** A thread that is stuck would send no page, so it counts as dead after this many looks without an answer. */
const MAX_UNANSWERED_LOOKS = 120;
const LOOK_MS = 1000;
/** A thread is ended after this long, which leaves the process time for the rest of its stop. */
const STOP_MS = 7000;

export interface AlertsSetup {
  readonly config: Cloneable<TandemConfig>;
  /** The path of alertmanager.yml. */
  readonly file: string;
  readonly address: Address;
  readonly isTls: boolean;
  readonly drops: LabelDrops;
  /** Names the last good version of the files. Without it none is kept. */
  readonly lastGood: { readonly storagePath: string; readonly configFile: string | undefined } | undefined;
  readonly version: string;
}

/** What the thread has made of alertmanager.yml. */
export interface AlertsFiles {
  readonly templatePatterns: readonly string[];
  readonly refusal: StartRefusal | undefined;
}

/** What the main thread offers. */
export interface AlertsHost extends LogOwner, LoggerOwner, RequestOwner {}

/** What the thread offers. The others follow `create`. */
export interface AlertsWorker extends Pick<AlertsParts, 'putAlerts' | 'readiness'> {
  readonly create: (
    setup: AlertsSetup,
    runningVersion: string,
  ) => Promise<{ readonly routes: readonly RouteHead[]; readonly files: AlertsFiles }>;
  readonly start: () => Promise<void>;
  /** Returns the components that did not stop in time. */
  readonly stop: () => Promise<readonly string[]>;
  readonly reload: () => Promise<{ readonly answer: ReloadAnswer; readonly files: AlertsFiles }>;
  readonly dropBeside: (labels: readonly ConditionalLabelDrop[]) => void;
  readonly metrics: (names?: readonly string[]) => Promise<readonly MetricValues[]>;
}

/** The main thread's side of one thread that runs the alerts service, with a heap of its own. */
export class AlertsThread {
  readonly #thread = new Thread<AlertsWorker & LogBorrower & RouteOwner>({
    entry: 'alerts-worker.js',
    failure: 'cannot handle alerts: their thread has ended',
    isVital: () => false,
    resourceLimits: { maxYoungGenerationSizeMb: YOUNG_MEGABYTES },
  });
  readonly bridge = this.#thread.bridge;
  /** Aborts when it has stopped, or with the error when it has died. */
  readonly ended = this.#thread.ended;
  readonly handle = borrowRoutes(this.bridge);
  readonly readiness = this.#thread.asking<string | undefined>({
    ask: () => this.bridge.call('readiness'),
    initial: 'the log is being read',
    patienceMs: () => PATIENCE_MS,
  });
  readonly #metrics = new Map<string, MetricValues>();
  #unansweredLooks = 0;

  constructor(log: Log, logger: Logger) {
    lendLog(log, this.bridge, this.ended);
    lendLogger(logger, this.bridge);
    this.#look();
  }

  /** Builds the service without starting it. @throws {TandemError} if the configuration is invalid */
  async create(setup: AlertsSetup): ReturnType<AlertsWorker['create']> {
    try {
      return await this.bridge.call('create', setup, VERSION);
    } catch (error) {
      await this.#end();
      throw error;
    } finally {
      this.#thread.keepsProcessAlive(false);
    }
  }

  async start(): Promise<void> {
    this.#thread.keepsProcessAlive(true);
    await this.bridge.call('start');
  }

  /** @throws {Error} if a part of it has not stopped in time */
  async stop(): Promise<void> {
    if (this.ended.aborted) return;
    try {
      const incomplete = await withTimeout(this.bridge.call('stop'), STOP_MS, () => ['their thread']);
      if (incomplete.length > 0) throw new Error(`cannot stop alerts in time: ${incomplete.join(', ')}`);
    } finally {
      await this.#end();
    }
  }

  /** Returns the last values if the thread is busy, and none once it has ended. */
  async metrics(names?: readonly string[]): Promise<readonly MetricValues[]> {
    const ask = async (): Promise<void> => {
      for (const metric of await this.bridge.call('metrics', names)) this.#metrics.set(metric.name, metric);
    };
    // A probe must not wait for a thread that is known to be busy.
    if (this.#unansweredLooks <= 1)
      await this.#thread.asking({ ask, initial: undefined, patienceMs: () => PATIENCE_MS })();
    return this.ended.aborted ? [] : [...this.#metrics.values()].filter(({ name }) => names?.includes(name) ?? true);
  }

  #look(): void {
    if (this.ended.aborted) return;
    if (this.#unansweredLooks === 0) {
      this.bridge.call('readiness').then(
        () => (this.#unansweredLooks = 0),
        () => undefined,
      );
    }
    if (++this.#unansweredLooks > MAX_UNANSWERED_LOOKS) this.#thread.fail(new Error('it does not answer'));
    else setTimeout(() => this.#look(), LOOK_MS).unref();
  }

  #end(): Promise<void> {
    return this.#thread.end('cannot reach the alerts: they have stopped');
  }
}
