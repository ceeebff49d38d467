import { type ConsoleAccess, consoleLimits } from '@tandem/access';
import { CommandExit } from '@tandem/admin/command-exit';
import type { Caller } from '@tandem/admin/console/handlers';
import { json } from '@tandem/admin/json-response';
import { Refused } from '@tandem/admin/refused';
import type { Refusal } from '@tandem/api/common';
import type { Session } from '@tandem/api/session';
import { LogError } from '@tandem/log';
import { describeError } from '@tandem/runtime/errors';
import type { HttpRequest, HttpResponse } from '@tandem/runtime/server';
import { type Logger, throttleLogger } from '@tandem/runtime/telemetry';
import { z } from 'zod';

import type { AlertsContext } from '../process/context.ts';
import { viewEvents } from './events.ts';

/** Each open page has one stream, with a few views. */
const MAX_STREAMS = 100;
const MAX_VIEWS = 10;
/** This much of an action's body is logged. */
const LOGGED_CHARACTERS = 500;

/** The fields of a body may be this long together. A pasted rule file is apart, as a process of its own reads it. */
const MAX_FIELDS_LENGTH = 65_536;
const RULE_FILE = 'text';
/** An error may quote its input. */
const MAX_ERROR_LENGTH = 4096;

const QUERY = z.record(z.string(), z.union([z.string(), z.array(z.string())]));

type Outcome = { readonly result: unknown } | (Refusal & { readonly status: number });

/** The handlers of some pages. */
export interface NamedHandlers {
  readonly views: object;
  readonly actions: object;
}

/** Answers the console's views and actions. */
export class ConsoleApi {
  readonly #context: AlertsContext;
  /** Not throttled, so that every action is on record. */
  readonly #actionLog: Logger;
  readonly #access: ConsoleAccess;
  readonly #views: ReadonlyMap<string, (query: URLSearchParams, caller: Caller) => unknown>;
  readonly #actions: ReadonlyMap<string, (body: unknown, caller: Caller) => unknown>;
  #streams = 0;

  constructor(context: AlertsContext, access: ConsoleAccess, { views, actions }: NamedHandlers) {
    this.#access = access;
    this.#actionLog = context.logger;
    this.#context = { ...context, logger: throttleLogger(context.logger) };
    const session = (_query: URLSearchParams, { user, maySteer }: Caller): Session => ({
      version: context.version,
      user,
      maySteer,
    });
    this.#views = new Map(Object.entries({ ...views, session }));
    this.#actions = new Map(Object.entries(actions));
  }

  /** A view takes its parameters from the query, or from a JSON object if they are too long for that. */
  view(request: HttpRequest): Promise<HttpResponse> {
    return this.#respond(async () => {
      const query = request.method === 'POST' ? toQuery(await readJson(request)) : request.query;
      return this.#read(request.params['name'] ?? '', query, this.#callerOf(request));
    });
  }

  action(request: HttpRequest): Promise<HttpResponse> {
    return this.#respond(async () => {
      const { name = '' } = request.params;
      const handler = this.#actions.get(name);
      const caller = this.#callerOf(request);
      if (handler === undefined) throw new Refused(404, `there is no action ${JSON.stringify(name)}`);
      const { steering } = consoleLimits(this.#access, request.user);
      if (steering !== undefined) throw new Refused(403, steering);
      const body = await readJson(request);
      const outcome = await this.#attempt(() => handler(body, caller));
      const status = 'result' in outcome ? 200 : outcome.status;
      // An action that timed out may still take effect. Only an invalid one certainly has none.
      if (status !== 400) {
        const fields = { action: name, user: caller.user, from: request.remoteAddress, status };
        this.#actionLog.info({ ...fields, body: JSON.stringify(body).slice(0, LOGGED_CHARACTERS) }, 'console action');
      }
      if ('error' in outcome) throw new Refused(status, outcome.error);
      return outcome.result;
    });
  }

  /** Pushes the results of the views in the parameter `view` whenever they change. */
  events(request: HttpRequest): HttpResponse {
    const views = request.query.getAll('view');
    if (views.length === 0 || views.length > MAX_VIEWS) return json(400, { error: `name 1 to ${MAX_VIEWS} views` });
    if (this.#streams >= MAX_STREAMS) return json(503, { error: `${MAX_STREAMS} pages are open already` });
    return {
      status: 200,
      // The second header stops nginx from holding events back.
      headers: { 'content-type': 'text/event-stream', 'x-accel-buffering': 'no' },
      stream: async (send, signal) => {
        const caller = {
          ...this.#callerOf(request),
          request: { headers: request.headers, remoteAddress: request.remoteAddress, signal },
        };
        const readers = views.map((view) => {
          const [name = '', ...query] = view.split('?');
          return () => this.#attempt(() => this.#read(name, new URLSearchParams(query.join('?')), caller));
        });
        this.#streams++;
        try {
          await viewEvents(readers, { send, signal, now: this.#context.now });
        } finally {
          this.#streams--;
        }
      },
    };
  }

  #callerOf(request: HttpRequest): Caller {
    const { user } = request;
    return { user: user ?? null, maySteer: consoleLimits(this.#access, user).steering === undefined, request };
  }

  #read(name: string, query: URLSearchParams, caller: Caller): unknown {
    const handler = this.#views.get(name);
    if (handler === undefined) throw new Refused(404, `there is no view ${JSON.stringify(name)}`);
    return handler(query, caller);
  }

  async #respond(work: () => unknown): Promise<HttpResponse> {
    const outcome = await this.#attempt(work);
    return 'result' in outcome ? json(200, outcome.result) : json(outcome.status, { error: outcome.error });
  }

  async #attempt(work: () => unknown): Promise<Outcome> {
    const outcome = await this.#outcomeOf(work);
    if ('result' in outcome || outcome.error.length <= MAX_ERROR_LENGTH) return outcome;
    return { ...outcome, error: `${outcome.error.slice(0, MAX_ERROR_LENGTH)}…` };
  }

  async #outcomeOf(work: () => unknown): Promise<Outcome> {
    try {
      return { result: await work() };
    } catch (error) {
      if (error instanceof Refused) return { status: error.status, error: error.message };
      if (error instanceof z.ZodError) return { status: 400, error: z.prettifyError(error) };
      if (error instanceof CommandExit) return { status: 400, error: error.message };
      if (error instanceof LogError) return { status: 503, error: describeError(error) };
      if (error instanceof Error && error.name === 'AbortError')
        return { status: 503, error: 'the request was cancelled' };
      this.#context.logger.error({ error }, 'cannot answer the console');
      return { status: 500, error: 'an internal error occurred, which the log of this process describes' };
    }
  }
}

/** A page of another origin cannot send this content type without a preflight, which is never granted. */
async function readJson(request: HttpRequest): Promise<unknown> {
  if (!/^application\/json\s*(?:;|$)/iu.test(request.headers['content-type'] ?? '')) {
    throw new Refused(415, 'the content type must be application/json');
  }
  const body = await request.readBody();
  if (body.outcome === 'refused') throw new Refused(body.response.status, `cannot read the body: ${body.reason}`);
  let value: unknown;
  try {
    value = JSON.parse(body.bytes.toString());
  } catch (error) {
    throw new Refused(400, `cannot read the body: ${describeError(error)}`);
  }
  if (typeof value === 'object' && value !== null) checkLengths(value);
  return value;
}

/** No handler takes more than texts and lists of them, so nothing deeper is ever read. */
function checkLengths(body: object): void {
  let total = 0;
  let longest = { name: '', length: 0 };
  for (const [name, value] of Object.entries(body)) {
    if (name === RULE_FILE && typeof value === 'string') continue;
    const items: unknown[] = [value].flat();
    const length = items.reduce<number>(
      (sum, item) => sum + 1 + (typeof item === 'string' ? item.length : 0),
      name.length,
    );
    if (length > longest.length) longest = { name, length };
    total += length;
    if (total <= MAX_FIELDS_LENGTH) continue;
    const field = JSON.stringify(longest.name.slice(0, 100));
    throw new Refused(
      400,
      `cannot read the body: its fields exceed ${MAX_FIELDS_LENGTH} characters, most of all ${field}`,
    );
  }
}

function toQuery(body: unknown): URLSearchParams {
  const entries = Object.entries(QUERY.parse(body));
  return new URLSearchParams(
    entries.flatMap(([name, value]) => [value].flat().map((one): [string, string] => [name, one])),
  );
}
