import { expect, test } from '@jest/globals';

import { LogTroubles } from '../../../src/process/pipeline/log-troubles.ts';
import { configFromText } from '../../../src/setup/config/load.ts';

const FILLING = 'TandemLogFilling critical forward to store';
const FULL = 'TandemLogFull critical forward to store';

/** The backlog in a log with room for 1,000 bytes, and whether senders are refused. Looks are 30 seconds apart. */
type Look = readonly [backlog: number, isFull?: boolean, group?: string];

const OF_DEDUP: Look = [600, false, 'dedup'];

test.each<[string, readonly Look[], readonly string[]]>([
  ['a backlog under half of the room pages nobody', [[499]], []],
  ['from half it names its store', [[500]], [FILLING]],
  ['that goes on down to a quarter', [[500], [250]], [FILLING]],
  ['it ends below that', [[500], [249]], []],
  ['a full log pages again', [[1000, true]], [FILLING, FULL]],
  ['one that is full before it has freed what was delivered names the store too', [[250, true]], [FILLING, FULL]],
  [
    'no new page follows while it frees the backlog that the store has taken',
    [
      [1000, true],
      [10, true],
    ],
    [FULL],
  ],
  [
    'nor for the rush after that',
    [
      [1000, true],
      [600, true, 'dedup'],
    ],
    [FULL],
  ],
  ['a moment of room does not end that', [[1000, true], [950]], [FILLING, FULL]],
  ['a minute does', [[1000, true], [950], [900]], [FILLING]],
  ['dedup is not blamed for the rush after a store has returned', [[900], OF_DEDUP, OF_DEDUP], []],
  ['it is after a minute', [OF_DEDUP, OF_DEDUP, OF_DEDUP], ['TandemLogFilling critical dedup']],
  ['a store that keeps up is not blamed for a full disk', [[10, true]], ['TandemLogFull critical']],
])('%s', (_, looks, expected) => {
  const troubles = new LogTroubles(configFromText(''), ['ingest', 'forward']);
  const seen = looks.map(([bytes, isFull = false, group = 'forward.store'], index) => {
    const sizes = { bytes, appendedBytes: bytes, undeliveredBytes: bytes };
    const topics = [
      { topic: 'tandem.deduped', ...sizes, oldestMs: 0, reachesBackToMs: 0, waitsFor: [`tandem.${group}`] },
    ];
    return troubles.at(index * 30_000, {
      bytes,
      limitBytes: 1000,
      isFull,
      freedEarlyBytes: 0,
      freedNeededBytes: 0,
      topics,
    });
  });
  expect(seen.at(-1)?.map(({ labels }) => Object.values(labels).join(' '))).toEqual(expected);
});

test.each([
  [{}, 'The disk of Tandem’s log in data is full.'],
  [{ maxBytes: 2000 }, 'Tandem’s log in data has used up the room that storage.max_size gives it.'],
])('a full log with no backlog and the limit %j says "%s"', (limit, summary) => {
  const usage = { bytes: 1000, limitBytes: 1000, isFull: true, freedEarlyBytes: 0, freedNeededBytes: 0, topics: [] };
  const troubles = new LogTroubles(configFromText(''), ['ingest']).at(0, { ...usage, ...limit });
  expect(troubles).toMatchObject([{ annotations: { summary } }]);
});
