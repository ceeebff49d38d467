import { importLmdbLeases, openSharedTable, type SharedTable } from '@tandem/log/embedded';
import { type Logger, NO_LOGGER } from '@tandem/runtime/telemetry';

import { parseLease } from '../lease-decision.ts';
import { type Lease, LeaseStoreError } from '../lease.ts';
import { messageOf, type TableLeaseOptions, TableLeaseStore } from '../table/table-lease-store.ts';

export interface EmbeddedLeaseOptions extends TableLeaseOptions {
  /** The folder of the embedded log. It is created if missing and must be on a local file system. */
  readonly path: string;
  /** The folder in which earlier versions kept the leases. They are taken over, and the folder is removed. */
  readonly oldPath?: string;
  readonly logger?: Logger;
}

/**
 * Opens the leases in the folder of an embedded log, which any number of stores and processes on the machine may share.
 *
 * @throws {LeaseStoreError} if the folder cannot be opened
 */
export async function openEmbeddedLeaseStore(options: EmbeddedLeaseOptions): Promise<TableLeaseStore> {
  const { path, oldPath, now = Date.now, logger = NO_LOGGER } = options;
  const table = await openSharedTable<Lease>({ path, now, logger }, 'leases').catch((cause: unknown) => {
    throw new LeaseStoreError(`cannot open the leases in "${path}": ${messageOf(cause)}`, { cause });
  });
  if (oldPath !== undefined) await takeOver(oldPath, table, logger);
  return new TableLeaseStore(table, options);
}

/** A failure stops nothing, because each owner writes a missing lease again. */
async function takeOver(path: string, table: SharedTable<Lease>, logger: Logger): Promise<void> {
  const store = (texts: readonly string[]): Promise<void> =>
    table.update((rows) => {
      for (const lease of texts.flatMap((text) => parseLease(text) ?? [])) {
        if (lease.epoch > (rows.get(lease.cluster)?.epoch ?? -1)) rows.set(lease.cluster, lease);
      }
    });
  const error = await importLmdbLeases(path, store).then(
    (isDamaged) => (isDamaged ? 'data.mdb is damaged' : undefined),
    messageOf,
  );
  if (error === undefined) return;
  logger.warn({ path, error }, 'cannot take over all leases of the previous version; dedup writes them again');
}
