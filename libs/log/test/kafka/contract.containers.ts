import { laneEngine, startKafkaContainer } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { describeLogContract } from '../contract/log-contract.ts';
import { KafkaHarness } from './support/kafka-harness.ts';

const describeWith = await requires(laneEngine);

describeWith('through testcontainers', () => {
  describeLogContract('the log on Kafka', new KafkaHarness(startKafkaContainer));
});
