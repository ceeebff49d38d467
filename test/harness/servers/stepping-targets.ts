import type { IncomingMessage, ServerResponse } from 'node:http';

import { LoopbackServer, serveMetrics } from './loopback-server.ts';

/** Values change once per step. */
export const STEP_MS = 5000;

const BOUNDS = ['0.1', '0.5', '2', '+Inf'];

/**
 * Simulates any number of targets as one HTTP proxy. Timestamps and values depend only on the current step, so all
 * servers that scrape once per step get the same samples.
 */
export class SteppingTargets extends LoopbackServer {
  readonly #firstStep = stepOf(Date.now());

  protected handle(request: IncomingMessage, response: ServerResponse): undefined {
    serveMetrics(response, this.#expose(seedOf(request)));
  }

  #expose(seed: number): string {
    const step = stepOf(Date.now());
    const sample = (series: string, value: number): string => `${series} ${value} ${step * STEP_MS}`;
    // Counters start far from zero, where rate() limits its extrapolation, and their increases vary.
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

/** A proxy receives the full URL, which gives each target its own seed. */
function seedOf({ url = '' }: IncomingMessage): number {
  return Buffer.from(url).reduce((sum, byte) => sum + byte, 0) % 17;
}
