import { expect, test } from '@jest/globals';

import { parseOptions } from '../../src/runner/options.ts';

test.each([
  [[], {}, { all: false, lanes: ['unit', 'integration', 'e2e'] }],
  [[], { CI: 'true' }, { all: true }],
  [['--lane', 'unit', '--lane=chaos'], {}, { all: false, lanes: ['unit', 'chaos'] }],
  [['fuzz'], {}, { all: true, patterns: ['fuzz'] }],
  [['--', '-t', 'seam'], {}, { all: true, patterns: [], jestFlags: ['-t', 'seam'] }],
])('the arguments %j in the environment %j mean %j', (argv, env, expected) => {
  expect(parseOptions(argv, env)).toMatchObject(expected);
});

test('an unknown lane is refused by name', () => {
  expect(() => parseOptions(['--lane=fast'], {})).toThrow('Unknown lane "fast"');
});
