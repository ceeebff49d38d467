import type { FailureReason } from '@tandem/alertmanager';
import type { HttpResponse } from '@tandem/runtime/http-client';

import { SendError } from './send-error.ts';
import type { BodyRules, Vendor } from './vendors.ts';

/** Keeps an absurd waiting time from silencing a receiver for long. */
const MAX_WAIT_MS = 3_600_000;
/** From these values on, a number is a Unix time in seconds or in ms rather than a delay in seconds. */
const UNIX_SECONDS = 1e9;
const UNIX_MS = 1e12;

/** What a single request adds to the rules of its vendor. */
export interface ResponseRules {
  /** Recognizes a rate limit that is not reported with status 429. */
  readonly isThrottled?: (response: HttpResponse) => boolean;
  /** Recognizes a refused login, whatever the status, and returns the service's reason. */
  readonly refusedLogin?: (response: HttpResponse) => string | undefined;
  /** Extracts what to quote from an error response. By default that is the body. */
  readonly errorDetail?: (response: HttpResponse) => string;
}

/** An error that a service reported, by its status or in the body. */
interface Problem {
  readonly message: string;
  /** The status that the error has or stands for. */
  readonly status?: number | undefined;
  /** The service's own name for the error. */
  readonly code?: string | undefined;
  /** Whether a retry may help although there is no status. */
  readonly isTemporary?: boolean;
}

/** A service answered, and did not take the message. */
export class Refusal extends SendError {
  readonly status: number | undefined;
  readonly code: string | undefined;

  constructor(outcome: SendError['outcome'], reason: FailureReason, problem: Problem, retryAfterMs?: number) {
    super(outcome, reason, problem.message, retryAfterMs);
    this.status = problem.status;
    this.code = problem.code;
  }
}

/** Returns undefined if the status is 2xx and the body reports no error. */
export function refusalOf(
  response: HttpResponse,
  vendor: Vendor,
  rules: ResponseRules,
  nowMs: number,
): Refusal | undefined {
  const login = rules.refusedLogin?.(response);
  if (login !== undefined) return new Refusal('failed', 'authError', { message: `the login was refused: ${login}` });
  const isOk = response.status >= 200 && response.status < 300;
  const problem = isOk ? vendor.body && bodyProblem(response, vendor.body) : statusProblem(response, rules);
  if (problem === undefined) return undefined;
  const { status } = problem;
  if (status === undefined) {
    return new Refusal(problem.isTemporary ? 'retry' : 'failed', vendor.body?.reason ?? 'clientError', problem);
  }
  const reason = failureReason(status);
  const waitMs = requestedWaitMs(response, reason === 'rateLimited' ? vendor : {}, nowMs);
  const isRetried =
    vendor.retries === 'all' ||
    reason === 'serverError' ||
    (reason === 'rateLimited' && (vendor.retries !== '5xx' || waitMs !== undefined));
  return isRetried ? new Refusal('retry', reason, problem, waitMs) : new Refusal('failed', reason, problem);
}

/** Returns the members of a response that is a JSON object. */
export function jsonObject({ text }: HttpResponse): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' && value !== null && !Array.isArray(value) ? { ...value } : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the value at a path in a JSON value. */
export function valueAt(value: unknown, path: readonly string[]): unknown {
  let found = value;
  for (const name of path) found = (found as Readonly<Record<string, unknown>> | null | undefined)?.[name];
  return found;
}

function statusProblem(response: HttpResponse, { errorDetail, isThrottled }: ResponseRules): Problem {
  const detail = (errorDetail?.(response) ?? response.text).trim();
  return {
    message: `unexpected status code ${response.status}${detail === '' ? '' : `: ${detail}`}`,
    status: isThrottled?.(response) ? 429 : response.status,
  };
}

function bodyProblem(response: HttpResponse, rules: BodyRules): Problem | undefined {
  const { text, headers } = response;
  const message = `${rules.name} rejected the message: ${text}`;
  const match = rules.errorText?.exec(text);
  if (match) return { message, status: errorStatus(match[1]), isTemporary: true };
  if (rules.successText !== undefined && !String(headers['content-type']).startsWith('application/json')) {
    return text === rules.successText ? undefined : { message };
  }
  const json = jsonObject(response);
  if (json !== undefined) return jsonProblem(json, rules, message);
  if (!rules.requiresJson) return undefined;
  const detail = rules.isSecret ? 'not a JSON object' : text;
  return { message: `cannot parse ${rules.name}'s response: ${detail}`, isTemporary: true };
}

function jsonProblem(json: Readonly<Record<string, unknown>>, rules: BodyRules, message: string): Problem | undefined {
  const { success, codeMember, statuses = {} } = rules;
  if (success === undefined || success.values.includes(json[success.member])) return undefined;
  const value = codeMember === undefined ? undefined : json[codeMember];
  if (typeof value !== 'string' && typeof value !== 'number') return { message };
  const code = String(value);
  return { message, code, status: Object.hasOwn(statuses, code) ? statuses[code] : errorStatus(code) };
}

function errorStatus(code = ''): number | undefined {
  return /^[45]\d\d$/u.test(code) ? Number(code) : undefined;
}

/** Returns the `reason` label of `alertmanager_notifications_failed_total` for a status. */
function failureReason(status: number): FailureReason {
  if (status === 401 || status === 403) return 'authError';
  if (status === 429) return 'rateLimited';
  if (status >= 400 && status < 500) return 'clientError';
  return status >= 500 && status < 600 ? 'serverError' : 'other';
}

/** A point in time is measured against the response's `Date`, because the server's clock may differ from ours. */
function requestedWaitMs(
  response: HttpResponse,
  { waitMember, waitHeader }: Vendor,
  nowMs: number,
): number | undefined {
  const { headers } = response;
  const serverNowMs = Date.parse(String(headers['date'])) || nowMs;
  const waitMs = [
    waitMember && valueAt(jsonObject(response), waitMember),
    headers['retry-after'],
    waitHeader && headers[waitHeader],
  ]
    .map((value) => delayMs(value, serverNowMs))
    .find((ms) => ms > 0);
  return waitMs === undefined ? undefined : Math.min(Math.ceil(waitMs), MAX_WAIT_MS);
}

/** Reads seconds, a Unix time or a date. Anything else gives NaN. */
function delayMs(value: unknown, nowMs: number): number {
  if (typeof value !== 'string' && typeof value !== 'number') return Number.NaN;
  const number = Number(value);
  if (Number.isNaN(number)) return Date.parse(String(value)) - nowMs;
  if (number >= UNIX_MS) return number - nowMs;
  return number * 1000 - (number >= UNIX_SECONDS ? nowMs : 0);
}
