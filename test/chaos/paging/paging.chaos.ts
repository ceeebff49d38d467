import { afterAll, expect, test } from '@jest/globals';
import { alertmanager35, kafka, prometheus3, redis } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { cleanUpOpenRuns } from '../../harness/stage/cleanup.ts';
import { type Round, violationsIn } from './rounds.ts';

const ROUNDS: readonly Round[] = [
  { fault: 'cut-off', hit: ['a'], lost: [] },
  { fault: 'long-stop', hit: ['a', 'b'], lost: ['kafka', 'redis'] },
];

const describeWith = await requires(kafka, redis, prometheus3, alertmanager35);

describeWith('two Tandems beside two Alertmanagers', () => {
  afterAll(cleanUpOpenRuns);

  test('page as they do when one is cut off, and after a long stop that Kafka outlasts', async () => {
    expect(await violationsIn(ROUNDS)).toEqual([]);
  });
});
