import { backoffMs, type WriteOutcome, type WriteRequest } from '@tandem/remote-write/client';

export interface Sender {
  send(request: WriteRequest): Promise<WriteOutcome>;
}

export type FailedAttempt = Extract<WriteOutcome, { readonly outcome: 'retry' }>;

export interface DeliverySignals {
  /** Prevents further attempts but lets the current one finish. */
  readonly stopping: AbortSignal;
  /** Aborts the current attempt too. */
  readonly abandon: AbortSignal;
}

export interface DeliveryOptions extends DeliverySignals {
  readonly sender: Sender;
  /** Waits; ends early when the signal aborts. */
  readonly wait: (ms: number, signal: AbortSignal) => Promise<void>;
  readonly onRetry: (attempt: FailedAttempt, failures: number) => void;
}

/** `unsettled` means that it is unknown whether the target received the body. */
export type DeliveryOutcome = Exclude<WriteOutcome, { readonly outcome: 'retry' }> | { readonly outcome: 'unsettled' };

/**
 * Retries until the target accepts or permanently rejects the body. After a 429, a 5xx or a network error it waits for
 * `Retry-After` or an exponential backoff. There is no retry limit, because the log holds the backlog.
 */
export async function deliver(body: Uint8Array, options: DeliveryOptions): Promise<DeliveryOutcome> {
  for (let failures = 0; !options.stopping.aborted;) {
    const outcome = await options.sender.send({ body, protocol: 'v1', attempt: failures, signal: options.abandon });
    if (outcome.outcome !== 'retry') return outcome;
    failures += 1;
    options.onRetry(outcome, failures);
    await options.wait(outcome.retryAfterMs ?? backoffMs(failures), options.stopping);
  }
  return { outcome: 'unsettled' };
}
