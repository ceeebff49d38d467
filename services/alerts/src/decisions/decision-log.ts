import { notificationDecisionRecord } from '@tandem/records';
import type { Metrics } from '@tandem/runtime/telemetry';

import type { AlertsObserver, TargetFlush } from '../dispatch/observer.ts';
import { AppendQueue, type AppendQueueOptions } from '../log/append-queue.ts';
import { NFLOG_METRICS } from '../metrics/nflog.ts';
import {
  AttemptHistory,
  type Decider,
  decisionBeforeWait,
  decisionOfTarget,
  type DraftDecision,
  recordedAlerts,
} from './build-decision.ts';
import { decisionKey, RepeatDetector } from './repeats.ts';

export interface DecisionLogOptions extends Decider, Omit<AppendQueueOptions, 'counts' | 'maxQueued'> {
  readonly metrics: Metrics;
  /** Maximum number of queued decisions. Defaults to 10,000. */
  readonly maxQueued?: number;
  /** A unique ID for this run of the instance. */
  readonly writer: string;
}

const encoder = new TextEncoder();

/**
 * Records how each flush ended, and why, in the `notifications` topic. It never blocks a flush and never throws.
 * Decisions that cannot be written are counted.
 */
export class DecisionLog {
  /** Pass this to the service as one of its observers. */
  readonly observer: AlertsObserver;
  readonly #options: DecisionLogOptions;
  readonly #queue: AppendQueue;
  readonly #repeats = new RepeatDetector();
  readonly #histories = new WeakMap<TargetFlush, AttemptHistory>();
  readonly #counts;
  #sequence = 0;

  constructor(options: DecisionLogOptions) {
    this.#options = options;
    this.#counts = options.metrics.instruments(NFLOG_METRICS);
    const { maxQueued = 10_000 } = options;
    this.#queue = new AppendQueue({ ...options, counts: this.#counts, maxQueued });
    this.#counts.queueCapacity.set(maxQueued);
    options.metrics.beforeRender(() => this.#counts.queued.set(this.queued));
    this.observer = {
      attempt: (flush, outcome, attempt, durationMs) => {
        this.#history(flush).add(outcome, attempt, options.clock.now(), durationMs);
      },
      ended: (flush, outcome, details) => {
        const answers = this.#history(flush).answers();
        this.#write(decisionOfTarget(options, flush, outcome, details, answers));
      },
      suppressed: (group, suppression, flush) => {
        const decided = decisionBeforeWait(options, group, suppression, flush, options.clock.now());
        if (decided !== undefined) this.#write(decided);
      },
    };
  }

  /** The number of decisions waiting to be appended. */
  get queued(): number {
    return this.#queue.size;
  }

  /** Drains the queue for up to two seconds. Remaining and later decisions are dropped and counted. */
  stop(): Promise<void> {
    return this.#queue.stop();
  }

  #history(flush: TargetFlush): AttemptHistory {
    const history = this.#histories.get(flush) ?? new AttemptHistory();
    this.#histories.set(flush, history);
    return history;
  }

  #write(decided: DraftDecision): void {
    this.#counts.decisions.inc({ outcome: decided.outcome });
    const repeats = this.#repeats.take(decided);
    if (repeats === undefined) {
      this.#counts.repeated.inc();
      return;
    }
    const { writer } = this.#options;
    const alerts = recordedAlerts(decided);
    const sequence = ++this.#sequence;
    const encoded = notificationDecisionRecord.encode({ ...decided, alerts, writer, sequence, ...repeats });
    this.#queue.put({ key: encoder.encode(decisionKey(decided)), ...encoded });
  }
}
