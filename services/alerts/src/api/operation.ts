import { type MatcherMode } from '@tandem/alertmanager';
import { type HttpResponse } from '@tandem/runtime/server';

import { type JsonBody } from './json/read-json.ts';
import { type ApiBackend } from './backend.ts';
import { message } from './http/answers.ts';

/** A request to an operation of the API: checked as far as its path, method and media types go. */
export interface OperationRequest {
  readonly query: URLSearchParams;
  /** What stands for `{silenceID}` in the path; "" where nothing does. */
  readonly id: string;
  /** What the body holds. */
  readonly body: JsonBody;
  /** Aborts when nobody waits for the answer any more. */
  readonly signal: AbortSignal;
}

/** What operations work with. */
export interface OperationContext {
  readonly backend: ApiBackend;
  readonly matcherMode: MatcherMode;
  /** `versionInfo`, as JSON. */
  readonly versionInfo: string;
}

/** One method of one path of the API. */
export type Operation = (request: OperationRequest, context: OperationContext) => HttpResponse | Promise<HttpResponse>;

/** Keeps an operation from answering before the log is read: a tool would take a silence that is not listed for missing. */
export function whenLoaded(operation: Operation): Operation {
  return async (request, context) => {
    if (await context.backend.waitUntilLoaded()) return operation(request, context);
    const answer = message(503, 'the log is not read to its end yet, try again');
    return { ...answer, headers: { ...answer.headers, 'retry-after': '1' } };
  };
}
