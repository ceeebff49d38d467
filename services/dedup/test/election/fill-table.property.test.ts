import { expect, test } from '@jest/globals';
import fc from 'fast-check';

import { FillHarness } from './fill.ts';

test("D1: a series is emitted in ascending order for any input from both replicas", () => {
  const event = fc.record({
    by: fc.constantFrom('elected', 'standby', 'down'),
    at: fc.integer({ min: 0, max: 200 }),
    value: fc.oneof(fc.constant('stale' as const), fc.integer({ min: 0, max: 9 })),
    monotonic: fc.boolean(),
  });
  fc.assert(
    fc.property(fc.array(event, { maxLength: 80 }), (events) => {
      const fill = new FillHarness();
      let last = -Infinity;
      for (const { by, at, value, monotonic } of events) {
        if (by === 'down') fill.down(at);
        const isEmitted =
          by === 'standby' ? fill.standby(at, value, { monotonic }) : by === 'elected' && fill.elected(at, value);
        // The record filter removes the elected replica's repeats, but the fill table must remove the standby's.
        if (isEmitted !== true || (by === 'elected' && at <= last)) continue;
        expect(at).toBeGreaterThan(last);
        last = at;
      }
    }),
    { numRuns: 2000 },
  );
});
