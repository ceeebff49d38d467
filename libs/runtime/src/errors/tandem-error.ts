import { ERROR_CATALOGUE, type ErrorCategory, type ErrorCode } from './catalogue.ts';

/** Log fields that describe a failure. They must not contain secrets. */
export type ErrorContext = Readonly<Record<string, string | number | boolean | undefined>>;

export interface TandemErrorOptions {
  readonly context?: ErrorContext;
  readonly cause?: unknown;
}

/**
 * An error with a code from the catalogue. The code determines `category` and `retryable`, and callers branch on those
 * rather than on the message. Messages have the form `cannot <verb> <object> "<value>"` and omit the cause, which
 * `describeError` appends.
 */
export class TandemError extends Error {
  override readonly name: string = 'TandemError';
  readonly code: ErrorCode;
  readonly category: ErrorCategory;
  /** Whether the same call may succeed later. */
  readonly retryable: boolean;
  readonly context: ErrorContext;

  constructor(code: ErrorCode, message: string, options: TandemErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    const { category, retryable } = ERROR_CATALOGUE[code];
    this.code = code;
    this.category = category;
    this.retryable = retryable;
    this.context = options.context ?? {};
  }
}
