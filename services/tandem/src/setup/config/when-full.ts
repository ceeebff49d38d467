import { hasRollups } from '@tandem/rollup/setup';

import type { TandemConfig } from './schema.ts';

/**
 * What gives way when a store's backlog fills the embedded log. With `refuse`, that is the part of the backlog that is
 * past its retention time, and then the senders. With `keep-all`, it is only the senders.
 */
export type WhenFull = 'drop-oldest' | 'refuse' | 'keep-all';

/**
 * Without `storage.when_full`, a store loses samples only for the sake of rules or another store. If it is the log's only
 * reader, refusing loses less, because the senders keep what is refused and send it again.
 *
 * @param isShared whether rules or a store of another process read the log too
 */
export function whenFull(config: Pick<TandemConfig, 'storage' | 'rollup' | 'forward'>, isShared = false): WhenFull {
  const hasOtherReaders = isShared || hasRollups(config) || config.forward.targets.length > 1;
  return config.storage.when_full ?? (hasOtherReaders ? 'drop-oldest' : 'keep-all');
}
