export { type EmbeddedLog, openEmbeddedLog } from './embedded-log.ts';
export type { Damage } from './files/damage.ts';
export type { Backup } from './repair/backup.ts';
export type { Verification } from './repair/verify.ts';
export { openSharedTable, type RowChanges, type SharedTable } from './shared-table.ts';
export type { KnownGroup, Need, Needs } from './space/consumers.ts';
export type { LogUsage, TopicUsage } from './space/usage.ts';
export type { EmbeddedLogOptions } from './store/options.ts';
export { hasEmbeddedLog } from './store/store.ts';
