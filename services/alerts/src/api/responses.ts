import { jsonString } from '@tandem/go/json';
import { escapeHtml } from '@tandem/go/strings';
import type { HttpResponse } from '@tandem/runtime/server';

import type { JsonList } from './render-json.ts';

const JSON_HEADERS = { 'content-type': 'application/json' };

/** Responds 200 with a JSON document and the trailing newline that Go's encoder adds. */
export function jsonResponse(json: string): HttpResponse {
  return { status: 200, headers: JSON_HEADERS, body: `${json}\n` };
}

/** Responds 200 with a JSON array. */
export function listResponse(list: JsonList): HttpResponse {
  return { status: 200, headers: JSON_HEADERS, body: list.end() };
}

/** Responds with a single JSON string, which Alertmanager's clients display. */
export function messageResponse(status: number, text: string): HttpResponse {
  return { status, headers: JSON_HEADERS, body: `${jsonString(shortened(text))}\n` };
}

/** An error may quote its input, or list thousands of alerts. */
const MAX_MESSAGE_LENGTH = 4096;

function shortened(text: string): string {
  const cut = text.length - MAX_MESSAGE_LENGTH;
  return cut <= 0 ? text : `${text.slice(0, MAX_MESSAGE_LENGTH)}… (${cut} more characters)`;
}

export function emptyResponse(status: number): HttpResponse {
  return { status };
}

/**
 * Builds go-openapi's response to a request that violates the OpenAPI spec. Its own codes (601 wrong type, 602
 * required, 612 too few items) are sent with status 422.
 */
export function openApiError(code: number, text: string): HttpResponse {
  const status = code >= 600 ? 422 : code;
  return { status, headers: JSON_HEADERS, body: `{"code":${code},"message":${jsonString(shortened(text))}}` };
}

/** Mirrors Go's `http.Error`. */
export function plainError(status: number, text: string, headers: Readonly<Record<string, string>> = {}): HttpResponse {
  return { status, headers: { ...headers, 'x-content-type-options': 'nosniff' }, body: `${text}\n` };
}

/** Mirrors Go's `http.Redirect`, which adds an HTML body for GET and HEAD. */
export function redirect(status: 301 | 302 | 307, location: string, method: string): HttpResponse {
  if (method !== 'GET' && method !== 'HEAD') return { status, headers: { location } };
  const statusText = { 301: 'Moved Permanently', 302: 'Found', 307: 'Temporary Redirect' }[status];
  const headers = { location, 'content-type': 'text/html; charset=utf-8' };
  return { status, headers, body: `<a href="${escapeHtml(location)}">${statusText}</a>.\n\n` };
}

/** Adds a `warning` to a JSON object. Alertmanager's clients ignore a member that they do not know. */
export function withWarning(json: string, warning: string | undefined): string {
  return warning === undefined ? json : `${json.slice(0, -1)},"warning":${jsonString(warning)}}`;
}
