import type { Failure, ProblemCode, SeriesProblem } from '@tandem/remote-write';
import type { BodyRefusal } from '@tandem/runtime/server';

/** A bounded set of reasons, shared by metrics, logs and responses. */
export type RefusalReason =
  | ProblemCode
  | SeriesProblem
  | BodyRefusal
  | 'invalid-tenant'
  | 'invalid-otlp'
  | 'invalid-point'
  | 'delta-temporality'
  | 'too-many-samples'
  | 'too-many-series'
  | 'too-many-exemplars'
  | 'too-many-metadata'
  | 'too-many-tenants'
  | 'rate-limited'
  | 'series-limit'
  | 'counting-series'
  | 'cluster-too-long'
  | 'too-far-in-future'
  | 'series-too-large'
  | 'log-unavailable'
  | 'log-full'
  | 'log-unknown-topic'
  | 'log-misconfigured'
  | 'internal';

/** A non-2xx response. */
export interface Refusal {
  readonly ok: false;
  /** Senders retry on 5xx, and some on 429. Otherwise they drop the request. */
  readonly status: 400 | 413 | 415 | 429 | 500 | 503;
  readonly reason: RefusalReason;
  readonly message: string;
  /** Overrides the configured `Retry-After`. */
  readonly retryAfterSeconds?: number;
}

const STATUS: Partial<Record<ProblemCode, 415 | 503>> = {
  'unsupported-content-type': 415,
  'unsupported-encoding': 415,
  'no-memory': 503,
};

/**
 * Maps a codec failure to a response. An oversized declared length gets 400, as in Prometheus, while 413 is for the
 * size of the received body.
 */
export function toRefusal(failure: Failure): Refusal {
  const { code, message } = failure.problem;
  return refuse(STATUS[code] ?? 400, code, message);
}

export function refuse(status: Refusal['status'], reason: RefusalReason, message: string): Refusal {
  return { ok: false, status, reason, message };
}
