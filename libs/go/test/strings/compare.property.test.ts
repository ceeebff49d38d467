import { expect, it } from '@jest/globals';
import * as fc from 'fast-check';

import { compareText } from '../../src/strings/compare.ts';

it('strings compare by their UTF-8 bytes', async () => {
  const text = fc.string({ unit: 'binary' });
  await fc.assert(
    fc.property(text, text, (a, b) => {
      expect(Math.sign(compareText(a, b))).toBe(Buffer.from(a).compare(Buffer.from(b)));
    }),
  );
});
