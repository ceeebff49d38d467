import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { ROOT } from '../../src/runner/command.ts';
import { CHECK_LANES, inLanes } from '../../src/runner/jest.ts';

function read(file: string): string {
  return readFileSync(join(ROOT, file), 'utf8');
}

function section(file: string, heading: string): string {
  const found = read(file)
    .split(/^## /m)
    .find((text) => text.startsWith(heading));
  if (found === undefined) throw new Error(`${file} has no section "${heading}"`);
  return found;
}

const promises = section('docs/guide.md', 'What is promised')
  .split(/^- /m)
  .slice(1)
  .map((text) => text.replaceAll(/\s+/g, ' '));

/** A row of the table: words of a promise, and a link to a test file with words of the test's name as its text. */
const ROW = /^\| (.+?) +\| \[(.+)\]\((.+)\) +\|$/gm;
const rows = [...section('CONTRIBUTING.md', 'Promises and their tests').matchAll(ROW)].map(
  ([, words = '', name = '', file = '']) => ({ words, name, file }),
);

test.each(promises)('a test of every check shows the promise: %s', (promise) => {
  const files = rows.filter(({ words }) => promise.includes(words)).map(({ file }) => file);
  expect(inLanes(files, CHECK_LANES)).not.toEqual([]);
});

test.each(rows)('the guide promises "$words", and $file has its test', ({ words, name, file }) => {
  expect(promises.join('\n')).toContain(words);
  expect(read(file)).toContain(name);
});
