import { expect, test } from '@jest/globals';

import type { AggregateScope } from '../src/entries/index.ts';
import { isWidening } from '../src/entries/widening.ts';

function entry(selector: string, without: readonly string[] = ['pod']): AggregateScope {
  return { match: [selector], without };
}

const WEB = entry('{job="web"}');

test.each([
  ['adds an entry', [WEB], [entry('other'), WEB]],
  ['drops another label', [WEB], [entry('{job="web"}', ['zone', 'pod'])]],
  ['removes a matcher', [entry('{job=~"w.*",zone="a"}')], [entry('{job=~"w.*"}')]],
  ['turns a value into a pattern that has it', [WEB], [entry('{job=~"web|api"}')]],
])('an edit that %s sends no series raw again', (_, before, after) => {
  expect(isWidening(before, after)).toBe(true);
});

test.each([
  ['removes an entry', [entry('other'), WEB], [WEB]],
  ['keeps a label again', [entry('{job="web"}', ['zone', 'pod'])], [WEB]],
  ['adds a matcher', [WEB], [entry('{job="web",zone!="a"}')]],
  ['changes a pattern', [entry('{job=~"web|api"}')], [entry('{job=~"web|db"}')]],
  ['no longer names up', [entry('up{job="web"}')], [WEB]],
  ['puts an entry without job first', [WEB], [entry('queue', ['job']), WEB]],
])('an edit that %s may send series raw again', (_, before, after) => {
  expect(isWidening(before, after)).toBe(false);
});
