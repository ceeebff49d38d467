export { topicOptions } from './topic-options.ts';
export { followSpread, layoutWatch, withActiveLayout, withLayout } from './active-layout.ts';
export { hasFiles, openExistingDriver, requireWritable } from './storage-path.ts';
export { findLeftoverLog, hasUndeliveredSamples } from './leftover-log.ts';
