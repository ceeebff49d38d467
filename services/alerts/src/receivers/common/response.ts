import { STATUS_CODES } from 'node:http';

import type { FailureReason, SendOutcome } from '@tandem/alertmanager';
import type { Dispatcher } from 'undici';

/** A response up to this size is drained so that its connection can be reused. A longer one closes the connection. */
const MAX_BYTES = 65_536;

export interface ReceiverResponse {
  readonly status: number;
  /** The body, or its first 64 KiB. */
  readonly text: string;
}

export async function readResponse({ statusCode, body }: Dispatcher.ResponseData): Promise<ReceiverResponse> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of body as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    length += chunk.length;
    if (length > MAX_BYTES) break;
  }
  return { status: statusCode, text: Buffer.concat(chunks).subarray(0, MAX_BYTES).toString('utf8') };
}

const MAX_MESSAGE_CHARS = 300;

/** Classifies a response like Alertmanager: 2xx is a success, 5xx is retried, and anything else fails permanently. */
export function classifyResponse({ status, text }: ReceiverResponse, clean: (text: string) => string): SendOutcome {
  if (status >= 200 && status < 300)
    return { outcome: 'sent', answer: `${status} ${STATUS_CODES[status] ?? ''}`.trim() };
  const detail = oneLine(clean(text));
  const message = `unexpected status code ${status}${detail === '' ? '' : `: ${detail}`}`;
  return { outcome: status >= 500 ? 'retry' : 'failed', reason: failureReason(status), message };
}

/** Returns the `reason` label of `alertmanager_notifications_failed_total` for a status. */
export function failureReason(status: number): FailureReason {
  if (status === 401 || status === 403) return 'authError';
  if (status === 429) return 'rateLimited';
  if (status >= 400 && status < 500) return 'clientError';
  return status >= 500 && status < 600 ? 'serverError' : 'other';
}

/** Truncates untrusted text and removes its line breaks and control characters. */
export function oneLine(text: string): string {
  const line = text.replace(/[\p{Cc}\s]+/gu, ' ').trim();
  return line.length > MAX_MESSAGE_CHARS ? `${line.slice(0, MAX_MESSAGE_CHARS)}…` : line;
}
