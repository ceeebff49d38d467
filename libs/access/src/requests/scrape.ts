import type { IncomingHttpHeaders } from 'node:http';

const OF_SCRAPERS = /^(?:gzip|zstd)(?:\s*,\s*(?:gzip|zstd))*$/u;

/**
 * Whether a request is a scrape that no web page can have sent. A page of the same origin can add the scrape timeout,
 * and over plain HTTP its GET has neither Origin nor Sec-Fetch-Site. But the Fetch standard forbids it to set or remove
 * Accept-Encoding, in which browsers offer `deflate`, or `identity` for a range. Accept-Language, which browsers add by
 * themselves, still tells them apart behind a proxy that rewrites the encodings.
 */
export function isScrape(headers: IncomingHttpHeaders): boolean {
  const encodings = headers['accept-encoding'];
  return (
    headers['x-prometheus-scrape-timeout-seconds'] !== undefined &&
    headers['accept-language'] === undefined &&
    (encodings === undefined || OF_SCRAPERS.test(encodings))
  );
}
