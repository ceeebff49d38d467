import { expect, test } from '@jest/globals';

import { abandonedAmong } from '../../src/status/abandoned.ts';
import type { Instance, Instances } from '../../src/status/instances.ts';
import { instanceOf } from '../reports.ts';

type Seen = Pick<Instances, 'instances' | 'problem'>;

const having = (hash: string): Instance => instanceOf({ tandem_dedup_settings_info: [{ labels: { hash } }] });
const seen = (...others: readonly Instance[]): Seen => ({ instances: [having('own'), ...others], problem: null });

/** Asks every five seconds, and returns the first second at which `other` is abandoned. */
async function abandonedAt(seenAt: (second: number) => Seen): Promise<number | undefined> {
  let second = 0;
  const isAbandoned = abandonedAmong(
    'dedup',
    () => Promise.resolve(seenAt(second)),
    () => second * 1000,
  );
  for (; second <= 60; second += 5) if (await isAbandoned('other')) return second;
  return undefined;
}

test.each<[string, (second: number) => Seen, number | undefined]>([
  ['nobody has them', () => seen(), 15],
  ['their instance has died', () => seen({ ...having('other'), isSilent: true }), 15],
  ['their instance is seen once more', (second) => (second === 10 ? seen(having('other')) : seen()), 30],
  ['an instance has them', () => seen(having('other')), undefined],
  ['an instance that is starting may have them', () => seen(instanceOf({})), undefined],
  ['only another service says nothing', () => seen(instanceOf({}, { services: ['ingest'] })), 15],
  ['the reports cannot be read', () => ({ ...seen(), problem: { kind: 'away', message: '' } }), undefined],
])('whether settings are abandoned if %s', async (_, seenAt, expected) => {
  expect(await abandonedAt(seenAt)).toBe(expected);
});
