import { kafkaProcess, startKafka } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { describeLogContract } from '../contract/log-contract.ts';
import { KafkaHarness } from './support/kafka-harness.ts';

const describeWith = await requires(kafkaProcess);

describeWith('on Kafka 3.9.1', () => {
  describeLogContract('the log on Kafka', new KafkaHarness(() => startKafka({ version: '3.9.1' })));
});
