import { dedupSection } from '@tandem/dedup/config';
import { ingestSection } from '@tandem/ingest/config';

import type { PairsConfig } from '../src/config.ts';

/** The defaults, with some keys of the section `dedup`. */
export function configWith(dedup: object = {}): PairsConfig {
  const stream = { kafka: { topic_prefix: 'tandem.' }, spread: [] };
  return { dedup: dedupSection.parse(dedup), ingest: ingestSection.parse({}), stream };
}
