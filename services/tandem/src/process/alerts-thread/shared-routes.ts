// The main thread has the server, and passes the requests of some routes on to the thread that handles them.
import type { BodyOutcome, HttpRequest, HttpResponse, Route } from '@tandem/runtime/server';

import type { Bridge } from '../threads/bridge.ts';

/** What the server needs to know of a route whose handler is in another thread. */
export type RouteHead = Omit<Route, 'handler' | 'headersOf'>;

interface SentRequest extends Omit<HttpRequest, 'query' | 'signal' | 'readBody'> {
  readonly query: string;
}

/** What the main thread offers. It numbers the requests. */
export interface RequestOwner {
  readonly readBody: (request: number) => Promise<BodyOutcome>;
}

/** What the thread with the handlers offers. */
export interface RouteOwner {
  readonly handle: (id: number, route: RouteHead, request: SentRequest) => Promise<HttpResponse>;
  readonly abandon: (request: number) => void;
}

export type RemoteHandler = (route: RouteHead, request: HttpRequest) => Promise<HttpResponse>;

/**
 * Returns a handler that asks the other thread. A body is read only when that thread wants it, so one that is stuck
 * takes nothing of the bytes in flight, which remote write needs too.
 */
export function borrowRoutes(bridge: Bridge<RouteOwner>): RemoteHandler {
  const open = new Map<number, HttpRequest>();
  let nextId = 0;
  bridge.offer<RequestOwner>({
    readBody: (id) => {
      const request = open.get(id);
      if (request === undefined) throw new Error('cannot read a body: its request has been answered');
      return request.readBody();
    },
  });
  return async (route, request) => {
    const { method, path, params, headers, user, tenant, remoteAddress, signal } = request;
    const sent = { method, path, params, headers, user, tenant, remoteAddress, query: request.query.toString() };
    const id = nextId++;
    const abandon = (): void => bridge.tell('abandon', id);
    open.set(id, request);
    signal.addEventListener('abort', abandon, { once: true });
    try {
      return await bridge.call('handle', id, route, sent);
    } finally {
      signal.removeEventListener('abort', abandon);
      open.delete(id);
    }
  };
}

/** Serves routes to the main thread, and returns their heads. Their responses cannot be streamed. */
export function lendRoutes(routes: readonly Route[], bridge: Bridge<RequestOwner>): readonly RouteHead[] {
  const open = new Map<number, AbortController>();
  const readBody = async (id: number): Promise<BodyOutcome> => {
    const body = await bridge.call('readBody', id);
    if (body.outcome === 'refused') return body;
    // The clone of a Buffer is a plain Uint8Array.
    const { buffer, byteOffset, byteLength } = body.bytes;
    return { outcome: 'read', bytes: Buffer.from(buffer, byteOffset, byteLength) };
  };
  bridge.offer<RouteOwner>({
    handle: async (id, { method, path }, sent) => {
      const route = routes.find((each) => each.method === method && each.path === path);
      if (route === undefined) throw new Error(`cannot handle ${method} ${path}: the thread has no such route`);
      const abandoned = new AbortController();
      const query = new URLSearchParams(sent.query);
      open.set(id, abandoned);
      try {
        return await route.handler({ ...sent, query, signal: abandoned.signal, readBody: () => readBody(id) });
      } finally {
        open.delete(id);
      }
    },
    abandon: (id) => open.get(id)?.abort(),
  });
  return routes.map(({ handler: _handler, headersOf: _headersOf, ...head }) => head);
}
