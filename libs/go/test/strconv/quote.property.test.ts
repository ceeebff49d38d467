import { expect, it } from '@jest/globals';
import * as fc from 'fast-check';

import { quote } from '../../src/strconv/quote.ts';
import { unquote } from '../../src/strconv/unquote.ts';

it('unquote reverses quote', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: 'binary' }), (written) => {
      fc.pre(!/\p{Cs}/u.test(written));
      expect(unquote(quote(written))).toBe(written);
    }),
  );
});
