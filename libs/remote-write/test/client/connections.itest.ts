import { expect, test } from '@jest/globals';
import { until } from '@tandem/testing';

import { RemoteWriteClient, type WriteRequest } from '../../src/client/index.ts';
import { Target } from './target.ts';

const REQUEST: WriteRequest = { body: Buffer.from('body'), protocol: 'v1' };

test.each([
  ['a minute has passed', 60_000],
  ['the clock was set back', -3_600_000],
])('a busy connection is replaced once %s, so that its name is looked up again', async (_when, stepMs) => {
  const target = await Target.listen();
  let nowMs = Date.now();
  const client = new RemoteWriteClient({ url: target.url, maxConnections: 1, now: () => nowMs });
  try {
    await client.send(REQUEST);
    nowMs += 59_000;
    await client.send(REQUEST);
    expect(target.connections).toBe(1);
    nowMs += stepMs;
    expect(await client.send(REQUEST)).toMatchObject({ outcome: 'delivered' });
    expect(target.connections).toBe(2);
  } finally {
    await Promise.all([client.close(), target.close()]);
  }
});

test('a request in flight ends on its own connection when that is replaced', async () => {
  const target = await Target.listen();
  let nowMs = Date.now();
  const client = new RemoteWriteClient({ url: target.url, now: () => nowMs });
  try {
    target.reply = 'hang';
    const slow = client.send(REQUEST);
    await until(() => target.hanging.length === 1, { what: 'the slow request' });
    target.reply = { status: 204 };
    nowMs += 60_000;
    await client.send(REQUEST);
    target.hanging[0]?.writeHead(204).end();
    expect(await slow).toMatchObject({ outcome: 'delivered' });
  } finally {
    await Promise.all([client.close(), target.close()]);
  }
});
