export {
  allConsumersOf,
  type Consumer,
  consumersOf,
  describeLag,
  electorOf,
  type LagLog,
  partitionLag,
} from './lag/consumer-lag.ts';
export { endAbandonedPause } from './layout/abandoned-pause.ts';
export { drainedLayout, growPartitions } from './layout/change-layout.ts';
export { sealSamples } from './layout/layout.ts';
export { unsealedMsOf } from './layout/rules-reach.ts';
export { type TopicsHost } from './commands/host.ts';
export { type TopicsConfig } from './config.ts';
export { isLayoutLost, withLayoutLock } from './layout/layout-lock.ts';
