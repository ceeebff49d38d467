import { expect, test } from '@jest/globals';

import { launch } from '../../src/index.ts';
import { reservePort } from '../../src/launch/ports.ts';

const TAKE_A_PORT = `
const { freePort } = await import('@tandem/testing');
console.log('port ' + (await freePort()));
setInterval(() => undefined, 1000);`;

test('a port that another process was given stays reserved until that process ends', async () => {
  const args = ['--input-type=module', '--eval', TAKE_A_PORT];
  const other = await launch({ name: 'other', command: process.execPath, args });
  const [, port] = await other.waitForLine(/^port (\d+)$/);
  expect(await reservePort(Number(port))).toBe(false);
  await other.kill();
  expect(await reservePort(Number(port))).toBe(true);
});
