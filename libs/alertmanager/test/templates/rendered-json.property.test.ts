import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { readJsonValue } from '../../src/templates/rendered-json.ts';
import { readRendered } from '../../src/templates/rendered-yaml.ts';

/** The marker of a document makes it YAML that is not JSON. */
const asYaml = (text: string): unknown => readRendered(`---\n${text}`);

test('JSON is read as YAML reads it', async () => {
  await fc.assert(
    fc.property(fc.array(fc.jsonValue()), fc.constantFrom(0, 2), (value, indent) => {
      const text = JSON.stringify(value, undefined, indent);
      expect(readJsonValue(text)).toEqual(asYaml(text));
    }),
  );
});

test.each([
  ['a repeated key', '{"a": 1, "a": 2}'],
  ['large numbers', '[18446744073709551615, 1e999, -0, 1.10]'],
  ['escapes', String.raw`["a\"]\\", "\u00fc\n"]`],
  ['nesting beyond the limit', '['.repeat(501) + ']'.repeat(501)],
])('JSON with %s is read as YAML reads it', (_what, text) => {
  expect(readJsonValue(text)).toEqual(asYaml(text));
});
