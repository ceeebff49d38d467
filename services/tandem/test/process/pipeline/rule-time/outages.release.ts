import { describe, test } from '@jest/globals';
import { acquireKafka, kafka, uniquePrefix } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { expectRightAfterOutage } from './outage.ts';

/** The log has no part in how long rules wait, so each length runs on one. */
const OUTAGE_MINUTES = { embedded: [5, 180], kafka: [30] };

const describeWithKafka = await requires(kafka);

describe('on the embedded log', () => {
  test.each(OUTAGE_MINUTES.embedded)('every evaluation of an outage of %i minutes gets its right result', (minutes) =>
    expectRightAfterOutage(minutes, { driver: 'embedded' }),
  );
});

describeWithKafka('on Kafka', () => {
  test.each(OUTAGE_MINUTES.kafka)(
    'every evaluation of an outage of %i minutes gets its right result',
    async (minutes) => {
      const { brokers } = await acquireKafka();
      await expectRightAfterOutage(minutes, {
        driver: 'kafka',
        kafka: { brokers, topic_prefix: uniquePrefix('outage') },
      });
    },
  );
});
