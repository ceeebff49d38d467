import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { negotiateFormat } from '../../src/exposition/negotiate-format.ts';
import { parseText } from '../../src/exposition/parse-text.ts';

const name = fc.string({ unit: 'grapheme', minLength: 1, maxLength: 12 }).filter((text) => text !== '__name__');
const sample = fc.record({
  labels: fc
    .dictionary(name, fc.string({ unit: 'grapheme', minLength: 1 }), { maxKeys: 4, noNullPrototype: true })
    .map((labels) => Object.entries(labels).map(([label, value]) => ({ name: label, value }))),
  value: fc.double(),
  timestampMs: fc.maxSafeInteger(),
});
const family = fc.record({
  name,
  type: fc.constantFrom('counter', 'gauge', 'untyped'),
  // The parser does not preserve leading whitespace in help text.
  help: fc.string({ unit: 'grapheme' }).map((text) => text.trim()),
  samples: fc.array(sample, { minLength: 1, maxLength: 4 }),
});

describe('text output', () => {
  test('round-trips any names, labels and numbers', async () => {
    await fc.assert(
      fc.property(fc.uniqueArray(family, { maxLength: 4, selector: ({ name: of }) => of }), (families) => {
        const writer = negotiateFormat('text/plain;escaping=allow-utf-8').createWriter();
        for (const { samples, ...head } of families) {
          writer.family(head);
          for (const each of samples) writer.sample(each);
        }
        expect(parseText(new TextDecoder().decode(writer.finish()))).toEqual({
          ok: true,
          families: families.map(({ name: metric, type, help }) => ({ name: metric, type, help })),
          samples: families.flatMap(({ name: metric, samples }) =>
            samples.map(({ labels, value, timestampMs }) => ({
              labels: [{ name: '__name__', value: metric }, ...labels],
              value: Object.is(value, -0) ? 0 : value,
              timestampMs,
            })),
          ),
        });
      }),
    );
  });
});
