import { afterAll, expect, test } from '@jest/globals';
import { alertmanager35, kafka, prometheus3, Random, redis, testSeed } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { cleanUpOpenRuns } from '../../harness/stage/cleanup.ts';
import { randomRounds, type Round, violationsIn } from './rounds.ts';

/** The storm's repetitions expire in the senders' queues during the freeze. The restart then flushes every group. */
const QUEUED: readonly Round[] = [
  { fault: 'storm', hit: [], lost: [] },
  { fault: 'freeze', hit: ['a'], lost: ['kafka-slow'] },
  { fault: 'freeze', hit: ['a', 'b'], lost: ['kafka-slow'] },
  { fault: 'kill', hit: ['a'], lost: [] },
];

const describeWith = await requires(kafka, redis, prometheus3, alertmanager35);

describeWith(`two Tandems beside two Alertmanagers (seed ${testSeed()})`, () => {
  afterAll(cleanUpOpenRuns);

  test('page as they do under random faults', async () => {
    expect(await violationsIn(randomRounds(new Random(testSeed())))).toEqual([]);
  }, 900_000);

  test('page as they do when the senders have long queues and Kafka is slow', async () => {
    expect(await violationsIn(QUEUED)).toEqual([]);
  }, 900_000);
});
