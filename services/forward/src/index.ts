export { type TargetConfig } from './config.ts';
export { createForward } from './forward.ts';
export { FORWARD_METRICS } from './metrics.ts';
export { type ForwardSettings, type Target } from './target-forwarder.ts';
