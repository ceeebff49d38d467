const STATUSES: ReadonlySet<number> = new Set([502, 503, 504]);
/** Cortex, Mimir and Thanos pass the errors of their ring, of gRPC and of Go's network on with a 500. */
const WORDS =
  /live replicas required|code = (?:Unavailable|DeadlineExceeded)|context deadline exceeded|connection refused/u;

interface Answer {
  readonly status?: number | undefined;
  readonly text?: string | undefined;
}

/**
 * Returns whether an answer says that a server is down or overloaded. A store that divides its series among servers
 * gives such an answer to some series only, and takes them when that server is back.
 */
export function isOutage({ status = 0, text = '' }: Answer): boolean {
  return STATUSES.has(status) || (status >= 500 && WORDS.test(text));
}
