import { EventEmitter, once } from 'node:events';

import { filesMatching } from '@tandem/admin/glob';
import type { StartRefusal } from '@tandem/admin/last-good';
import type { ConditionalLabelDrop } from '@tandem/alertmanager';
import type { AlertsParts } from '@tandem/alerts/start';
import type { Log } from '@tandem/log';
import { describeError } from '@tandem/runtime/errors';
import { type Component, Supervisor } from '@tandem/runtime/lifecycle';
import type { HttpRequest, HttpResponse, ReloadAnswer, Route } from '@tandem/runtime/server';
import type { Logger, Metrics } from '@tandem/runtime/telemetry';

import { type AlertsFiles, type AlertsSetup, AlertsThread } from './alerts-thread.ts';
import type { RouteHead } from './shared-routes.ts';

/** A call waits this long for the successor of a dead thread. Prometheus gives a post up after 10 s. */
const SUCCESSOR_MS = 8000;
/** Further requests are refused while this many wait for their answers. */
const MAX_OPEN_REQUESTS = 4096;

interface RestartingAlertsOptions {
  readonly setup: AlertsSetup;
  readonly log: Log;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** Learns whether a thread runs with the last good files, whenever it has read them. */
  readonly onRefusal: (refusal: StartRefusal | undefined) => void;
}

/** Keeps a thread for the alerts running. A new one resumes from the log, as a restarted instance would. */
export class RestartingAlerts implements Component {
  readonly name = 'alerts';
  readonly #options: RestartingAlertsOptions;
  readonly #stopping = new AbortController();
  readonly #events = new EventEmitter().setMaxListeners(Infinity);
  #setup: AlertsSetup;
  #thread: AlertsThread;
  /** Whether `#thread` has built its service. */
  #isCreated = false;
  /** A process that is not ready gets no samples, so it waits only for the first thread, and only once. */
  #isAwaited = true;
  #routes: readonly RouteHead[] = [];
  #templatePatterns: readonly string[] = [];
  #openRequests = 0;

  private constructor(options: RestartingAlertsOptions) {
    this.#options = options;
    this.#setup = options.setup;
    this.#thread = new AlertsThread(options.log, options.logger);
  }

  /** Builds the service in its first thread. @throws {TandemError} if the configuration is invalid */
  static async create(options: RestartingAlertsOptions): Promise<RestartingAlerts> {
    const alerts = new RestartingAlerts(options);
    await alerts.#create();
    options.metrics.include(async (names) => (alerts.#isCreated ? alerts.#thread.metrics(names) : []));
    return alerts;
  }

  get routes(): readonly Route[] {
    return this.#routes.map((route) => ({ ...route, handler: (request) => this.#handle(route, request) }));
  }

  start(): void {
    const { signal } = this.#stopping;
    const problem = 'the thread of the alerts has died, and is started again';
    void new Supervisor(this.#options).run({ name: 'thread of alerts', problem, signal }, () => this.#runThread());
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#thread.stop();
  }

  async readiness(): Promise<string | undefined> {
    const reason = this.#isAwaited ? await this.#thread.readiness() : undefined;
    if (reason === undefined) this.#isAwaited = false;
    return reason;
  }

  /** Lists alertmanager.yml and its templates. */
  files(): readonly string[] {
    return [this.#setup.file, ...filesMatching(this.#templatePatterns)];
  }

  /** Never rejects. */
  async reload(): Promise<ReloadAnswer> {
    try {
      const { answer, files } = await (await this.#living()).bridge.call('reload');
      this.#noteFiles(files);
      return answer;
    } catch (error) {
      return { ok: false, problem: describeError(error) };
    }
  }

  dropBeside(dropBeside: readonly ConditionalLabelDrop[]): void {
    this.#setup = { ...this.#setup, drops: { ...this.#setup.drops, dropBeside } };
    this.#thread.bridge.tell('dropBeside', dropBeside);
  }

  readonly putAlerts: AlertsParts['putAlerts'] = async (posted) =>
    (await this.#living()).bridge.call('putAlerts', posted);

  /** Rejects when the thread has died. The next call starts another. */
  async #runThread(): Promise<void> {
    try {
      if (this.#thread.ended.aborted) {
        this.#isCreated = false;
        this.#thread = new AlertsThread(this.#options.log, this.#options.logger);
        await this.#create();
      }
      const { ended } = this.#thread;
      await this.#thread.start();
      this.#events.emit('started');
      if (!ended.aborted) await once(ended, 'abort');
      ended.throwIfAborted();
    } finally {
      this.#isAwaited = false;
      // A thread whose service has failed to start is still running.
      await this.#thread.stop();
    }
  }

  async #create(): Promise<void> {
    const { routes, files } = await this.#thread.create(this.#setup);
    this.#isCreated = true;
    this.#routes = routes;
    this.#noteFiles(files);
    // A reload may have come meanwhile.
    this.dropBeside(this.#setup.drops.dropBeside ?? []);
  }

  #noteFiles({ templatePatterns, refusal }: AlertsFiles): void {
    this.#templatePatterns = templatePatterns;
    this.#options.onRefusal(refusal);
  }

  /** Returns the thread, or waits for its successor. @throws {Error} if none comes in time */
  async #living(): Promise<AlertsThread> {
    if (this.#isCreated && !this.#thread.ended.aborted) return this.#thread;
    if (this.#stopping.signal.aborted) throw new Error('cannot reach the alerts: they have stopped');
    await once(this.#events, 'started', { signal: AbortSignal.timeout(SUCCESSOR_MS) }).catch(() => {
      throw new Error('cannot reach the alerts: their thread is being started again');
    });
    return this.#thread;
  }

  /** A request that a thread had when it died is not given to the next, because it may be the cause. */
  async #handle(route: RouteHead, request: HttpRequest): Promise<HttpResponse> {
    if (this.#openRequests >= MAX_OPEN_REQUESTS) return unavailable('cannot reach the alerts: too many requests wait');
    let thread: AlertsThread | undefined;
    this.#openRequests++;
    try {
      thread = await this.#living();
      return await thread.handle(route, request);
    } catch (error) {
      if (thread?.ended.aborted === false) throw error;
      return unavailable(error instanceof Error ? error.message : String(error));
    } finally {
      this.#openRequests--;
    }
  }
}

/** The clients of the alerts API show a JSON string. */
function unavailable(problem: string): HttpResponse {
  const headers = { 'content-type': 'application/json', 'retry-after': '1' };
  return { status: 503, headers, body: `${JSON.stringify(problem)}\n` };
}
