import { percentile } from '../measure/statistics.ts';

/** Request latencies in ms. */
export interface Latency {
  readonly requests: number;
  readonly p50: number;
  readonly p99: number;
  readonly max: number;
}

/** Calls the Alertmanager API and times each request. A response other than 2xx throws. */
export class AlertsClient {
  readonly #url: string;
  readonly #tookMs = new Map<string, number[]>();

  constructor(url: string) {
    this.#url = url;
  }

  async post(kind: string, path: string, body: unknown): Promise<void> {
    const text = JSON.stringify(body);
    await this.#timed(kind, path, { method: 'POST', headers: { 'content-type': 'application/json' }, body: text });
  }

  get(kind: string, path: string): Promise<string> {
    return this.#timed(kind, path, {});
  }

  /** Returns and resets the latencies of one kind of request. */
  latency(kind: string): Latency {
    const sorted = (this.#tookMs.get(kind) ?? []).toSorted((a, b) => a - b);
    this.#tookMs.delete(kind);
    const at = (share: number): number => percentile(sorted, share);
    return { requests: sorted.length, p50: at(0.5), p99: at(0.99), max: at(1) };
  }

  async #timed(kind: string, path: string, init: RequestInit): Promise<string> {
    const beganMs = performance.now();
    const response = await fetch(this.#url + path, { ...init, signal: AbortSignal.timeout(60_000) });
    const text = await response.text();
    if (!response.ok) throw new Error(`${path} answered ${response.status}: ${text.slice(0, 200)}`);
    const took = this.#tookMs.get(kind) ?? [];
    took.push(performance.now() - beganMs);
    this.#tookMs.set(kind, took);
    return text;
  }
}
