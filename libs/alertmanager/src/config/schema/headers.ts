import { given, type Refuse, struct, type StructOf } from '../../go-yaml/struct.ts';
import { list, mapOf, optional, texts } from '../../go-yaml/collections.ts';
import { type Type } from '../../go-yaml/type.ts';

import { secret } from './values.ts';

/** Headers that the client sets itself or that affect the connection. */
const RESERVED: ReadonlySet<string> = new Set([
  'Authorization',
  'Host',
  'Content-Encoding',
  'Content-Length',
  'Content-Type',
  'User-Agent',
  'Connection',
  'Keep-Alive',
  'Proxy-Authenticate',
  'Proxy-Authorization',
  'Www-Authenticate',
  'Accept-Encoding',
  'X-Prometheus-Remote-Write-Version',
  'X-Prometheus-Remote-Read-Version',
  'X-Prometheus-Scrape-Timeout-Seconds',
  'X-Amz-Date',
  'X-Amz-Security-Token',
  'X-Amz-Content-Sha256',
]);

const header = struct({
  name: 'http_headers',
  fields: { values: given(texts), secrets: given(list(secret)), files: given(texts) },
});

export type HeaderValues = StructOf<(typeof header)['fields']>;

export const headers: Type<ReadonlyMap<string, HeaderValues> | undefined> = optional(mapOf<HeaderValues>(header));

export function refuseReservedHeaders(named: ReadonlyMap<string, HeaderValues> | undefined, refuse: Refuse): void {
  for (const name of named?.keys() ?? []) {
    const canonical = canonicalHeader(name);
    if (RESERVED.has(canonical)) refuse(`setting header "${canonical}" is not allowed`, 'http_headers');
  }
}

/** Converts a header name to the form `X-Request-Id`. Invalid names are returned unchanged. */
export function canonicalHeader(name: string): string {
  if (!/^[\w!#$%&'*+\-.^`|~]*$/.test(name)) return name;
  return name
    .split('-')
    .map((part) => part.charAt(0).toUpperCase() + part.slice(1).toLowerCase())
    .join('-');
}
