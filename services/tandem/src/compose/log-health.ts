import { type ReadinessCheck } from '@tandem/runtime/server';
import { counter, type Instruments, type Metrics } from '@tandem/runtime/telemetry';

export const LOG_METRICS = {
  lastingErrors: counter({
    name: 'tandem_log_lasting_errors_total',
    help: 'Requests that Kafka refused for a reason that does not pass by itself, such as a missing ACL: append, read, group or describe.',
    labels: ['operation'],
  }),
};

/** Reads and claims try again within half of this, so an error that has not come back by then is mended. */
const REMEMBERED_MS = 10_000;

/** Counts the errors of the log that need an operator, and keeps the process unready while they go on. */
export class LogHealth {
  readonly #metrics: Instruments<typeof LOG_METRICS>;
  #newest: { readonly message: string; readonly atMs: number } | undefined;

  constructor(metrics: Metrics) {
    this.#metrics = metrics.instruments(LOG_METRICS);
  }

  readonly report = (operation: string, { message }: Error): void => {
    this.#metrics.lastingErrors.inc({ operation });
    this.#newest = { message, atMs: performance.now() };
  };

  readonly readiness: ReadinessCheck = () =>
    this.#newest !== undefined && performance.now() - this.#newest.atMs < REMEMBERED_MS
      ? this.#newest.message
      : undefined;
}
