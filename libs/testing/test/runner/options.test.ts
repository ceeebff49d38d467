import { expect, test } from '@jest/globals';

import { parseOptions } from '../../src/runner/options.ts';

test.each([
  [[], { built: false, lanes: ['unit'] }],
  [['services/dedup'], { lanes: ['unit', 'integration', 'e2e'] }],
  [['--lane', 'unit', '--lane=chaos'], { lanes: ['unit', 'chaos'] }],
  [['--built', 'fuzz'], { built: true, patterns: ['fuzz'] }],
  [['--', '-t', 'seam'], { patterns: [], jestFlags: ['-t', 'seam'] }],
])('the arguments %j mean %j', (argv, expected) => {
  expect(parseOptions(argv)).toMatchObject(expected);
});

test('an unknown lane is refused by name', () => {
  expect(() => parseOptions(['--lane=fast'])).toThrow('Unknown lane "fast"');
});
