import { expect, test } from '@jest/globals';
import { declaredTypes, encodeFamilies, formatCounters, METRIC_TYPE } from '@tandem/remote-write';

import { SETTINGS } from '../support/pipeline.ts';
import { merge, type Request } from './pair.ts';

const declared = declaredTypes(encodeFamilies([{ name: 'deadlocks', type: METRIC_TYPE.counter, help: '', unit: '' }]));
const HEADER = declared.ok ? formatCounters(declared.counters) : '';

/**
 * The counter rises once, at 154 s. The elected replica's clock is 10 s behind, and it dies after its scrape at 155 s. The
 * standby's scrape at 153 s then seems to be the next one.
 */
function requests(counters: string | undefined): readonly Request[] {
  return Array.from({ length: 20 }, (_, i) => 15 * i).flatMap((start) =>
    (start < 160 ? ['a', 'b'] : ['b']).map((replica): Request => {
      const at = start + (replica === 'a' ? 5 : 3);
      const points = [['deadlocks@db', replica === 'a' ? at - 10 : at, 700 + Number(at > 154)]] as const;
      return { at: at + (replica === 'a' ? 0.2 : 2.4), replica, points, ...(counters !== undefined && { counters }) };
    }),
  );
}

async function falls(counters: string | undefined, takeovers: number): Promise<number> {
  const output = await merge(requests(counters), SETTINGS, takeovers, 20);
  const values = (output.get('deadlocks@db') ?? []).flatMap(({ value }) => (value === 'stale' ? [] : [value]));
  expect(values.length).toBeGreaterThan(17);
  return values.filter((value, at) => value < (values[at - 1] ?? 0)).length;
}

test.each([1, 7])('a rare counter without a suffix does not fall if its records list it (%i instances)', async (n) => {
  expect(await falls(HEADER, n)).toBe(0);
});

test('a series that is not listed is taken for a gauge, and may fall', async () => {
  expect(await falls(undefined, 1)).toBe(1);
});
