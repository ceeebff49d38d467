import type { HttpResponse } from '@tandem/runtime/http-client';

import type { Attempt, ReceiverResponse } from '../common/attempt.ts';
import { endpoint, escapePath } from '../common/endpoint.ts';
import type { ConfigOf, Delivery } from '../common/receiver-type.ts';
import { jsonObject, Refusal, valueAt } from '../common/response.ts';
import { describeCause, SendError } from '../common/send-error.ts';
import type { Fields } from './issue.ts';

const HEADERS = { 'content-type': 'application/json', 'accept-language': 'en' };
/** Jira serves a request whose login it has refused as a visitor's, and says so only in `X-Seraph-LoginReason`. */
const REFUSED_LOGIN = /AUTHENTICATED_FAILED|AUTHENTICATION_DENIED/u;

export interface ExistingIssue {
  readonly key: string;
  readonly isDone: boolean;
}

/** Makes the calls to Jira's REST API for one attempt. */
export class JiraApi {
  readonly #attempt: Attempt<ConfigOf<'jira'>>;

  constructor(attempt: Attempt<ConfigOf<'jira'>>) {
    this.#attempt = attempt;
  }

  async find(jql: string): Promise<ExistingIssue | undefined> {
    const query = { fields: ['status'], jql, maxResults: 2 };
    const response = await this.#request('search for the issue', 'POST', this.#searchUrl(), query);
    const [first, second] = listIn(response, 'issues');
    if (first === undefined) return undefined;
    const key = textAt(first, 'key');
    if (key === '') throw unreadable(response);
    if (second !== undefined) this.#attempt.renderer.warn(`several issues match the group, using ${key}`);
    return { key, isDone: isDone(first) };
  }

  /** Returns `undefined` if the issue was deleted, or has moved to another project. */
  async get(key: string): Promise<ExistingIssue | undefined> {
    const url = this.#url('issue', key);
    url.searchParams.set('fields', 'status');
    try {
      const issue = jsonObject(await this.#request(`read ${key}`, 'GET', url));
      return textAt(issue, 'key') === key ? { key, isDone: isDone(issue) } : undefined;
    } catch (error) {
      if (error instanceof Refusal && error.status === 404) return undefined;
      throw error;
    }
  }

  /** The key is "" if the answer lacks it. */
  async create(fields: Fields): Promise<Delivery & { readonly key: string }> {
    try {
      const response = await this.#request('create the issue', 'POST', this.#url('issue'), { fields });
      return { answer: response.answer, key: textAt(jsonObject(response), 'key') };
    } catch (error) {
      if (error instanceof SendError || this.#attempt.signal.aborted) throw error;
      // The issue may exist without being searchable yet, so an immediate retry could create a second one.
      throw new SendError('failed', 'other', `cannot create the issue: ${describeCause(error)}`);
    }
  }

  update(key: string, fields: Fields): Promise<Delivery> {
    return this.#request(`update ${key}`, 'PUT', this.#url('issue', key), { fields });
  }

  async transition(key: string, name: string): Promise<Delivery> {
    const url = this.#url('issue', key, 'transitions');
    const action = `apply the transition "${name}" to ${key}`;
    const offered = listIn(await this.#request(action, 'GET', url), 'transitions');
    const ids = offered.filter((one) => textAt(one, 'name') === name).map((one) => textAt(one, 'id'));
    if (ids.length > 0) return this.#request(action, 'POST', url, { transition: { id: ids[0] } });
    const available = offered.map((one) => `"${textAt(one, 'name')}"`).join(', ') || 'none';
    throw new SendError('failed', 'other', `cannot ${action}: Jira offers ${available}`);
  }

  /** Jira Cloud has replaced the search endpoint with one that Data Center lacks. */
  #searchUrl(): URL {
    const { api_type: type } = this.#attempt.config;
    const isCloud = type === 'auto' ? this.#url().host.endsWith('atlassian.net') : type === 'cloud';
    if (!isCloud) return this.#url('search');
    const url = this.#url('search', 'jql');
    url.pathname = url.pathname.replace('/rest/api/2/', '/rest/api/3/');
    return url;
  }

  #url(...segments: readonly string[]): URL {
    return endpoint(this.#attempt.config.api_url, escapePath(...segments));
  }

  async #request(action: string, method: string, url: URL, json?: object): Promise<ReceiverResponse> {
    try {
      return await this.#attempt.request({ method, url, json, headers: HEADERS, isUrlSecret: false, refusedLogin });
    } catch (error) {
      if (error instanceof SendError) error.message = `cannot ${action}: ${error.message}`;
      throw error;
    }
  }
}

function refusedLogin({ headers }: HttpResponse): string | undefined {
  return REFUSED_LOGIN.exec(String(headers['x-seraph-loginreason']))?.[0];
}

function isDone(issue: unknown): boolean {
  return textAt(issue, 'fields', 'status', 'statusCategory', 'key') === 'done';
}

function listIn(response: ReceiverResponse, name: string): readonly unknown[] {
  const body = jsonObject(response);
  const list = body && (body[name] ?? []);
  if (!Array.isArray(list)) throw unreadable(response);
  return list;
}

/** Returns the string at a path in a JSON value, or "". */
function textAt(value: unknown, ...path: readonly string[]): string {
  const found = valueAt(value, path);
  return typeof found === 'string' ? found : '';
}

function unreadable({ text }: ReceiverResponse): SendError {
  return new SendError('failed', 'other', `cannot parse Jira's response: ${text}`);
}
