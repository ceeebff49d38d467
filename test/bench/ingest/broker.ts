import { startKafka, type KafkaProcess } from '@tandem/testing';

/** The defaults of `kafka-server-start.sh`. */
export const BROKER_JVM = [
  '-Xmx1g',
  '-Xms1g',
  '-server',
  '-XX:+UseG1GC',
  '-XX:MaxGCPauseMillis=20',
  '-XX:InitiatingHeapOccupancyPercent=35',
  '-XX:+ExplicitGCInvokesConcurrent',
  '-Djava.awt.headless=true',
];

/**
 * A loaded broker can miss the launcher's short heartbeat deadline. Expired segments are deleted quickly, or a long
 * run would fill the disk.
 */
const BROKER_PROPERTIES = {
  'broker.session.timeout.ms': '9000',
  'broker.heartbeat.interval.ms': '2000',
  'log.retention.check.interval.ms': '10000',
  'log.segment.delete.delay.ms': '1000',
};

export async function withBroker<T>(use: (broker: KafkaProcess) => Promise<T>): Promise<T> {
  const broker = await startKafka({ jvm: BROKER_JVM, properties: BROKER_PROPERTIES });
  try {
    return await use(broker);
  } finally {
    await broker.stop();
  }
}
