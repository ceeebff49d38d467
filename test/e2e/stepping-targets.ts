import { createServer, type IncomingMessage, type Server } from 'node:http';
import { type AddressInfo } from 'node:net';

/** How long a value stands, ms. */
export const STEP_MS = 5000;

/** Upper bounds of the histogram, seconds. */
const BOUNDS = ['0.1', '0.5', '2', '+Inf'];

/**
 * Many targets behind one HTTP proxy, by whatever names they are asked for. Each sample has the time of the last step, and
 * a value that follows from it: so everybody who scrapes once a step has the same samples, whenever that was.
 */
export class SteppingTargets {
  readonly #server: Server;
  readonly #firstStep = stepOf(Date.now());

  constructor() {
    this.#server = createServer((request, response) => {
      response.writeHead(200, { 'content-type': 'text/plain; version=0.0.4' }).end(this.#expose(seedOf(request)));
    });
  }

  /** Listens on a free port of the loopback. */
  async start(): Promise<this> {
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve));
    return this;
  }

  /** What `proxy_url` is to be. */
  get proxyUrl(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Stops listening and cuts what is open. */
  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  #expose(seed: number): string {
    const step = stepOf(Date.now());
    const sample = (series: string, value: number): string => `${series} ${value} ${step * STEP_MS}`;
    // Far from zero, below which rate() does not extrapolate; each increase is another one.
    const counter = (weight: number): number =>
      1_000_000 + weight * (seed + 10) * (step - this.#firstStep) + ((step * 7919 * weight) % 10);
    return [
      '# TYPE requests_total counter',
      sample('requests_total{code="200"}', counter(3)),
      sample('requests_total{code="500"}', counter(1)),
      '# TYPE queue_length gauge',
      sample('queue_length', (step * 7919 * (seed + 1)) % 101),
      '# TYPE latency_seconds histogram',
      ...BOUNDS.map((bound, index) => sample(`latency_seconds_bucket{le="${bound}"}`, (index + 1) * counter(1))),
      sample('latency_seconds_sum', counter(2)),
      sample('latency_seconds_count', BOUNDS.length * counter(1)),
      '',
    ].join('\n');
  }
}

function stepOf(timeMs: number): number {
  return Math.floor(timeMs / STEP_MS);
}

/** A small number of its own for each target: proxies are asked for whole addresses. */
function seedOf({ url = '' }: IncomingMessage): number {
  return Buffer.from(url).reduce((sum, byte) => sum + byte, 0) % 17;
}
