import type { LeaseStore } from '@tandem/leases';
import type { Supervisor } from '@tandem/runtime/lifecycle';

import type { InstanceContext } from '../context.ts';

const FIRST_AFTER_MS = 60_000;
const INTERVAL_MS = 3_600_000;

/**
 * Removes long-expired leases of any owner until the signal aborts. Leases only inform, so this bypasses the log.
 *
 * @param afterMs returns how long ago a lease must have expired to be removed
 */
export function purgeLeases(
  { supervisor, logger }: Pick<InstanceContext, 'logger'> & { readonly supervisor: Supervisor },
  store: Pick<LeaseStore, 'purge'>,
  afterMs: () => number,
  signal: AbortSignal,
): Promise<void> {
  const problem = 'leases of silent clusters cannot be removed, retrying in an hour';
  const times = { firstMs: FIRST_AFTER_MS, intervalMs: INTERVAL_MS };
  return supervisor.repeat({ name: 'purge leases', problem, signal }, times, async () => {
    const leases = await store.purge(afterMs());
    if (leases > 0) logger.info({ leases }, 'leases of silent clusters removed');
  });
}
