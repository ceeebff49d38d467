import { type Logger } from '@tandem/runtime/telemetry';
import { type FailedAttempt } from './delivery.ts';

/** Failures in a row after which a target is worth a warning, and again each time they have doubled. */
const WARN_FROM_FAILURES = 4;
/** A target that asks for a pause this long is worth a warning at once. */
const WARN_FROM_WAIT_MS = 30_000;

/** Says when a target does not take requests, and says once, for all its partitions, when it does again. */
export class TargetOutage {
  readonly #target: string;
  readonly #logger: Logger;
  readonly #failing = new Set<object>();
  #hasWarned = false;

  constructor(target: string, logger: Logger) {
    this.#target = target;
    this.#logger = logger;
  }

  failed(
    source: { readonly partition: number },
    { reason, message, retryAfterMs = 0 }: FailedAttempt,
    failures: number,
  ): void {
    const isDue = failures >= WARN_FROM_FAILURES && Number.isInteger(Math.log2(failures / WARN_FROM_FAILURES));
    if (!isDue && retryAfterMs < WARN_FROM_WAIT_MS) return;
    this.#failing.add(source);
    this.#hasWarned = true;
    const fields = { target: this.#target, partition: source.partition, failures, reason, detail: message };
    this.#logger.warn(
      retryAfterMs > 0 ? { ...fields, retry_after_seconds: retryAfterMs / 1000 } : fields,
      'target does not take requests; trying on',
    );
  }

  delivered(source: object): void {
    this.forget(source);
    if (!this.#hasWarned || this.#failing.size > 0) return;
    this.#hasWarned = false;
    this.#logger.info({ target: this.#target }, 'target takes requests again');
  }

  /** The partition is forwarded by another process from now on. */
  forget(source: object): void {
    this.#failing.delete(source);
  }
}
