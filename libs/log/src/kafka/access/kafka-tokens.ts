import type { KafkaAccess } from '@tandem/runtime/connection-config';
import { describeError } from '@tandem/runtime/errors';
import { ClientCredentials, jwtExpiryMs, type OAuth2Config, Redactor } from '@tandem/runtime/http-client';
import { secretSource } from '@tandem/runtime/secret-files';
import { type Logger, throttleLogger } from '@tandem/runtime/telemetry';

import type { TokenSource } from '../wire/oauth-bearer.ts';

type OAuth2Section = NonNullable<KafkaAccess['sasl']['oauth2']>;

const REMINDER_MS = 30_000;

/** Reads the token that another program keeps in a file. That program may be late, so failures are outages. */
export function fileTokens(path: string): TokenSource {
  const read = secretSource('', path);
  const validToken = (): string => {
    const token = read();
    if (token === '') throw new Error('the file is empty');
    const expiresAtMs = jwtExpiryMs(token);
    if (expiresAtMs <= Date.now()) throw new Error(`the token expired at ${new Date(expiresAtMs).toISOString()}`);
    return token;
  };
  return { name: `token file ${path}`, token: () => Promise.resolve().then(validToken) };
}

/** Fetches tokens with client credentials. */
export function endpointTokens(section: OAuth2Section, logger: Logger, now: () => number = Date.now): TokenSource {
  const url = section.token_url.origin + section.token_url.pathname;
  const throttled = throttleLogger(logger, { intervalMs: REMINDER_MS });
  const context = { userAgent: 'tandem', environment: {}, redactor: new Redactor(), now };
  const credentials = new ClientCredentials(clientConfig(section), context, {
    // A session ends with its token and is renewed after three quarters, so a new token must be due by then.
    marginMs: (lifetimeMs) => lifetimeMs / 2,
    // Group heartbeats wait behind a renewal.
    maxWaitMs: 400,
    minIntervalMs: 1000,
    onFailure: (error) => throttled.warn({ url, cause: describeError(error) }, 'cannot get a new token for Kafka'),
  });
  return {
    name: url,
    token: async () => (await credentials.token()).value,
    rejected: (token) => credentials.rejected(token),
    close: () => credentials.close(),
  };
}

function clientConfig(section: OAuth2Section): OAuth2Config {
  return {
    ...section,
    token_url: section.token_url.href,
    endpoint_params: new Map(Object.entries(section.endpoint_params)),
    proxy_url: section.proxy_url?.reveal(),
  };
}
