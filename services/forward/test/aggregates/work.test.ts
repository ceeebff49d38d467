import { afterEach, expect, jest, test } from '@jest/globals';
import { Version } from '@tandem/aggregates/forms';

import { Site, useSites } from './site.ts';

useSites();
afterEach(() => void jest.restoreAllMocks());

test('forward matches no known series against the entries again while it sends their stale markers', async () => {
  const site = new Site();
  for (let pod = 0; pod < 3; pod++) site.sender.add((second) => ({ requests_total: Math.floor(second) }));
  await site.start();
  await site.runTo(30);
  const scopeOf = jest.spyOn(Version.prototype, 'scopeOf');

  await site.runTo(300);

  expect(site.formsOf('requests_total')).toEqual(['raw', 'aggregated']);
  expect(scopeOf).toHaveBeenCalledTimes(0);
});
