import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import { ROOT } from '@tandem/testing';

const DOCS = join(ROOT, 'docs');

const PAGES = readdirSync(DOCS, { recursive: true, encoding: 'utf8' })
  .filter((path) => path.endsWith('.md'))
  .map((path) => ({ path, text: readFileSync(join(DOCS, path), 'utf8') }));

/** Counts as `wc -w` does. */
function wordsIn(text: string): number {
  return text.match(/\S+/gu)?.length ?? 0;
}

test('no cell of a table has more than 40 words', () => {
  const paragraphs = PAGES.flatMap(({ path, text }) =>
    (text.match(/^ *\|.*/gmu) ?? [])
      .flatMap((row) => row.split(/(?<!\\)\|/u))
      .filter((cell) => wordsIn(cell) > 40)
      .map((cell) => `${path}: ${cell.trim()}`),
  );
  expect(paragraphs).toEqual([]);
});
