import { type AlertsClock } from '../clock.ts';
import { type FailureReason, type Integration, type Notification, type SendOutcome } from '@tandem/alertmanager';

const FIRST_MS = 500;
const FACTOR = 1.5;
const MAX_MS = 60_000;
/** The fraction by which a delay varies in either direction. */
const SPREAD = 0.5;

/** Returns the delay after a number of consecutive failures, counted from 1. `random` is between 0 and 1. */
export function backoffMs(failures: number, random: number): number {
  const pause = Math.min(FIRST_MS * FACTOR ** (failures - 1), MAX_MS);
  return Math.round(pause * (1 - SPREAD + 2 * SPREAD * random));
}

export type AttemptsOutcome =
  | { readonly outcome: 'sent'; readonly attempts: number; readonly sent: Extract<SendOutcome, { outcome: 'sent' }> }
  | { readonly outcome: 'failed'; readonly attempts: number; readonly reason: FailureReason; readonly message: string };

export interface AttemptsOptions {
  readonly clock: AlertsClock;
  readonly random: () => number;
  /** Stops retrying, at the flush deadline or at shutdown. */
  readonly signal: AbortSignal;
  /** Aborts the attempt in flight. */
  readonly cut: AbortSignal;
  readonly onAttempt: (outcome: SendOutcome, attempt: number, durationMs: number) => void;
}

/**
 * Sends until an attempt succeeds or fails permanently, or the signal aborts, like Alertmanager's `RetryStage`. An
 * aborted attempt says nothing about the receiver, so the previous failure is reported instead.
 */
export async function sendWithRetries(
  integration: Integration,
  notification: Notification,
  { clock, random, signal, cut, onAttempt }: AttemptsOptions,
): Promise<AttemptsOutcome> {
  let before: Extract<AttemptsOutcome, { outcome: 'failed' }> | undefined;
  for (let attempts = 1; ; attempts++) {
    const beganMs = clock.now();
    const outcome = await integration.send(notification, cut);
    onAttempt(outcome, attempts, clock.now() - beganMs);
    if (outcome.outcome === 'sent') return { outcome: 'sent', attempts, sent: outcome };
    const { reason, message } = outcome;
    const failed = { outcome: 'failed', attempts, reason, message } as const;
    if (cut.aborted && before !== undefined) return { ...before, attempts };
    if (outcome.outcome === 'failed' || !(await clock.sleep(backoffMs(attempts, random()), signal))) return failed;
    before = failed;
  }
}
