/** A request that failed before or regardless of the network. */
export class RequestError extends Error {
  override readonly name = 'RequestError';
  readonly reason: 'timeout' | 'aborted' | 'credentials';

  constructor(reason: RequestError['reason'], message: string) {
    super(message);
    this.reason = reason;
  }
}

export interface RequestLimits {
  /** Covers credentials, connecting, redirects and the response body. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Tells the steps of a request that its caller has given up. It is much cheaper than an `AbortController`. */
export interface Deadline {
  error?: RequestError;
  /** Set by the step in progress. */
  cancel?: ((error: RequestError) => void) | undefined;
}

/** Runs `work`, and rejects with a `RequestError` as soon as a limit is reached. */
export async function withDeadline<T>(
  { timeoutMs, signal }: RequestLimits,
  work: (deadline: Deadline) => Promise<T>,
): Promise<T> {
  const deadline: Deadline = {};
  let fail: (error: RequestError) => void;
  const expire = (error: RequestError): void => {
    deadline.error = error;
    fail(error);
    deadline.cancel?.(error);
  };
  const abort = (): void => expire(new RequestError('aborted', 'the request was aborted'));
  const timeOut = (): void => expire(new RequestError('timeout', `no answer within ${timeoutMs} ms`));
  const timer = timeoutMs === undefined ? undefined : setTimeout(timeOut, timeoutMs);
  signal?.addEventListener('abort', abort);
  try {
    return await new Promise<T>((resolve, reject) => {
      fail = reject;
      if (signal?.aborted === true) abort();
      else work(deadline).then(resolve, reject);
    });
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', abort);
  }
}
