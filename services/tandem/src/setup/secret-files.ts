import { type SecretFiles, secretFilesIn } from '@tandem/runtime/secret-files';

import { usesTls } from './config/redis-tls.ts';
import type { TandemConfig } from './config/schema.ts';

type Sections = Pick<TandemConfig, 'stream'> & Partial<Pick<TandemConfig, 'lease' | 'forward' | 'rollup'>>;

const known = new WeakMap<Sections, readonly SecretFiles[]>();

/** Lists the files with the secrets for Kafka, Redis, the stores and other Alertmanagers, as far as they are in use. */
export function clientSecretFiles(config: Sections): readonly SecretFiles[] {
  const files = known.getOrInsertComputed(config, () => secretFilesIn(sectionsInUse(config)));
  return files;
}

function sectionsInUse({ stream, lease, forward, rollup }: Sections): object {
  const { sasl, tls } = stream.kafka;
  const kafka = stream.driver === 'kafka' && { sasl, tls: tls.enabled && tls };
  const redis = lease?.driver === 'redis' && { ...lease.redis, tls: usesTls(lease.redis) && lease.redis.tls };
  return { kafka, redis, targets: forward?.targets, alerting: rollup?.alerting };
}
