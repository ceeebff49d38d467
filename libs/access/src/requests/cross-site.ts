import type { IncomingHttpHeaders } from 'node:http';

import type { Route } from '@tandem/runtime/server';

/**
 * Whether a browser sent the request for a page of another origin. Browsers say so in Sec-Fetch-Site, but only over
 * HTTPS or to localhost. Elsewhere the page's origin must be one of the names of this server. A page cannot set any of
 * these headers by itself, and other clients send neither Sec-Fetch-Site nor Origin.
 *
 * @param externalUrl the address of the server behind a proxy that does not pass the host on
 */
export function isCrossSite(headers: IncomingHttpHeaders, externalUrl?: Pick<URL, 'href'>): boolean {
  const { 'sec-fetch-site': site, origin, host, 'x-forwarded-host': forwarded = '' } = headers;
  if (site !== undefined) return site !== 'same-origin' && site !== 'none';
  if (origin === undefined) return false;
  const page = URL.parse(origin);
  if (page === null) return true;
  if (externalUrl !== undefined && page.origin === new URL(externalUrl.href).origin) return false;
  // Each proxy appends the host that it was asked for, so the first is the browser's.
  const hosts = [host, String(forwarded).split(',')[0]?.trim()];
  return !hosts.some((name) => name && URL.parse(`${page.protocol}//${name}`)?.host === page.host);
}

/** Any other content type makes a browser ask the server's permission first. */
const UNASKED_TYPES = /^\s*(?:text\/plain|application\/x-www-form-urlencoded|multipart\/form-data|$)/iu;

/** Refuses the posts that any page can make a browser send, with the password that the browser remembers. */
export function refusingForgedPosts(route: Route, externalUrl?: Pick<URL, 'href'>): Route {
  return {
    ...route,
    handler: (request) => {
      const { method, headers } = request;
      const isForged =
        method === 'POST' && isCrossSite(headers, externalUrl) && UNASKED_TYPES.test(headers['content-type'] ?? '');
      return isForged ? { status: 403, body: 'pages of other sites may not post here\n' } : route.handler(request);
    },
  };
}
