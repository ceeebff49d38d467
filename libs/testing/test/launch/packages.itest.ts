import { chmod, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, afterEach, expect, test } from '@jest/globals';

import { acquireBinary, findBinary, freePorts, launch, runToEnd, tempDir, withFileLock } from '../../src/index.ts';
import { buildWithGo } from '../../src/launch/go-build.ts';

const dir = tempDir('packages');
const { TANDEM_PEERS: peers } = process.env;
afterEach(() => {
  if (peers === undefined) delete process.env['TANDEM_PEERS'];
  else process.env['TANDEM_PEERS'] = peers;
});
afterAll(() => dir.remove());

test('a program comes from the folder of peers before the path', async () => {
  const folder = join(dir.path, 'peers');
  await mkdir(folder);
  await writeFile(join(folder, 'sh'), '#!/bin/sh\n');
  process.env['TANDEM_PEERS'] = folder;
  await expect(findBinary('sh')).resolves.toMatch(/^\/(usr\/)?bin\/sh$/);
  await chmod(join(folder, 'sh'), 0o755);
  await expect(findBinary('sh')).resolves.toBe(join(folder, 'sh'));
});

test('a missing program gives a clear error', async () => {
  await expect(acquireBinary({ binary: 'no-such-program' })).rejects.toThrow(
    'no "no-such-program" in TANDEM_PEERS or PATH',
  );
});

test("a lock file admits one holder at a time, and a dead holder's lock is taken over", async () => {
  const lock = join(dir.path, 'lock');
  const { pid, exited } = await launch({ name: 'true', command: 'true' });
  await exited;
  await writeFile(lock, String(pid));
  let inside = 0;
  const visit = () =>
    withFileLock(lock, 10_000, async () => {
      expect(++inside).toBe(1);
      await runToEnd({ name: 'true', command: 'true' });
      inside--;
    });
  await Promise.all([visit(), visit(), visit()]);
  await expect(readFile(lock)).rejects.toThrow('ENOENT');
});

test('free ports are distinct', async () => {
  const ports = await freePorts(20);
  expect(new Set(ports).size).toBe(20);
});

test('a Go program is built once for each recipe, and needs Go only then', async () => {
  const go = join(dir.path, 'go');
  const script = 'echo "$*" >> ../builds; while [ "$1" != -o ]; do shift; done; cp go.mod "$2"';
  await writeFile(go, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const cache = join(dir.path, 'cache');
  const build = (version: string, client?: string): Promise<string> =>
    buildWithGo('tool', { modules: [`a.example/m@${version}`], main: { source: '' } }, { go: client, cache });

  await expect(build('v1.0.0')).rejects.toThrow('no "go" to build it');
  await expect(build('v1.0.0', 'false')).rejects.toThrow('cannot build tool');
  const [path, again] = await Promise.all([build('v1.0.0', go), build('v1.0.0', go)]);
  expect([again, await build('v1.0.0')]).toEqual([path, path]);
  expect(await readFile(await build('v1.1.0', go), 'utf8')).toContain('require a.example/m v1.1.0');
  expect((await readFile(join(cache, 'builds'), 'utf8')).match(/^build /gmu)).toHaveLength(2);
});
