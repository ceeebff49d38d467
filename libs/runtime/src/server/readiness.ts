import { describeError } from '../errors/describe-error.ts';

import { type HttpResponse, type ReadinessCheck } from './http.ts';

/** Runs all readiness checks concurrently. */
export class Readiness {
  readonly #checks = new Map<string, ReadinessCheck>();
  readonly #timeoutMs: number;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  add(name: string, check: ReadinessCheck): void {
    this.#checks.set(name, check);
  }

  /** Returns 200, or 503 with a `name: reason` line for each failing check. */
  async answer(): Promise<HttpResponse> {
    const checks = [...this.#checks].map(async ([name, check]) => {
      const reason = await this.#ask(check);
      return reason === undefined ? '' : `${name}: ${reason}\n`;
    });
    const reasons = (await Promise.all(checks)).join('');
    if (reasons === '') return { status: 200, body: 'Tandem is ready.\n' };
    return { status: 503, body: `Tandem is not ready.\n${reasons}` };
  }

  async #ask(check: ReadinessCheck): Promise<string | undefined> {
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<string>((resolve) => {
      timer = setTimeout(() => resolve(`no answer within ${this.#timeoutMs} ms`), this.#timeoutMs);
    });
    try {
      return await Promise.race([check(), late]);
    } catch (error) {
      return describeError(error);
    } finally {
      clearTimeout(timer);
    }
  }
}
