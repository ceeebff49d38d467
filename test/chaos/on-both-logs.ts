import { afterAll, afterEach, beforeAll, describe } from '@jest/globals';
import { kafka, redis } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { endOpenRuns } from './ending.ts';
import { type BackendSource, EMBEDDED, KafkaAndRedis } from './stage/backend.ts';

const describeWith = await requires(kafka, redis);

/** Declares the same tests for the embedded log, and for the shared Kafka and Redis. */
export function describeOnBothLogs(tests: (source: () => BackendSource) => void): void {
  afterEach(endOpenRuns);

  describe("separate services on the embedded log", () => {
    tests(() => EMBEDDED);
  });

  describeWith("separate services on Kafka and Redis", () => {
    let source: KafkaAndRedis;
    beforeAll(async () => {
      source = await KafkaAndRedis.shared();
    });
    afterAll(() => source.stop());
    tests(() => source);
  });
}
