import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { Slab } from '../../../src/embedded/files/slab.ts';

const lengths = fc.array(fc.oneof(fc.nat(5000), fc.nat(300_000)), { maxLength: 30 });

test('values never share bytes, and a small one pins no slab', async () => {
  await fc.assert(
    fc.property(lengths, (sizes) => {
      const slab = new Slab();
      const values = sizes.map((size, i) => slab.reserve(size).fill(i));
      expect(values.map((value, i) => value.equals(Buffer.alloc(sizes[i] ?? 0, i)))).not.toContain(false);
      expect(values.filter(({ length, buffer }) => length <= 4096 && buffer.byteLength > 8192)).toEqual([]);
    }),
    { numRuns: 30 },
  );
});
