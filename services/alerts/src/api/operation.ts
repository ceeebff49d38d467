import { type MatcherMode } from '@tandem/alertmanager';
import { type HttpResponse } from '@tandem/runtime/server';

import { type JsonBody } from './json/read-json.ts';
import { type ApiBackend } from './backend.ts';
import { message } from './http/answers.ts';

/** A request whose path, method and media types have been validated. */
export interface OperationRequest {
  readonly query: URLSearchParams;
  /** The `{silenceID}` path parameter, or "". */
  readonly id: string;
  readonly body: JsonBody;
  /** Aborts when the response is no longer needed. */
  readonly signal: AbortSignal;
}

export interface OperationContext {
  readonly backend: ApiBackend;
  readonly matcherMode: MatcherMode;
  /** `versionInfo`, as JSON. */
  readonly versionInfo: string;
}

/** Handles one method on one API path. */
export type Operation = (request: OperationRequest, context: OperationContext) => HttpResponse | Promise<HttpResponse>;

/** Delays an operation until the log is loaded. Otherwise a client could conclude that a silence does not exist. */
export function whenLoaded(operation: Operation): Operation {
  return async (request, context) => {
    if (await context.backend.waitUntilLoaded()) return operation(request, context);
    const answer = message(503, 'the log is not read to its end yet, try again');
    return { ...answer, headers: { ...answer.headers, 'retry-after': '1' } };
  };
}
