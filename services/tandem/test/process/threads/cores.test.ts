import { expect, test } from '@jest/globals';

import { usableCores } from '../../../src/process/threads/cores.ts';

const OWN = '/proc/self/cgroup';
const ROOT = '/sys/fs/cgroup';

test.each<[string, Record<string, string>, number]>([
  ['no cgroups', {}, 16],
  ['no limit', { [OWN]: '0::/\n', [`${ROOT}/cpu.max`]: 'max 100000\n' }, 16],
  ['a container', { [OWN]: '0::/\n', [`${ROOT}/cpu.max`]: '200000 100000\n' }, 2],
  ['part of a core', { [OWN]: '0::/\n', [`${ROOT}/cpu.max`]: '50000 100000\n' }, 1],
  ['a limit above the machine', { [OWN]: '0::/\n', [`${ROOT}/cpu.max`]: '6400000 100000\n' }, 16],
  [
    "a slice's limit",
    {
      [OWN]: '0::/a.slice/b.service\n',
      [`${ROOT}/a.slice/cpu.max`]: '250000 100000\n',
      [`${ROOT}/a.slice/b.service/cpu.max`]: 'max 100000\n',
    },
    3,
  ],
  [
    'a container of the first version, which sees its group as the root',
    {
      [OWN]: '5:cpuset:/x\n4:cpu,cpuacct:/docker/1f\n',
      [`${ROOT}/cpu/cpu.cfs_quota_us`]: '400000\n',
      [`${ROOT}/cpu/cpu.cfs_period_us`]: '100000\n',
    },
    4,
  ],
  [
    'the first version without a limit',
    { [OWN]: '1:cpu:/\n', [`${ROOT}/cpu/cpu.cfs_quota_us`]: '-1\n', [`${ROOT}/cpu/cpu.cfs_period_us`]: '100000\n' },
    16,
  ],
])('the cores of 16 with %s', (_, files, cores) => {
  expect(usableCores((file) => files[file], 16)).toBe(cores);
});
