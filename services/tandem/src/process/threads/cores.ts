import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { posix } from 'node:path';

const ROOT = '/sys/fs/cgroup';

type Read = (file: string) => string | undefined;

/** Returns the cores that this process may use. Node 20 knows which ones it may run on, but not a container's limit. */
export function usableCores(read: Read = readIfPresent, available = availableParallelism()): number {
  const limits = (read('/proc/self/cgroup') ?? '').split('\n').flatMap((line) => {
    const [, controllers, group = ''] = /^\d+:([^:]*):(\/.*)$/u.exec(line) ?? [];
    if (controllers === '') return ancestorsOf(group).map((path) => read(`${ROOT}${path}/cpu.max`));
    if (controllers?.split(',').includes('cpu') !== true) return [];
    const firstVersion = (folder: string): string =>
      `${read(`${folder}/cpu.cfs_quota_us`)?.trim()} ${read(`${folder}/cpu.cfs_period_us`)}`;
    return ancestorsOf(group).map((path) => firstVersion(`${ROOT}/cpu${path}`));
  });
  const cores = limits.map((limit = '') => {
    const [quota = 0, period = 0] = limit.split(' ').map(Number);
    return quota > 0 && period > 0 ? Math.ceil(quota / period) : Infinity;
  });
  return Math.min(available, ...cores);
}

/** A limit holds for all groups below its own. A container may see its own group as the root. */
function ancestorsOf(group: string): string[] {
  return group === '/' ? [''] : [group, ...ancestorsOf(posix.dirname(group))];
}

function readIfPresent(file: string): string | undefined {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return undefined;
  }
}
