import type { Finding } from '@tandem/api/common';
import { LogError } from '@tandem/log';
import type { KafkaLog } from '@tandem/log/kafka';

import { warning } from './finding.ts';

/** Every commit of Tandem needs both. Apache's sample `server.properties` gives each a single replica. */
const INTERNAL_TOPICS = ['__consumer_offsets', '__transaction_state'] as const;

/** Leaves out a topic that does not exist yet, or that the brokers do not show. @throws {LogError} in an outage */
export async function internalTopicFindings(kafka: Pick<KafkaLog, 'replication'>): Promise<readonly Finding[]> {
  const isWeak = async (topic: string): Promise<boolean> => {
    try {
      const { factor, brokers } = await kafka.replication(topic);
      return factor < Math.min(3, brokers);
    } catch (error) {
      if (error instanceof LogError && !error.retryable) return false;
      throw error;
    }
  };
  const verdicts = await Promise.all(INTERNAL_TOPICS.map(isWeak));
  const weak = INTERNAL_TOPICS.filter((_, index) => verdicts[index]);
  if (weak.length === 0) return [];
  return [
    warning(
      `The failure of one broker can stop all delivery: too few replicas in Kafka’s own ${weak.join(' and ')}.`,
      'Add replicas with Kafka’s reassignment tool, up to three.',
    ),
  ];
}
