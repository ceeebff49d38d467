import { expect, test } from '@jest/globals';

import { prometheusOffsetOf } from '../../src/files/prometheus-offset.ts';

const A_MINUTE = { file: 'rules/a.yml', intervalMs: 60_000 };

/** These offsets were observed in the timestamps that Prometheus 3.14 recorded. */
test.each([
  { what: 'a short name', group: { ...A_MINUTE, name: 'http' }, offsetMs: 13_837 },
  { what: 'UTF-8', group: { ...A_MINUTE, name: 'Käse ☃' }, offsetMs: 26_659 },
  { what: 'a name of 130 bytes', group: { ...A_MINUTE, name: 'x'.repeat(130) }, offsetMs: 55_055 },
  { what: 'a name of 260 bytes', group: { ...A_MINUTE, name: 'y'.repeat(260) }, offsetMs: 32_865 },
  { what: 'seconds', group: { ...A_MINUTE, name: 'fast', intervalMs: 7000 }, offsetMs: 6999 },
  { what: 'parts of a second', group: { ...A_MINUTE, name: 'odd', intervalMs: 1300 }, offsetMs: 1245 },
  {
    what: 'a long path',
    group: { ...A_MINUTE, file: `rules/${'d'.repeat(120)}/${'d'.repeat(120)}/b.yml`, name: 'http' },
    offsetMs: 11_326,
  },
])('a group has the offset that Prometheus gives it: $what', ({ group, offsetMs }) => {
  expect(prometheusOffsetOf(group)).toBe(offsetMs);
});
