import { expect, test } from '@jest/globals';
import { compress, encode, type SeriesInput } from '@tandem/remote-write';

import { Guests } from '../src/guests.ts';
import { planRequest } from '../src/plan/plan.ts';
import { headersIn, SENDER, series, type SeriesSpec, SETTINGS, T0 } from './requests.ts';

function sample(name: string, value: number | 'stale', spec: SeriesSpec = {}): SeriesInput {
  const { labels } = series({ name, cluster: 'host', replica: 'a', labels: { job: 'db', instance: 'a' }, ...spec });
  const stale = value === 'stale';
  return { labels, samples: [{ timestampMs: spec.timestampMs ?? T0, value: stale ? 0 : value, stale }] };
}

const GUEST = { cluster: 'guest' };
const END = sample('items', 'stale', GUEST);
const OTHER = { labels: { job: 'db', instance: 'b' } };

test.each<readonly [string, boolean, readonly SeriesInput[]]>([
  ['an up of 1', true, [sample('up', 1)]],
  ['the marker of its up', true, [sample('up', 'stale')]],
  ['data of its scrape', true, [sample('errors', 0)]],
  ['an up of 0', false, [sample('errors', 'stale'), sample('up', 0), sample('scrape_duration_seconds', 1)]],
  ['an earlier up', false, [sample('up', 1, { timestampMs: T0 - 15_000 })]],
  ['the up of another target', false, [sample('up', 1, OTHER)]],
  ['the up of another replica', false, [sample('up', 1, { replica: 'b' })]],
  [
    'a second target that fails',
    false,
    [sample('up', 1), sample('items', 'stale', { ...GUEST, ...OTHER }), sample('up', 0, OTHER)],
  ],
])("a guest's marker beside %s is a true end: %s", (_, isTrue, others) => {
  const guests = new Guests();
  const [, plan] = [
    [sample('items', 1, GUEST), sample('up', 1)],
    [END, ...others],
  ].map((all) =>
    planRequest({ ...SENDER, protocol: 'v1', body: compress(encode('v1', all)), receivedAtMs: T0, guests }, SETTINGS),
  );
  if (plan?.ok !== true) throw new Error('the request was refused');
  const own = headersIn(plan).filter(({ pair }) => pair?.isGuest === true);
  expect(own.map(({ trueEnds }) => trueEnds === true)).toEqual([isTrue]);
});
