export { limitSettings } from './config.ts';
export { createIngest } from './ingest.ts';
export { INGEST_METRICS } from './metrics.ts';
export type { Destinations } from './senders/other-writers.ts';
export type { SampledSender, SampledSeries } from './senders/sampled-sender.ts';
export { type IngestSettings, type TenantSettings } from './settings.ts';
export { OTLP_PATHS_OF_STORES, PATHS_OF_STORES } from './write-paths.ts';
