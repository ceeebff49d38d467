import { statfsSync } from 'node:fs';

import type { Logger } from '@tandem/runtime/telemetry';

/** The keys are the statfs(2) types from `linux/magic.h`. */
const NETWORK_FILE_SYSTEMS = new Map([
  [0x6969, 'NFS'],
  [0x517b, 'SMB'],
  [0xff534d42, 'CIFS'],
  [0xfe534d42, 'SMB2'],
  [0x00c36400, 'CephFS'],
  [0x01021997, '9P'],
  [0x5346414f, 'AFS'],
  [0x6b414653, 'AFS'],
  [0x7461636f, 'OCFS2'],
  [0x65735546, 'FUSE'],
]);

/** Processes share the log by appending to one file, and a network file system does not keep appends whole. */
export function warnAboutNetworkFileSystem(
  path: string,
  logger: Pick<Logger, 'warn'>,
  statfs: (path: string) => { readonly type: number } = statfsSync,
): void {
  const type = NETWORK_FILE_SYSTEMS.get(statfs(path).type >>> 0);
  if (type === undefined) return;
  const remedy = 'use a local disk or a block volume, or Kafka and Redis';
  logger.warn(
    { path, type, remedy },
    'storage.path seems to be on a network file system, where the data can be corrupted',
  );
}
