export { clientOptionsOf } from './access/client-options.ts';
export { KafkaLog, type KafkaLogOptions, openKafkaLog } from './kafka-log.ts';
export { KafkaProducer } from './kafka-producer.ts';
export type { GroupPosition } from './maintenance/maintenance.ts';
export type { KafkaSasl } from './wire/connection.ts';
export type { TokenSource } from './wire/oauth-bearer.ts';
