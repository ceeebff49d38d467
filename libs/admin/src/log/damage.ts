import type { Damage } from '@tandem/log/embedded';

export const REPAIR_REMEDY =
  'Run "tandem log repair", which keeps all that can be read and lists what is lost, or restore a backup. Check the disk too.';

/** Names the file, the bytes and the records, as in `data/log/1.log, bytes 0 to 9: wrong checksum`. */
export function describeDamage({ file, fromByte, toByte, description, lost }: Damage): string {
  const records =
    lost === undefined ? '' : ` (offsets ${lost.from} to ${lost.to - 1} of ${lost.topic}, partition ${lost.partition})`;
  return `${file}, bytes ${fromByte} to ${toByte}: ${description}${records}`;
}
