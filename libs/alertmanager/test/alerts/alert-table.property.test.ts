import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { AlertTable } from '../../src/alerts/alert-table.ts';
import type { Alert } from '../../src/alerts/alert.ts';
import { matchesAll } from '../../src/matchers/matcher.ts';
import { alert, matcher } from '../fixtures.ts';

/** There are more names than the table has room to index. */
const name = fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f');
const anyMatcher = fc
  .tuple(fc.constantFrom('=', '!=', '=~'), name, fc.constantFrom('', '1', '2'))
  .map((parts) => matcher(...parts));
const step = fc.record({
  action: fc.constantFrom('received', 'apply', 'forget'),
  fingerprint: fc.constantFrom('x', 'y', 'z'),
  pairs: fc.dictionary(name, fc.constantFrom('1', '2')),
  endsAtMs: fc.constantFrom(70_000, 200_000, 300_000),
  matchers: fc.array(anyMatcher, { maxLength: 2 }),
});
const NOW_MS = 100_000;

test('a filter finds what a full scan finds while alerts are received, read back and forgotten', async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 20 }), (steps) => {
      const table = new AlertTable();
      for (const { action, fingerprint, pairs, endsAtMs, matchers } of steps) {
        if (action === 'forget') table.forget(fingerprint, NOW_MS);
        else table[action](fingerprint, alert(pairs, { endsAtMs }), NOW_MS);
        const matches = ({ labels }: Alert): boolean => matchesAll(matchers, labels);
        const scanned = [...table.entries()].map(([, stored]) => stored).filter(matches);
        const found = [...table.candidates(matchers)].filter(matches);
        expect(found).toHaveLength(scanned.length);
        for (const stored of scanned) expect(found).toContain(stored);
      }
    }),
  );
});
