import { withUserInfo } from '@tandem/remote-write/client';
import { describeError } from '@tandem/runtime/errors';
import { checkTls, HttpClient, type HttpResponse, oneLine, Redactor } from '@tandem/runtime/http-client';
import { httpConfigOf } from '@tandem/runtime/http-config';

import type { RegistryConfig } from '../../config/kafka.ts';

const CONTENT_TYPE = 'application/vnd.schemaregistry.v1+json';
const MAX_ID = 0x7fff_ffff;
/** A registry's own 404 has a code such as 40401, unlike that of a proxy in front of it. */
const NOT_FOUND = /"error_code"\s*:\s*404\d\d/u;

/** What to do about a status. */
const ADVICE: Readonly<Record<number, string>> = {
  401: 'check the credentials in kafka.schema_registry',
  403: 'allow writing to the subject, or register the schema yourself',
  404: 'kafka.schema_registry.url must be the base of Confluent’s API',
  409: 'the subject has another schema: choose another topic or kafka.schema_registry.subject',
};

export class RegistryError extends Error {
  override readonly name: string = 'RegistryError';
}

/** The registry has said that the subject lacks the schema, and has not taken it. */
export class MissingSchemaError extends RegistryError {
  override readonly name = 'MissingSchemaError';
}

/** One subject in a registry with Confluent's API. */
export class SchemaRegistry {
  readonly #subject: string;
  readonly #url: URL;
  /** The registry's URL without secrets. */
  readonly #shown: string;
  readonly #timeoutMs: number;
  readonly #redactor = new Redactor();
  readonly #http: HttpClient;

  /** @throws Error if the TLS settings are unusable */
  constructor(config: RegistryConfig, topic: string, userAgent: string) {
    const url = new URL(config.url.reveal());
    const http = withUserInfo(httpConfigOf(config), url);
    checkTls(http.tls_config);
    this.#redactor.addTokensOf(url);
    this.#subject = config.subject ?? `${topic}-value`;
    const path = `${url.pathname.replace(/\/$/u, '')}/subjects/${encodeURIComponent(this.#subject)}`;
    this.#url = new URL(url.origin + path + url.search);
    this.#shown = String(config.url);
    this.#timeoutMs = config.remote_timeout ?? config.timeout;
    this.#http = new HttpClient(http, { userAgent, environment: process.env, now: Date.now, redactor: this.#redactor });
  }

  /**
   * Returns a schema's ID, and registers it only if the subject lacks it, so that the right to read can be enough.
   *
   * @throws {RegistryError}
   */
  async idOf(schema: string): Promise<number> {
    const known = await this.#post('', schema);
    if (known.status !== 404) return this.#idFrom(known);
    try {
      return this.#idFrom(await this.#post('/versions', schema));
    } catch (error) {
      throw error instanceof RegistryError && NOT_FOUND.test(known.text)
        ? new MissingSchemaError(error.message)
        : error;
    }
  }

  close(): Promise<void> {
    return this.#http.close();
  }

  #idFrom(response: HttpResponse): number {
    const id = response.status === 200 ? idIn(response.text) : undefined;
    if (id !== undefined) return id;
    const advice = ADVICE[response.status === 200 ? 404 : response.status];
    const answer = `it answered ${response.status}: ${oneLine(this.#redactor.redact(response.text))}`;
    throw this.#failure(advice === undefined ? answer : `${answer} (${advice})`);
  }

  async #post(suffix: string, schema: string): Promise<HttpResponse> {
    const url = new URL(this.#url);
    url.pathname += suffix;
    const headers = { 'content-type': CONTENT_TYPE, accept: `${CONTENT_TYPE}, application/json` };
    const body = JSON.stringify({ schema });
    try {
      return await this.#http.request({
        url,
        method: 'POST',
        headers,
        body,
        redirects: 'resend',
        timeoutMs: this.#timeoutMs,
      });
    } catch (error) {
      throw this.#failure(this.#redactor.redact(describeError(error)));
    }
  }

  #failure(cause: string): RegistryError {
    return new RegistryError(`cannot register the subject "${this.#subject}" at ${this.#shown}: ${cause}`);
  }
}

function idIn(text: string): number | undefined {
  try {
    const { id } = JSON.parse(text) as { readonly id?: unknown };
    return typeof id === 'number' && Number.isInteger(id) && id >= 0 && id <= MAX_ID ? id : undefined;
  } catch {
    return undefined;
  }
}
