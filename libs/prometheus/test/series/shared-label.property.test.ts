import { expect, it } from '@jest/globals';
import { anyCharacter } from '@tandem/testing/arbitraries';
import * as fc from 'fast-check';

import { LabelBlock, LabelHasher, sharedLabel } from '../../src/series/index.ts';

const text = fc.oneof(
  fc.constantFrom('', 'a', 'b', 'abcd', 'abcde', 'abcdf', '\uFEFFa', 'x'.repeat(700)),
  fc.string({ unit: anyCharacter }),
);
const label = fc.record({ name: text, value: text });

it('a shared label has the text and the hash of its bytes, whatever was shared before', async () => {
  await fc.assert(
    fc.property(label, ({ name, value }) => {
      const bytes = new TextEncoder().encode(name + value);
      const hasher = new LabelHasher(new DataView(bytes.buffer));
      hasher.hash(0, Buffer.byteLength(name), Buffer.byteLength(name), bytes.length);
      const shared = sharedLabel({ name, value });
      expect([shared.name, shared.value, shared.high, shared.low]).toEqual([name, value, hasher.high, hasher.low]);
    }),
  );
});

it('a label that has come twice is still shared after a flood of ids', () => {
  const afterIds = (ids: number): unknown => {
    for (let id = 0; id < ids; id++) sharedLabel({ name: 'order', value: `${ids}-${id}` });
    return sharedLabel({ name: 'job', value: 'web' });
  };
  afterIds(1);
  expect(afterIds(2)).toBe(afterIds(200_000));
});

it('a block has the bytes of each series, whatever it shares with the one before', async () => {
  const seriesOf = (pool: readonly { name: string; value: string }[]) =>
    fc.array(fc.array(fc.constantFrom(...pool), { maxLength: 5 }));
  await fc.assert(
    fc.property(fc.array(label, { minLength: 1, maxLength: 4 }).chain(seriesOf), (series) => {
      const block = new LabelBlock({
        sizeOf: ({ nameUtf8, valueUtf8 }) => nameUtf8.byteLength + valueUtf8.byteLength,
        write: ({ nameUtf8, valueUtf8 }, view, at) => valueUtf8.copyTo(view, nameUtf8.copyTo(view, at)),
      });
      expect(series.map((labels) => Buffer.from(block.encode(labels)).toString())).toEqual(
        series.map((labels) => labels.map(({ name, value }) => name + value).join('')),
      );
    }),
  );
});
