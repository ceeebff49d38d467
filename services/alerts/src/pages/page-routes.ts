import { readFileSync } from 'node:fs';
import { type Handler, type HttpResponse } from '@tandem/runtime/server';

import { type OperationContext } from '../api/operation.ts';
import { Pages } from './pages.ts';

/** Allows only same-origin resources and nothing inline. */
const POLICY =
  "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; " +
  "frame-ancestors 'self'";

/** The files in `assets`, with their paths under the route prefix. */
const FILES: readonly (readonly [path: string, file: string, type: string])[] = [
  ['/', 'index.html', 'text/html; charset=utf-8'],
  ['/assets/page.js', 'page.js', 'text/javascript; charset=utf-8'],
  ['/assets/page.css', 'page.css', 'text/css; charset=utf-8'],
  ['/assets/icon.svg', 'icon.svg', 'image/svg+xml'],
];

/** Returns the handlers for the shell at `/` and for the pages it loads, by path under the route prefix. */
export function pageHandlers(context: OperationContext): ReadonlyMap<string, Handler> {
  const pages = new Pages(context);
  return new Map<string, Handler>([
    ...FILES.map(([path, file, type]) => [path, fileHandler(file, type)] as const),
    ['/pages/alerts', pages.alerts],
    ['/pages/silences', pages.silences],
    ['/pages/silences/new', pages.newSilence],
    ['/pages/silences/:id', pages.silence],
    ['/pages/status', pages.status],
  ]);
}

/** The `assets` folder is a sibling of both the source and the build folder. */
function fileHandler(file: string, type: string): Handler {
  const body = readFileSync(new URL(`../../assets/${file}`, import.meta.url));
  const headers = { 'content-type': type, 'cache-control': 'no-cache', 'content-security-policy': POLICY };
  const response: HttpResponse = { status: 200, headers: { ...headers, 'x-content-type-options': 'nosniff' }, body };
  return () => response;
}
