import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeEach, expect, test } from '@jest/globals';

import { tempDir } from '../../src/launch/temp-dir.ts';
import { ResultCache } from '../../src/runner/result-cache.ts';

const PASSED = { name: 'libs/log-kafka/test/a.test.ts', durationMs: 5, passed: 3, failed: [], skipped: [] };
const folder = tempDir('result-cache');
const file = join(folder.path, 'passed.json');

function open(changed: Record<string, string> = {}): ResultCache {
  return new ResultCache(file, new Map(Object.entries({ 'libs/log': 'old', 'libs/log-kafka': 'old', ...changed })));
}

beforeEach(() => open().record([PASSED]));
afterAll(() => folder.remove());

test('a file that passed is remembered until the hash of its own package changes', () => {
  expect(open({ 'libs/log': 'new' }).get(PASSED.name)).toEqual(PASSED);
  expect(open({ 'libs/log-kafka': 'new' }).get(PASSED.name)).toBeUndefined();
});

test.each(['failed', 'skipped'])('a file with a %s test runs again, though it passed before', (outcome) => {
  open().record([{ ...PASSED, [outcome]: ['a test'] }]);
  expect(open().get(PASSED.name)).toBeUndefined();
});

test('a file outside every package always runs', () => {
  open().record([{ ...PASSED, name: 'elsewhere/a.test.ts' }]);
  expect(open().get('elsewhere/a.test.ts')).toBeUndefined();
});

test('a damaged cache makes everything run', () => {
  writeFileSync(file, '{"libs');
  expect(open().get(PASSED.name)).toBeUndefined();
});
