import { expect, test } from '@jest/globals';
import { anyCharacter } from '@tandem/testing/arbitraries';
import * as fc from 'fast-check';
import { parse } from 'yaml';

import { formatYaml } from '../../src/config/format-yaml.ts';

const LOOKALIKES = [
  'no',
  'On',
  'y',
  'null',
  '~',
  '',
  '1e3',
  '0x1f',
  '0o7',
  '010',
  '1_000',
  '12:30',
  '2026-11-21',
  '<<',
  '=',
];
const SYNTAX = [
  'a: b',
  'a:',
  'a #b',
  '- a',
  '*a',
  '!!int 1',
  'a\n---\nb: c',
  '...',
  ' a ',
  '\u001B[2J',
  '\u0085',
  '\u202E',
];

const text = fc.oneof(fc.constantFrom(...LOOKALIKES, ...SYNTAX), fc.string(), fc.string({ unit: anyCharacter }));

test('readers of YAML 1.1 and 1.2 get what a reader of JSON gets, and a terminal gets no control characters', async () => {
  const values = fc.oneof(fc.jsonValue(), fc.dictionary(text, fc.oneof(text, fc.array(text), fc.double())));
  await fc.assert(
    fc.property(values, (value) => {
      const yaml = formatYaml(value);
      const expected: unknown = JSON.parse(JSON.stringify(value));
      expect(parse(yaml, { version: '1.1' })).toEqual(expected);
      expect(parse(yaml, { version: '1.2' })).toEqual(expected);
      expect(yaml.replaceAll('\n', '')).not.toMatch(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u);
    }),
    { numRuns: 500 },
  );
});

test.each(LOOKALIKES)('the text "%s" is quoted', (word) => {
  expect(formatYaml({ [word]: word })).toBe(`"${word}": "${word}"`);
});

test('ordinary text goes without quotes, and a shared object is written out each time', () => {
  const replica = { name: 'prom-0', share: 1e-7, absent: undefined };
  expect(formatYaml([replica, replica])).toBe('- name: prom-0\n  share: 1.0e-7\n- name: prom-0\n  share: 1.0e-7');
});
