import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { tempDir } from '@tandem/testing';

import { type Received, Receiver } from '../receiver.ts';
import { closeAll, send, webhook } from '../send.ts';

const folder = tempDir('oauth2');
let receiver: Receiver;
let tokens: Receiver;

beforeEach(async () => {
  receiver = await Receiver.listen();
  tokens = await Receiver.listen();
  tokens.answer = () => token(tokens.received.length);
});
afterEach(async () => {
  await closeAll();
  await receiver.close();
  await tokens.close();
});
afterAll(() => folder.remove());

function token(number: number, expiresIn = 3600): { readonly status: number; readonly body: string } {
  const body = JSON.stringify({ access_token: `access-${number}`, token_type: 'bearer', expires_in: expiresIn });
  return { status: 200, body };
}

function configured(own = 'client_secret: s+c'): string {
  const more = 'scopes: [a, b], endpoint_params: {aud: x y}';
  const oauth2 = `oauth2: {client_id: 'c:i', ${own}, token_url: '${tokens.url('/token')}', ${more}}`;
  return `url: '${receiver.url('/')}', http_config: {${oauth2}}`;
}

function authorizations(): readonly (string | undefined)[] {
  return receiver.received.map(({ headers }) => headers.authorization);
}

describe('client credentials tokens', () => {
  it('are requested the way Go’s client does, and cached', async () => {
    const integration = webhook(configured());
    await Promise.all([send(integration), send(integration)]);
    await send(integration);
    expect(authorizations()).toEqual(['Bearer access-1', 'Bearer access-1', 'Bearer access-1']);
    expect(tokens.received).toHaveLength(1);
    const { body, headers } = tokens.last('/token');
    expect(body).toBe('aud=x+y&grant_type=client_credentials&scope=a+b');
    expect(headers.authorization).toBe('Basic YyUzQWk6cyUyQmM=');
    expect(headers['content-type']).toBe('application/x-www-form-urlencoded');
  });

  it('fall back to credentials in the body, and keep using that style', async () => {
    const asksForHeader = ({ headers }: Received): boolean => headers.authorization !== undefined;
    tokens.answer = (received) => (asksForHeader(received) ? { status: 401 } : token(tokens.received.length, 5));
    const integration = webhook(configured());
    await send(integration);
    await send(integration);
    expect(tokens.received.map(asksForHeader)).toEqual([true, false, false]);
    expect(tokens.last('/token').body).toBe(
      'aud=x+y&client_id=c%3Ai&client_secret=s%2Bc&grant_type=client_credentials&scope=a+b',
    );
  });

  it('are refreshed 10 s before they expire', async () => {
    let nowMs = 0;
    const integration = webhook(configured(), {}, () => nowMs);
    await send(integration);
    nowMs = 3_589_999;
    await send(integration);
    nowMs = 3_590_000;
    await send(integration);
    expect(authorizations()).toEqual(['Bearer access-1', 'Bearer access-1', 'Bearer access-2']);
  });

  it('are refreshed when the secret file changes', async () => {
    const secret = path.join(folder.path, 'secret');
    writeFileSync(secret, 'first');
    const integration = webhook(configured(`client_secret_file: '${secret}'`));
    await send(integration);
    writeFileSync(secret, 'second secret');
    await send(integration);
    expect(authorizations()).toEqual(['Bearer access-1', 'Bearer access-2']);
  });

  it.each([
    [{ status: 401, body: 'bad secret s+c' }, 'the server answered 401: bad secret <secret>'],
    [{ status: 200, body: 'access-1' }, 'the response is not a JSON object'],
    [{ status: 200, body: '{}' }, 'the response has no access_token'],
  ])('are requested again on the next attempt after a failure', async (reply, message) => {
    tokens.answer = () => reply;
    const integration = webhook(configured());
    await expect(send(integration)).resolves.toEqual({
      outcome: 'retry',
      reason: 'other',
      message: `cannot reach the receiver: cannot fetch a token: ${message}`,
    });
    tokens.answer = () => token(1);
    await expect(send(integration)).resolves.toMatchObject({ outcome: 'sent' });
  });

  it('do not delay a flush past its deadline', async () => {
    tokens.answer = () => 'hang';
    await expect(send(webhook(configured()), AbortSignal.timeout(100))).resolves.toMatchObject({
      outcome: 'retry',
      reason: 'contextDeadlineExceeded',
    });
  });
});
