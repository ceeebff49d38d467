import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import { ROOT, runToEnd } from '@tandem/testing';

const RUN_TANDEM = ['alerts', 'bench', 'system-tests', 'tandem'];

async function affectedBy(file: string): Promise<string[]> {
  const { output } = await runToEnd({
    name: 'nx',
    command: join(ROOT, 'node_modules/.bin/nx'),
    args: ['show', 'projects', '--affected', `--files=${file}`, '--json'],
    cwd: ROOT,
    env: { NX_DAEMON: 'false' },
  });
  const names = JSON.parse(/^\[.*\]$/mu.exec(output)?.[0] ?? output) as string[];
  return names.map((name) => name.replace('@tandem/', '')).sort();
}

test.each([
  ['services/dedup/src/index.ts', ['pairs', 'dedup', 'demo', 'doctor', 'topics', 'reference', ...RUN_TANDEM]],
  ['deploy/Dockerfile', ['bench', 'system-tests']],
])('after a change to %s, nx affected names only the packages that depend on it', async (file, packages) => {
  expect(await affectedBy(file)).toEqual(packages.toSorted());
});

test('a change to the runner of the tests affects even packages that do not import it', async () => {
  expect(await affectedBy('libs/testing/src/runner/main.ts')).toEqual(expect.arrayContaining(['go', 'console']));
});
