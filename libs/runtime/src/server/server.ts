import { formatAddress } from '../config/address.ts';
import { describeError } from '../errors/describe-error.ts';
import { TandemError } from '../errors/tandem-error.ts';
import type { Metrics } from '../telemetry/metrics.ts';
import { throttleLogger } from '../telemetry/throttled-logger.ts';
import { withTimeout } from '../time/timeout.ts';
import { ClientErrors } from './client-errors.ts';
import { Dispatcher } from './dispatcher.ts';
import { ByteBudget } from './exchange.ts';
import type { HttpResponse, ReadinessCheck, Route } from './http.ts';
import { Listener } from './listener.ts';
import { SERVER_METRICS } from './metrics.ts';
import { misdirectedWrites } from './misdirected-writes.ts';
import type { ListenAddress, ServerOptions } from './options.ts';
import { Router } from './router.ts';
import type { ResponseStreams } from './streams.ts';

const MIB = 1024 * 1024;
/** The interval at which a stopping server closes newly idle connections. */
const IDLE_SWEEP_MS = 50;
/** The time a stopping server waits for partly received bodies. */
const BODY_GRACE_MS = 1500;

/** Creates an HTTP server with the given routes plus `/-/healthy`, `/-/ready` and `/metrics`. */
export function createServer(options: ServerOptions): HttpServer {
  return new HttpServer(options);
}

/** An HTTP server that can run as a component of an app. */
export class HttpServer {
  readonly name = 'http server';
  /** Every route it serves, including the built-in ones. */
  readonly routes: readonly Route[];
  readonly #options: ServerOptions;
  readonly #readiness: Readiness;
  readonly #listeners: readonly Listener[];
  readonly #streams: ResponseStreams;
  #addresses: readonly ListenAddress[] = [];
  #stopping: Promise<void> | undefined;

  constructor(options: ServerOptions) {
    this.#options = options;
    this.#readiness = this.#createReadiness();
    this.routes = buildRoutes(options, this.#readiness);
    const metrics = options.metrics.instruments(SERVER_METRICS);
    const budget = new ByteBudget(options.maxBytesInFlight ?? 256 * MIB);
    const dispatcher = new Dispatcher({
      router: new Router(this.routes),
      misdirected:
        options.reportsMisdirectedWrites === true ? misdirectedWrites(this.routes, metrics, options.logger) : undefined,
      budget,
      metrics,
      logger: throttleLogger(options.logger),
      maxBodyBytes: options.maxBodyBytes ?? 32 * MIB,
      isStopping: () => this.#stopping !== undefined,
      security: options.security,
    });
    this.#streams = dispatcher.streams;
    const { listenAddress, additionalAddresses = [], sendersAddress } = options;
    const clientErrors = new ClientErrors(metrics, options.logger, () => performance.now());
    options.metrics.beforeRead(() => clientErrors.publish());
    const throttled = throttleLogger(options.logger, { intervalMs: 60_000 });
    const listenerAt = (address: ListenAddress, isForSenders = false): Listener =>
      new Listener(address, options, {
        onRequest: (...request) => void dispatcher.answer(...request, isForSenders),
        onClientError: (error) => clientErrors.report(error),
        onDrop: (limit) => {
          metrics.connectionsRefused.inc();
          throttled.warn({ limit }, 'a connection was closed, because too many are open');
        },
      });
    this.#listeners = [
      ...[listenAddress, ...additionalAddresses].map((address) => listenerAt(address)),
      ...(sendersAddress === undefined ? [] : [listenerAt(sendersAddress, true)]),
    ];
    options.metrics.beforeRender(() => {
      metrics.requestsInFlight.set(dispatcher.inFlight);
      metrics.bytesInFlight.set(budget.usedBytes);
      metrics.bytesInFlightLimit.set(budget.limitBytes);
      metrics.connections.set(this.#connections);
    });
  }

  /** The bound address with its actual port, or `undefined` before the start. */
  get address(): ListenAddress | undefined {
    return this.#addresses[0];
  }

  /** Every address it listens on, `address` first and that of senders last. */
  get addresses(): readonly ListenAddress[] {
    return this.#addresses;
  }

  /** `http://127.0.0.1:9460`, reachable from this machine. @throws {TandemError} before the start */
  get url(): string {
    if (this.address === undefined) {
      throw new TandemError('TANDEM_LIFECYCLE_STATE', 'cannot determine the URL: the server is not started');
    }
    return localUrl(this.address, this.#options.security?.tls === undefined ? 'http' : 'https');
  }

  /** Adds a check to `/-/ready`. */
  addReadiness(name: string, check: ReadinessCheck): void {
    this.#readiness.add(name, check);
  }

  /** Returns a `name: reason` for each check of `/-/ready` that fails. */
  notReady(): Promise<readonly string[]> {
    return this.#readiness.reasons();
  }

  /** @throws {TandemError} `TANDEM_SERVER_ADDRESS_IN_USE`, `TANDEM_SERVER_ADDRESS` */
  async start(): Promise<void> {
    const { logger, listeningMessage = 'listening', listeningNote } = this.#options;
    for (const listener of this.#listeners) {
      const address = await listener.start();
      const note = this.#addresses.length === 0 && listeningNote !== undefined ? { note: listeningNote } : {};
      this.#addresses = [...this.#addresses, address];
      logger.info({ address: formatAddress(address), ...note }, listeningMessage);
    }
  }

  /**
   * Stops accepting connections, fails `/-/ready` and closes idle connections. In-flight requests get until the
   * deadline to finish, and are then aborted. Repeated calls are safe.
   */
  stop(): Promise<void> {
    this.#stopping ??= this.#close();
    return this.#stopping;
  }

  get #connections(): number {
    return this.#listeners.reduce((sum, listener) => sum + listener.connections, 0);
  }

  #createReadiness(): Readiness {
    const readiness = new Readiness(this.#options.readinessTimeoutMs ?? 2000);
    for (const [name, check] of Object.entries(this.#options.readiness ?? {})) readiness.add(name, check);
    readiness.add(this.name, () => (this.#stopping === undefined ? undefined : 'stopping'));
    return readiness;
  }

  async #close(): Promise<void> {
    this.#streams.endAll();
    const closed = Promise.all(this.#listeners.map((listener) => listener.close()));
    const sweep = setInterval(() => this.#listeners.forEach((listener) => listener.closeIdle()), IDLE_SWEEP_MS);
    const deadline = setTimeout(() => this.#closeAll(), this.#options.stopDeadlineMs ?? 8000);
    const bodies = setTimeout(() => this.#listeners.forEach((listener) => listener.closeIncomplete()), BODY_GRACE_MS);
    await closed;
    clearTimeout(bodies);
    clearInterval(sweep);
    clearTimeout(deadline);
  }

  #closeAll(): void {
    this.#options.logger.warn(
      { connections: this.#connections },
      'in-flight requests were aborted at the stop deadline',
    );
    for (const listener of this.#listeners) listener.closeAll();
  }
}

/** Adds the built-in routes whose paths are not already taken. */
function buildRoutes(options: ServerOptions, readiness: Readiness): readonly Route[] {
  const { routes, routePrefix = '', metrics, unhealthy = () => [] } = options;
  const usedPaths = new Set(routes.map(({ path }) => path));
  const builtIn = builtInRoutes(readiness, metrics).map((route) => ({ ...route, path: `${routePrefix}${route.path}` }));
  const all = [...routes, ...builtIn.filter(({ path }) => !usedPaths.has(path))];
  return all.map((route) => (route.path === `${routePrefix}/-/healthy` ? unlessUnhealthy(route, unhealthy) : route));
}

function unlessUnhealthy(route: Route, unhealthy: () => readonly string[]): Route {
  return {
    ...route,
    handler: (request) => {
      const reasons = unhealthy();
      if (reasons.length === 0) return route.handler(request);
      return { status: 503, body: `Tandem is not healthy.\n${reasons.join('\n')}\n` };
    },
  };
}

function builtInRoutes(readiness: Readiness, metrics: Metrics): readonly Route[] {
  return [
    { method: 'GET', path: '/-/healthy', handler: () => ({ status: 200, body: 'Tandem is healthy.\n' }) },
    { method: 'GET', path: '/-/ready', handler: () => readiness.answer() },
    {
      method: 'GET',
      path: '/metrics',
      handler: async () => ({
        status: 200,
        headers: { 'content-type': metrics.contentType },
        body: await metrics.render(),
      }),
    },
  ];
}

/** Returns a URL that reaches the address from this machine. */
function localUrl({ host, port }: ListenAddress, scheme = 'http'): string {
  const reachable = host === '' || host === '::' || host === '0.0.0.0' ? '127.0.0.1' : host;
  return `${scheme}://${formatAddress({ host: reachable, port })}`;
}

/** Runs all readiness checks concurrently. */
class Readiness {
  readonly #checks = new Map<string, ReadinessCheck>();
  readonly #timeoutMs: number;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  add(name: string, check: ReadinessCheck): void {
    this.#checks.set(name, check);
  }

  async reasons(): Promise<readonly string[]> {
    const checks = [...this.#checks].map(async ([name, check]) => {
      const reason = await this.#runCheck(check);
      return reason === undefined ? [] : [`${name}: ${reason}`];
    });
    return (await Promise.all(checks)).flat();
  }

  /** Returns 200, or 503 with a line for each failing check. */
  async answer(): Promise<HttpResponse> {
    const reasons = (await this.reasons()).map((reason) => `${reason}\n`).join('');
    if (reasons === '') return { status: 200, body: 'Tandem is ready.\n' };
    return { status: 503, body: `Tandem is not ready.\n${reasons}` };
  }

  async #runCheck(check: ReadinessCheck): Promise<string | undefined> {
    const timeoutMs = this.#timeoutMs;
    try {
      return await withTimeout(Promise.resolve(check()), timeoutMs, () => `no answer within ${timeoutMs} ms`);
    } catch (error) {
      return describeError(error);
    }
  }
}
