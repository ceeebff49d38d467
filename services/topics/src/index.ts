export {
  allConsumersOf,
  type Consumer,
  consumersOf,
  electorOf,
  type LagLog,
  partitionLag,
} from './lag/consumer-lag.ts';
export { endAbandonedPause } from './layout/abandoned-pause.ts';
export { growPartitions } from './layout/change-layout.ts';
export { unsealedMsOf } from './layout/rules-reach.ts';
export { type TopicsHost } from './commands/host.ts';
export { type TopicsConfig } from './config.ts';
export { isLayoutLost, withLayoutLock } from './layout/layout-lock.ts';
