import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { anyValue, type AnyValue, texts } from '../../src/yaml/collections.ts';
import { emitYaml } from '../../src/yaml/emit.ts';
import { inline, struct } from '../../src/yaml/struct.ts';
import { decode } from './fixtures.ts';

const fragment = fc.constantFrom(
  ...Array.from(' \n\t\r\0\\"\'#:-?,[]{}&*!|>%~.01aü🙂'),
  'yes',
  '---',
  'word '.repeat(9),
);
const string = fc.oneof(fc.string(), fc.string({ unit: fragment }));
// Like in yaml.v2, a whole float is printed as an integer, and the key "<<" is printed as a merge key.
const float = fc.double().filter((value) => !Number.isInteger(value));
const key = string.filter((name) => name !== '<<');
const scalar = fc.oneof(
  fc.constantFrom(null, true, false),
  fc.bigInt(-(2n ** 63n), 2n ** 64n - 1n),
  float,
  string,
  string,
);

function values(depth: number): fc.Arbitrary<AnyValue> {
  if (depth === 0) return scalar;
  const child = values(depth - 1);
  const map = fc.array(fc.tuple(key, child), { maxLength: 4 }).map((entries) => new Map(entries));
  return fc.oneof(scalar, fc.array(child, { maxLength: 4 }), map);
}

test('a printed value decodes to the same value', async () => {
  await fc.assert(
    fc.property(values(3), (value) => {
      const document = new Map([['value', value]]);
      expect(decode(anyValue, emitYaml(anyValue.encode(document)))).toEqual(document);
    }),
    { numRuns: 300 },
  );
});

test('strings survive a round trip in flow style', async () => {
  const type = struct({ name: 'example', fields: { items: inline(texts) } });
  await fc.assert(
    fc.property(fc.array(string), (items) => {
      expect(decode(type, emitYaml(type.encode({ items })))).toEqual({ items });
    }),
    { numRuns: 300 },
  );
});
