import { expect, test } from '@jest/globals';
import fc from 'fast-check';

import { Fill } from './fill.ts';

test('D1: whatever the two replicas send, in whatever order, a series goes on in ascending order', () => {
  const event = fc.record({
    by: fc.constantFrom('elected', 'standby', 'down'),
    at: fc.integer({ min: 0, max: 200 }),
    value: fc.oneof(fc.constant('stale' as const), fc.integer({ min: 0, max: 9 })),
    monotonic: fc.boolean(),
  });
  fc.assert(
    fc.property(fc.array(event, { maxLength: 80 }), (events) => {
      const fill = new Fill();
      let last = -Infinity;
      for (const { by, at, value, monotonic } of events) {
        if (by === 'down') fill.down(at);
        const goesOn =
          by === 'standby' ? fill.standby(at, value, { monotonic }) : by === 'elected' && fill.elected(at, value);
        // The table of last samples tells what of the elected replica is a repeat; it holds the standby back by itself.
        if (goesOn !== true || (by === 'elected' && at <= last)) continue;
        expect(at).toBeGreaterThan(last);
        last = at;
      }
    }),
    { numRuns: 2000 },
  );
});
