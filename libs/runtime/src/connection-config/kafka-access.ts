import { z } from 'zod';

import type { ConfigOf } from '../config/index.ts';
import type { saslSection } from './sasl-section.ts';
import type { tlsSection } from './tls-section.ts';

export const brokerList = z.array(z.string().regex(/^[^\s,:]+:\d{1,5}$|^\[[^\]\s]+\]:\d{1,5}$/, 'expected host:port'));

/** The keys that say how a client gets to its brokers. */
export interface KafkaAccess {
  readonly brokers: readonly string[];
  readonly client_id: string;
  readonly tls: ConfigOf<typeof tlsSection>;
  readonly sasl: ConfigOf<typeof saslSection>;
}
