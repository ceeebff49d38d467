export { type ClusterStatus, type DedupStatus } from '@tandem/dedup';
export { OTLP_PATHS_OF_STORES, PATHS_OF_STORES } from '@tandem/ingest';

// `tools/reference` renders `docs/reference` from these definitions.
export { ALERT_FLAGS } from '@tandem/alerts/flags';
export type { Flag } from '@tandem/alerts/flags';
export { commandPath, commandTree } from '@tandem/admin/command/tandem-command';
export { AUDIT_METRICS } from '@tandem/pairs';
export { createProgram, MOST_USED } from './program.ts';
export { tandemSchema } from './setup/config/schema.ts';
export { THREAD_METRICS } from './process/partitions/partition-threads.ts';
export { MEMORY_METRICS } from './process/threads/memory-watch.ts';
export { BODY_METRICS } from './setup/log/body-passes.ts';
export { LOG_METRICS } from './setup/log/health.ts';
export { SPACE_METRICS } from './setup/log/space.ts';
export { OPERATIONS } from './catalogue.ts';
export { routeName } from '@tandem/admin/operation/operation';
export { REFUSED_FILE_METRICS } from './process/refused-files.ts';
