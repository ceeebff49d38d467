import { statfsSync } from 'node:fs';
import { type Logger } from '@tandem/runtime/telemetry';

/** By the type that statfs(2) gives on Linux; the numbers are those of `linux/magic.h`. */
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

/** LMDB maps its file and locks through shared memory, and a network file system keeps neither coherent. */
export function warnOfNetworkFileSystem(
  path: string,
  logger: Logger,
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
