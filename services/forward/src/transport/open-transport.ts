import { RemoteWriteClient } from '@tandem/remote-write/client';

import type { TransportSettings } from '../config/target.ts';
import { type KafkaContext, KafkaTransport } from './kafka/kafka-transport.ts';
import type { Transport } from './transport.ts';

export interface TransportContext extends KafkaContext {
  /** Gets a store's answer when it does not read the configured compression. */
  readonly onFallback: (compression: string, answer: string) => void;
}

/** Connects on first use. @throws Error if the settings are unusable */
export function openTransport(settings: TransportSettings, context: TransportContext): Transport {
  if (settings.kind === 'kafka') return new KafkaTransport(settings, context);
  const { compression = 'snappy' } = settings;
  const onFallback = (answer: string): void => context.onFallback(compression, answer);
  return new RemoteWriteClient({ ...settings, userAgent: context.userAgent, onFallback });
}
