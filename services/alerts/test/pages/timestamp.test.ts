import { expect, test } from '@jest/globals';

import { timestamp } from '../../src/pages/html.ts';

const NOW = Date.parse('2026-01-10T12:00:00Z');

test.each([
  ['2026-01-10T12:00:00.000Z', '2026-01-10 12:00:00 UTC', '0 s ago'],
  ['2026-01-10T11:59:25.500Z', '2026-01-10 11:59:25 UTC', '34 s ago'],
  ['2026-01-10T11:00:00Z', '2026-01-10 11:00:00 UTC', '1 h ago'],
  ['2026-01-08T07:59:59.999Z', '2026-01-08 07:59:59 UTC', '2 d 4 h ago'],
  ['2026-01-10T12:01:30.000Z', '2026-01-10 12:01:30 UTC', 'in 1 min 30 s'],
])('%s is shown as %s, %s', (time, said, distance) => {
  expect(timestamp(time, NOW).text).toBe(`<time datetime="${time}">${said}</time> (${distance})`);
});
