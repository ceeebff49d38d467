import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { HttpServer } from '@tandem/runtime/server';
import { acquireBinary, amtool34, runToEnd } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { CONFIG } from './config.ts';
import { serve, TestBackend } from './test-backend.ts';

const AMTOOL = { binary: 'amtool' };
const describeWithAmtool = await requires(amtool34);

describeWithAmtool('amtool while the log is unavailable', () => {
  const backend = new TestBackend(CONFIG, { matcherMode: 'default' });
  let command = '';
  let server: HttpServer;

  beforeAll(async () => {
    command = await acquireBinary(AMTOOL);
    server = await serve(backend);
  });
  afterAll(() => server.stop());

  async function amtool(...args: readonly string[]): Promise<string> {
    const { output } = await runToEnd({ name: 'amtool', command, args: [`--alertmanager.url=${server.url}`, ...args] });
    return output.trim();
  }

  test('shows why a silence cannot be added or expired', async () => {
    const add = ['silence', 'add', 'a=b', '--comment=x', '--author=y'];
    // A version mismatch warning may come first.
    const id = (await amtool(...add)).split('\n').at(-1) ?? '';
    backend.logUnavailable = true;
    expect(await amtool(...add)).toContain('the log is unavailable');
    expect(await amtool('silence', 'expire', id)).toContain('the log');
    backend.logUnavailable = false;
    expect(await amtool('silence', 'query')).toContain(id);
  });
});
