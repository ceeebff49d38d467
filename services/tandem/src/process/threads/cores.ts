import { availableParallelism } from 'node:os';

import { cgroupFolders, readCgroupFile, type ReadCgroupFile } from '@tandem/runtime/memory';

/** Returns the cores that this process may use, within the limits of its cgroup and of all those above it. */
export function usableCores(read: ReadCgroupFile = readCgroupFile, available = availableParallelism()): number {
  const limits = cgroupFolders('cpu', read).map(({ version, path }) =>
    version === 2
      ? read(`${path}/cpu.max`)
      : `${read(`${path}/cpu.cfs_quota_us`)?.trim()} ${read(`${path}/cpu.cfs_period_us`)}`,
  );
  const cores = limits.map((limit = '') => {
    const [quota = 0, period = 0] = limit.split(' ').map(Number);
    return quota > 0 && period > 0 ? Math.ceil(quota / period) : Infinity;
  });
  return Math.min(available, ...cores);
}
