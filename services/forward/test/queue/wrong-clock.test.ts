import { expect, jest, test } from '@jest/globals';

import { Rig, scrape, sorted, useFakeClock } from './rig.ts';

const DAY_MS = 86_400_000;

useFakeClock();

test('sample_age_limit follows a leap of the clock only once samples bear it out', async () => {
  const rig = new Rig({ queue_config: { sample_age_limit: '1h' } });
  const startMs = Date.now();
  jest.setSystemTime(startMs + DAY_MS);
  const kept = [...scrape(1, startMs, 'right'), ...scrape(1, startMs + DAY_MS, 'later')];
  for (const sample of [...scrape(1, startMs - DAY_MS, 'old'), ...kept, ...scrape(1, startMs, 'aged')])
    rig.append([sample]);
  await rig.drain();
  expect(sorted(rig.store.samples)).toEqual(sorted(kept));
});
