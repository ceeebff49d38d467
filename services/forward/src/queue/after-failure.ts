// Decides what follows when a request has failed and could be retried (see "Blame" in the README).
import type { FailedAttempt } from '../verdict.ts';

/**
 * What a request holds: one or several records, a `half` of a request that was stuck while other data got through,
 * series that are set `aside`, or the `last` part, which is divided no further.
 */
export type Content = 'record' | 'records' | 'half' | 'aside' | 'last';

export interface RequestFailure {
  readonly content: Content;
  readonly samples: number;
  /** How often the request has been sent. */
  readonly attempts: number;
  readonly reason: FailedAttempt['reason'];
  /**
   * - `explained`: known words or a `Retry-After` say what the trouble is.
   * - `unexplained`: there is only a status.
   * - `proven`: the same, and data has been shown to cause that status before.
   * - `none`: the request was sent, and no status came back.
   * - `unsent`: the target took no connection.
   */
  readonly answer: 'explained' | 'unexplained' | 'proven' | 'none' | 'unsent';
  /** The time since the target last accepted samples. */
  readonly sinceAcceptedMs: number;
}

/** Only `give-up` sends samples to `rejects`. `wait` and `repeat` send the same request again, `repeat` at once. */
export type Reaction = 'give-up' | 'divide' | 'wait-and-divide' | 'wait' | 'repeat';

/** A request is stuck after this many failures in a row. */
const PATIENCE = 5;
/** Data is at fault once it has failed this often in a row while other data passed. Half do for a proven status. */
const PROOFS = 8;
/** Series that are set aside need no probe if the target has accepted samples within this time. */
const RECENT_MS = 60_000;
/** No limit of size is as low as this. */
const SMALL_SAMPLES = 100;

export function isStuck({ attempts, content, answer }: RequestFailure): boolean {
  return attempts >= PATIENCE || (content === 'last' && answer === 'proven');
}

/** Returns `probe` if it depends on whether the target takes other data. {@link afterProbe} then decides. */
export function afterFailure(failure: RequestFailure): Reaction | 'probe' {
  const { content, samples, reason, answer, sinceAcceptedMs } = failure;
  const hasOnlyStatus = answer === 'unexplained' || answer === 'proven';
  if (content === 'aside' && answer === 'proven' && sinceAcceptedMs < RECENT_MS) return 'give-up';
  if (content === 'half' && hasOnlyStatus && reason !== 'throttled') return 'divide';
  if (!isStuck(failure)) return 'wait';
  if (content === 'last') return hasOnlyStatus ? 'probe' : 'wait';
  const isLarge = content === 'records' || samples > SMALL_SAMPLES;
  // A rate limit lets a small probe through, and a timeout gives no answer to compare.
  if (reason === 'throttled' && (isLarge || hasOnlyStatus)) return 'wait-and-divide';
  if (reason === 'timeout' && content === 'records') return 'wait-and-divide';
  const isCutOff = reason === 'network' && answer === 'none';
  return hasOnlyStatus || (isCutOff && isLarge) ? 'probe' : 'wait';
}

/** @param proofs after how many failures in a row, including this one, the target has taken other data */
export function afterProbe({ content, answer }: RequestFailure, proofs: number): Reaction {
  if (proofs === 0) return 'wait';
  if (content !== 'last') return 'divide';
  if (answer === 'proven') return proofs >= PROOFS / 2 ? 'give-up' : 'repeat';
  return proofs >= PROOFS ? 'give-up' : 'wait';
}
