import { expect, test } from '@jest/globals';
import type { Log } from '@tandem/log';
import { until } from '@tandem/testing';

import { PositionWatch } from '../../judge/log/position-watch.ts';

test.each([
  ['moves on', 9, []],
  ['falls', 3, ['dedup 0: from 7 to 3']],
  ['is lost', undefined, ['dedup 0: from 7 to 0']],
])('an offset that %s', async (_, next, falls) => {
  const offsets = [7, next];
  const committed: Log['committed'] = (group, _topic, partition) => {
    const isWatched = group === 'dedup' && partition === 0 && offsets.length > 0;
    return isWatched ? Promise.resolve(offsets.shift()) : Promise.reject(new Error('no coordinator'));
  };
  const watch = new PositionWatch({ committed }, '', 'store');
  await until(() => offsets.length === 0, { what: 'both looks' });
  await watch.stop();
  expect(watch.falls).toEqual(falls);
});
