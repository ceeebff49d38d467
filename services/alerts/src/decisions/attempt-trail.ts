import { type SendOutcome } from '@tandem/alertmanager';
import { type NotificationDecision } from '@tandem/records';

export type Answer = NotificationDecision['answers'][number];

/** A decision keeps only the first and the last few attempts. */
const FIRST = 3;
const LAST = 7;
const MAX_MESSAGE = 500;

/** A bounded history of the attempts of one flush. */
export class AttemptTrail {
  readonly #answers: Answer[] = [];

  /** Adds an attempt that ended at `atMs`. Attempts are numbered from 1. */
  add(outcome: SendOutcome, attempt: number, { atMs, durationMs }: { atMs: number; durationMs: number }): void {
    const failed = outcome.outcome === 'sent' ? undefined : outcome;
    const message = outcome.outcome === 'sent' ? outcome.answer : outcome.message;
    this.#answers.push({
      attempt,
      atMs,
      durationMs,
      outcome: outcome.outcome,
      reason: failed?.reason ?? '',
      message: cut(message),
    });
    if (this.#answers.length > FIRST + LAST) this.#answers.splice(FIRST, 1);
  }

  answers(): readonly Answer[] {
    return [...this.#answers];
  }
}

/** Truncates a message from a receiver. */
export function cut(message: string): string {
  return message.length <= MAX_MESSAGE ? message : `${message.slice(0, MAX_MESSAGE - 1)}…`;
}
