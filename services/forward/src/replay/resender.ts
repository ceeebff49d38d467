import type { RepartitionedLog } from '@tandem/log';
import { Supervisor } from '@tandem/runtime/lifecycle';
import { createMetrics, type Logger } from '@tandem/runtime/telemetry';

import type { Target } from '../config/target.ts';
import { FORWARD_METRICS } from '../metrics.ts';
import { RunningTarget } from '../running-target.ts';
import type { ForwardSettings, TargetForwarder } from '../target-forwarder.ts';

/** What replays and retries need. */
export interface ResendContext {
  readonly log: RepartitionedLog;
  /** The time from which the log is whole, if it knows. The embedded log also frees delivered samples for space. */
  readonly replayableFromMs?: number | undefined;
  readonly groupPrefix: string;
  readonly settings: ForwardSettings;
  /** Returns the replica label that the configuration gives a tenant. */
  readonly replicaLabelOf: (tenant: string) => string;
  readonly logger: Logger;
  readonly userAgent: string;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
  /** Stops the work once the requests in flight have been answered. */
  readonly signal: AbortSignal;
}

/** Sends to a target like the service does, but without its consumer group or its metrics. */
export class Resender {
  readonly forwarder: TargetForwarder;
  readonly #registry = createMetrics({ version: '', processMetrics: false });
  readonly #metrics = this.#registry.instruments(FORWARD_METRICS);
  readonly #running: RunningTarget;
  readonly #signal: AbortSignal;

  /** @param id the ID by which the log knows the target */
  constructor(context: ResendContext, target: Target, id: string) {
    // Whoever resends asks for old samples.
    const queue = { ...target.queue, sampleAgeLimitMs: 0 };
    const supervisor = new Supervisor({ logger: context.logger, metrics: this.#registry });
    this.#running = new RunningTarget({ ...target, queue }, { ...context, metrics: this.#metrics, supervisor });
    this.forwarder = this.#running.open({ id });
    this.#signal = context.signal;
    this.#signal.addEventListener('abort', this.#stop);
    if (this.#signal.aborted) this.#stop();
  }

  /** Returns the accepted samples, and the offsets that retention removed before they were read. */
  async totals(): Promise<{ readonly samples: number; readonly lost: number }> {
    const [samples, lost] = await Promise.all([this.#metrics.samples.get(), this.#metrics.lostToRetention.get()]);
    return { samples: samples.values[0]?.value ?? 0, lost: lost.values[0]?.value ?? 0 };
  }

  async close(): Promise<void> {
    this.#signal.removeEventListener('abort', this.#stop);
    await this.#running.stop();
  }

  readonly #stop = (): void => void this.forwarder.stop();
}
