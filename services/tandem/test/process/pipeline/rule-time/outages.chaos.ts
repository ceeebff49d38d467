import { describe, test } from '@jest/globals';
import { acquireKafka, kafka, uniquePrefix } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { expectRightAfterOutage } from './outage.ts';

const OUTAGE_MINUTES = [5, 30, 180];

const describeWithKafka = await requires(kafka);

describe('on the embedded log', () => {
  test.each(OUTAGE_MINUTES)('every evaluation of an outage of %i minutes gets its right result', (minutes) =>
    expectRightAfterOutage(minutes, { driver: 'embedded' }),
  );
});

describeWithKafka('on Kafka', () => {
  test.each(OUTAGE_MINUTES)('every evaluation of an outage of %i minutes gets its right result', async (minutes) => {
    const { brokers } = await acquireKafka();
    await expectRightAfterOutage(minutes, {
      driver: 'kafka',
      kafka: { brokers, topic_prefix: uniquePrefix('outage') },
    });
  });
});
