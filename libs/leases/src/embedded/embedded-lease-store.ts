import { openSharedTable } from '@tandem/log/embedded';
import { type Logger, NO_LOGGER } from '@tandem/runtime/telemetry';

import { type Lease, LeaseStoreError } from '../lease.ts';
import { messageOf, type TableLeaseOptions, TableLeaseStore } from '../table/table-lease-store.ts';

export interface EmbeddedLeaseOptions extends TableLeaseOptions {
  /** The folder of the embedded log. It is created if missing and must be on a local file system. */
  readonly path: string;
  readonly logger?: Logger;
}

/**
 * Opens the leases in the folder of an embedded log, which any number of stores and processes on the machine may share.
 *
 * @throws {LeaseStoreError} if the folder cannot be opened
 */
export async function openEmbeddedLeaseStore(options: EmbeddedLeaseOptions): Promise<TableLeaseStore> {
  const { path, now = Date.now, logger = NO_LOGGER } = options;
  const table = await openSharedTable<Lease>({ path, now, logger }, 'leases').catch((cause: unknown) => {
    throw new LeaseStoreError(`cannot open the leases in "${path}": ${messageOf(cause)}`, { cause });
  });
  return new TableLeaseStore(table, options);
}
