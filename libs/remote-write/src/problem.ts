/**
 * The reasons why a request cannot be read.
 *
 * - `unsupported-content-type`, `unsupported-encoding`: the headers name another format (HTTP 415).
 * - `too-large`: a size limit is exceeded. This is detected before allocating.
 * - `corrupt-snappy`, `framed-snappy`: the body is not a snappy block. The latter means snappy's stream format.
 * - `corrupt-zstd`: the body starts like a zstd frame, but is damaged.
 * - `corrupt-compact`: a record in the compact encoding is damaged.
 * - `malformed`: the body is not the expected protobuf message.
 * - `invalid-symbols`, `invalid-labels`: a 2.0 symbol table, or a reference into it, is invalid.
 * - `invalid-utf8`: a label or symbol is not UTF-8.
 * - `invalid-timestamp`: a timestamp is beyond ±2^52 ms.
 * - `too-many-groups`: the request mixes too many clusters and replicas.
 * - `no-memory`: allocation failed (HTTP 503). This is the only code that is not the request's fault.
 */
export type ProblemCode =
  | 'unsupported-content-type'
  | 'unsupported-encoding'
  | 'too-large'
  | 'corrupt-snappy'
  | 'framed-snappy'
  | 'corrupt-zstd'
  | 'corrupt-compact'
  | 'malformed'
  | 'invalid-symbols'
  | 'invalid-labels'
  | 'invalid-utf8'
  | 'invalid-timestamp'
  | 'too-many-groups'
  | 'no-memory';

/** The code is for metrics and the message for the sender. Only `no-memory` is worth retrying. */
export interface Problem {
  readonly code: ProblemCode;
  readonly message: string;
}

/** This package returns a Failure for invalid input instead of throwing. */
export interface Failure {
  readonly ok: false;
  readonly problem: Problem;
}

export function failure(code: ProblemCode, message: string): Failure {
  return { ok: false, problem: { code, message } };
}

/**
 * Memory for a body could not be allocated. Consumers must abort and reread the record, because its outcome must not
 * depend on the instance that processes it.
 */
export class NoMemoryError extends Error {
  override readonly name = 'NoMemoryError';
}

/** @throws {NoMemoryError} if the problem is a failed allocation rather than an invalid body */
export function throwIfNoMemory({ code, message }: Problem): void {
  if (code === 'no-memory') throw new NoMemoryError(`cannot read a body: ${message}`);
}
