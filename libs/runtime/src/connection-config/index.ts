export { brokerList, type KafkaAccess } from './kafka-access.ts';
export { saslSection } from './sasl-section.ts';
export { tlsSection } from './tls-section.ts';
