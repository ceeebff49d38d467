import { expect, test } from '@jest/globals';
import { NO_LOGGER } from '@tandem/runtime/telemetry';

import { warnAboutNetworkFileSystem } from '../../src/log/network-file-system.ts';

test.each([
  [0x6969, ['NFS']],
  [0xff534d42, ['CIFS']],
  [0xef53, []],
])('a storage.path on a file system of type %d gives the warnings %j', (type, expected) => {
  const warned: unknown[] = [];
  warnAboutNetworkFileSystem('data', { ...NO_LOGGER, warn: (fields) => warned.push(fields['type']) }, () => ({ type }));
  expect(warned).toEqual(expected);
});
