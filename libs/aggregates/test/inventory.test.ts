import { expect, test } from '@jest/globals';

import type { Form } from '../src/forms/form.ts';
import { Inventory } from '../src/savings/inventory.ts';

const SPAN_MS = 300_000;
const PODS = 3;

/** Returns the form that `savings` expects of a counter, whose samples are off their beat by some seconds. */
function formOf(scrapeMs: number, secondsOff: (scrape: number, pod: number) => number): Form | undefined {
  const inventory = new Inventory(SPAN_MS);
  const [first] = Array.from({ length: PODS }, (_, pod) => {
    const seen = inventory.add('t', [
      { name: '__name__', value: 'hits_total' },
      { name: 'pod', value: String(pod) },
    ]);
    for (let scrape = 0; scrape < SPAN_MS / scrapeMs; scrape++)
      inventory.note(seen, scrape * scrapeMs + 1000 * secondsOff(scrape, pod), 10 * scrape);
    return seen;
  });
  return first && inventory.formsOf('hits_total', { intervalMs: undefined })(first);
}

test.each([15_000, 30_000, 60_000])('a failover does not make a counter at %d ms look uneven', (scrapeMs) => {
  for (let at = 1; at < SPAN_MS / scrapeMs; at++) {
    const form = formOf(scrapeMs, (scrape) => (scrape >= at ? 7 : 0));
    expect({ at, form }).toMatchObject({ at, form: { kind: 'counter', scrapeMs } });
  }
});

test('scrapes that a standby has filled do not make a counter look uneven', () => {
  expect(formOf(15_000, (scrape) => (scrape === 5 || scrape === 11 ? 6 : 0))).toMatchObject({ kind: 'counter' });
});

test.each([15_000, 30_000])('a counter at %d ms with timestamps of its own is expected to go raw', (scrapeMs) => {
  expect(formOf(scrapeMs, (scrape, pod) => ((scrape + pod) ** 2 * 7) % 11)).toEqual({ misfit: 'uneven' });
});
