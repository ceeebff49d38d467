import { describeError } from '../errors/describe-error.ts';
import type { Logger } from '../telemetry/logger.ts';
import { gauge } from '../telemetry/metric-definition.ts';
import type { Metrics } from '../telemetry/metrics.ts';

/** These mirror Prometheus' reload metrics. */
export const RELOAD_METRICS = {
  successful: gauge({
    name: 'tandem_config_last_reload_successful',
    help: 'Whether the last configuration reload succeeded (1) or the previous configuration was kept (0).',
  }),
  awaitingRestart: gauge({
    name: 'tandem_config_awaiting_restart',
    help: 'Is 1 for each key that a reload has changed, and that takes effect only after a restart.',
    labels: ['key'],
  }),
  successTimestamp: gauge({
    name: 'tandem_config_last_reload_success_timestamp_seconds',
    help: 'Timestamp of the last successful configuration load.',
  }),
};

/** The paths of the keys that changed in a reload. */
export interface Reloaded {
  /** Keys that are now active. */
  readonly applied: readonly string[];
  /** Keys that differ from their startup value and need a restart. */
  readonly restart: readonly string[];
}

export type ReloadOutcome =
  | ({ readonly ok: true } & Reloaded)
  /** The previous configuration stays active. */
  | { readonly ok: false; readonly problem: string };

export interface ReloaderOptions {
  /** Reads, validates and applies the configuration. If it throws, it must not have applied anything. */
  readonly read: () => Reloaded | Promise<Reloaded>;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
}

/** Runs configuration reloads one at a time. A failed reload changes nothing. */
export class Reloader {
  readonly #options: ReloaderOptions;
  readonly #metrics;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(options: ReloaderOptions) {
    this.#options = options;
    this.#metrics = options.metrics.instruments(RELOAD_METRICS);
    // The startup configuration counts as a successful load.
    this.#recordSuccess();
  }

  /** Queues a reload. Never rejects. */
  reload(): Promise<ReloadOutcome> {
    const next = this.#queue.then(() => this.#reload());
    this.#queue = next;
    return next;
  }

  async #reload(): Promise<ReloadOutcome> {
    const { read, logger } = this.#options;
    try {
      const { applied, restart } = await read();
      this.#recordSuccess();
      this.#metrics.awaitingRestart.reset();
      for (const key of restart) this.#metrics.awaitingRestart.set({ key }, 1);
      logger.info({ applied: applied.join(',') }, 'configuration reloaded');
      if (restart.length > 0) {
        logger.warn({ keys: restart.join(',') }, 'changed keys take effect after a restart');
      }
      return { ok: true, applied, restart };
    } catch (error) {
      this.#metrics.successful.set(0);
      const problem = describeError(error);
      logger.error({ problem }, 'configuration is invalid, keeping the previous one');
      return { ok: false, problem };
    }
  }

  #recordSuccess(): void {
    this.#metrics.successful.set(1);
    this.#metrics.successTimestamp.set(this.#options.now() / 1000);
  }
}
