import type { ErrorCode } from '@tandem/runtime/error-codes';

export type LogErrorReason =
  | 'unavailable'
  | 'full'
  | 'fenced'
  | 'too-large'
  | 'unknown-topic'
  | 'misconfigured'
  | 'earlier-format'
  | 'later-format'
  | 'closed';

const CODES: Readonly<Record<LogErrorReason, ErrorCode>> = {
  unavailable: 'TANDEM_LOG_UNAVAILABLE',
  full: 'TANDEM_LOG_FULL',
  fenced: 'TANDEM_LOG_FENCED',
  'too-large': 'TANDEM_LOG_TOO_LARGE',
  'unknown-topic': 'TANDEM_LOG_UNKNOWN_TOPIC',
  misconfigured: 'TANDEM_LOG_MISCONFIGURED',
  'earlier-format': 'TANDEM_LOG_FORMAT',
  'later-format': 'TANDEM_LOG_FORMAT',
  closed: 'TANDEM_LOG_CLOSED',
};

const RETRYABLE: ReadonlySet<LogErrorReason> = new Set(['unavailable', 'full']);

/** The error type of all log drivers. A driver's own error is the `cause`. */
export class LogError extends Error {
  override readonly name: string = 'LogError';
  readonly reason: LogErrorReason;
  readonly code: ErrorCode;
  /** Whether the same call may succeed later. */
  readonly retryable: boolean;

  constructor(reason: LogErrorReason, message: string, options?: ErrorOptions) {
    super(message, options);
    this.reason = reason;
    this.code = CODES[reason];
    this.retryable = RETRYABLE.has(reason);
  }
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Marks the message of a write that failed on a full disk. The embedded log reports that state by itself. */
export const OUT_OF_SPACE = 'out of space: ';

/** Whether the log has refused a write for lack of space. */
export function isFull(error: unknown): boolean {
  return error instanceof LogError && error.reason === 'full';
}
