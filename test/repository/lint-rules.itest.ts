import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { ROOT, runToEnd, tempDir } from '@tandem/testing';

const REJECTED = [
  ['src/io/up.ts', "import '../main.ts';", 'cannot import the higher layer "."'],
  ['src/io/lazy.ts', "await import('../main.ts');", 'cannot import the higher layer "."'],
  ['src/io/type.ts', "export type { Main } from '../main.ts';", 'cannot import the higher layer "."'],
  ['src/io/aside.ts', "import '../web/page.ts';", 'cannot import the layer "web" beside it'],
  ['src/web/aside.ts', "import '../io/down.ts';", 'cannot import the layer "io" beside it'],
  ['src/new/file.ts', 'export {};', 'No entry of tandem.layers'],
  ['src/core/files.ts', "import 'node:fs';", 'Pure code cannot use node:fs'],
  ['src/core/driver.ts', "import '@tandem/log/kafka';", 'Pure code cannot use @tandem/log/kafka'],
  ['src/core/clock.ts', 'Date.now();', 'Pure code cannot use Date.now'],
  ['src/core/timer.ts', 'setTimeout(() => 1);', 'Pure code cannot use setTimeout'],
  ['src/io/object.ts', 'export const all = { ...{ a: 1 }, b: 2 };', 'Write the members of this literal'],
  ['src/io/array.ts', 'export const all = [...[1, 2], 3];', 'Write the members of this literal'],
] as const;

const ACCEPTED = [
  ['src/main.ts', "import './io/down.ts';"],
  ['src/io/down.ts', "import '../core/port.ts'; import 'node:fs'; Date.now();"],
  ['src/web/page.ts', "import '../core/port.ts'; import './aside.ts';"],
  ['src/core/port.ts', "import '@tandem/log'; export const run = (process: () => void) => process();"],
  ['src/io/optional.ts', 'export const all = { ...(Date.now() > 0 && { a: 1 }) };'],
  ['test/main.test.ts', "import '../src/main.ts';"],
] as const;

const folder = tempDir('layers');
let findings: string[] = [];

beforeAll(async () => {
  const manifest = { tandem: { layers: ['core', ['io', 'web'], '.'], pure: ['core'] } };
  const rules = { 'tandem/layers': 'error', 'tandem/no-spread-literal': 'error' };
  const config = { jsPlugins: [join(ROOT, 'tools/check/lint-plugin.mjs')], rules };
  await writeFile(join(folder.path, 'package.json'), JSON.stringify(manifest));
  await writeFile(join(folder.path, '.oxlintrc.json'), JSON.stringify(config));
  for (const [file, text] of [...REJECTED, ...ACCEPTED]) {
    await mkdir(dirname(join(folder.path, file)), { recursive: true });
    await writeFile(join(folder.path, file), text);
  }
  const command = join(ROOT, 'node_modules/.bin/oxlint');
  const { output } = await runToEnd({ name: 'oxlint', command, args: ['--format=unix'], cwd: folder.path });
  findings = output.split('\n').filter((line) => line.includes('tandem('));
});
afterAll(() => folder.remove());

test.each(REJECTED)('the linter rejects %s: %s', (file, _text, message) => {
  expect(findings.filter((line) => line.startsWith(file))).toEqual([expect.stringContaining(message)]);
});

test.each(ACCEPTED)('the linter accepts %s: %s', (file, _text) => {
  expect(findings.filter((line) => line.startsWith(file))).toEqual([]);
});
