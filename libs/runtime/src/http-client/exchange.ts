import type { Dispatcher } from 'undici';

import type { Deadline } from './deadline.ts';
import type { HttpResponse } from './response.ts';

/** A response up to this size is drained so that its connection can be reused. A longer one closes the connection. */
const MAX_BYTES = 65_536;

/** Names are in lower case. */
export type RequestHeaders = Readonly<Record<string, string | string[]>>;

export interface OutgoingRequest {
  readonly url: URL;
  readonly method: string;
  readonly headers: RequestHeaders;
  readonly body?: string | Uint8Array | undefined;
  /** The response is cut off after this many bytes. Default 64 KiB. */
  readonly maxResponseBytes?: number | undefined;
}

/** What the requests of one pool tell each other. */
export interface PoolHealth {
  readonly isSuspect: () => boolean;
  /** Called before the connection is free for the next request. A caller's own timeout may come as an abort. */
  readonly onGivenUp: () => void;
}

/**
 * Sends one request and reads its response. It uses undici's callbacks, which saves a stream per request.
 *
 * @returns `undefined` if nothing was sent, because the pool became suspect while the request waited for a connection
 */
export function exchange(
  dispatcher: Dispatcher,
  request: OutgoingRequest,
  deadline: Deadline,
  health: PoolHealth,
): Promise<HttpResponse | undefined> {
  const { url, method, headers, body = null, maxResponseBytes = MAX_BYTES } = request;
  return new Promise((resolve, reject) => {
    if (deadline.error !== undefined) throw deadline.error;
    const response = { status: 0, headers: {}, text: '' };
    const chunks: Buffer[] = [];
    let length = 0;
    let started: Dispatcher.DispatchController | undefined;
    deadline.cancel = (error) => {
      health.onGivenUp();
      started?.abort(error);
    };
    const finish = (): void => {
      deadline.cancel = undefined;
      if (length > 0) response.text = Buffer.concat(chunks).toString('utf8', 0, maxResponseBytes);
      resolve(response);
    };
    dispatcher.dispatch(
      { origin: url.origin, path: url.pathname + url.search, method, headers, body },
      {
        onRequestStart(controller) {
          started = controller;
          if (!health.isSuspect()) return;
          resolve(undefined);
          controller.abort(new Error('the connection is suspect'));
        },
        onResponseStart(_controller, status, received) {
          response.status = status;
          response.headers = received;
        },
        onResponseData(controller, chunk) {
          chunks.push(chunk);
          length += chunk.length;
          if (length <= maxResponseBytes) return;
          finish();
          controller.abort(new Error('the response is too long'));
        },
        onResponseEnd: finish,
        onResponseError: (_controller, error) => reject(error),
      },
    );
  });
}
