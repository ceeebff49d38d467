import { expect, test } from '@jest/globals';
import { readTargetRegistry, registryPlace, targetGroup } from '@tandem/admin/log/target-registry';
import { decodeLanes, Progress } from '@tandem/forward/stored';

import { progressStep, registryStep } from '../../../src/format-8/forward/stores.ts';
import { commitAll } from '../../../src/step/commit.ts';
import { type OldLog, oldLog, PREFIX } from '../../support/old-log.ts';

const GROUP = targetGroup(PREFIX, 'first');
/** Five records are delivered, but for half of the series of the first. */
const PROGRESS = '[1,"rules",2,5,[[0,1,1,1]]]';
const TODAYS = new Progress(5, [{ from: 0, until: 1, bits: 1, index: 1 }], true).encode(0, 'rules');

/** Its only store has been renamed, so that the registry alone names its group. */
async function withRegistry(...rows: readonly unknown[][]): Promise<OldLog> {
  const old = await oldLog();
  const { group, ...place } = registryPlace(PREFIX);
  const progress = JSON.stringify([1, [['first', 'second', 'store', 'host', 0, 'now', 7], ...rows]]);
  await commitAll(old, group, [{ ...place, position: 0, progress }]);
  return old;
}

async function migrateTwice(old: OldLog): Promise<void> {
  for (const step of [registryStep, progressStep, registryStep, progressStep]) await old.migrate(step);
}

async function migrated(progress: string): Promise<{ position: number; progress?: string }> {
  const old = await withRegistry();
  const topic = old.topic('rollups');
  await old.log.append([0, 1].map(() => ({ topic, partition: 1, key: null, value: null })));
  await commitAll(old, GROUP, [{ topic, partition: 1, position: 2, progress }]);
  await migrateTwice(old);
  return (await old.log.committedProgress(GROUP, topic, 1)) ?? { position: NaN };
}

test('the registry keeps each store, with or without the hashes of its URL', async () => {
  const old = await withRegistry(['gone', '', 'other', '', 1, '', 0, 'place', 'address']);
  await migrateTwice(old);
  const common = { store: 'store', host: 'host', isRemoved: false, startFrom: 'now', startMs: 7 };
  expect(await readTargetRegistry(old.log, PREFIX)).toEqual([
    { id: 'first', name: 'second', place: '', address: '', ...common },
    expect.objectContaining({ id: 'gone', name: 'gone', place: 'place', address: 'address', isRemoved: true }),
  ]);
});

test('a store that was stopped in a round keeps its position and its progress', async () => {
  expect(await migrated(PROGRESS)).toEqual({ position: 2, progress: TODAYS });
});

test.each([
  [2, [], undefined],
  [3, ['/w=='], undefined],
  [4, ['', 'routing'], 'routing'],
])('each tenant in a lane note of version %d stays where it was', async (version, more, routing) => {
  const parked = [
    ['held', 0, PROGRESS],
    ['slow', 3, null],
  ];
  const ahead = [
    ['slow', 0],
    ['back', 9],
  ];
  const note = await migrated(JSON.stringify([version, [8, PROGRESS], parked, ahead, ...more]));
  const { isUnnamed, ...lanes } = decodeLanes(note, routing);
  expect(isUnnamed !== undefined).toBe(version === 3);
  expect(lanes).toEqual({
    main: { position: 10, progress: TODAYS },
    parked: new Map([
      ['held', { position: 2, progress: TODAYS }],
      ['slow', { position: 5, progress: undefined }],
    ]),
    ahead: new Map([['back', 11]]),
    paced: new Set(['slow']),
    routing,
  });
});
