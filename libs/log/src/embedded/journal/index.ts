// What a migration needs to write a journal from another kind of storage.
export type { Damage } from '../files/damage.ts';
export { listSegments, syncFolder, writeWhole } from '../files/folder.ts';
export { READ_RETRY_MS, readAt, ReadFailed } from '../files/reads.ts';
export { Cursor, decodeHeaders, HAS_KEY, HAS_VALUE } from '../files/record-codec.ts';
export { LogBuilder } from './log-builder.ts';
export { logContent } from './tables.ts';
