import { parentPort } from 'node:worker_threads';

import { useSmallBufferPool } from '@tandem/runtime/buffers';
import { setUpDialing } from '@tandem/runtime/dial';
import type { Logger } from '@tandem/runtime/telemetry';

import { Bridge, type Methods } from './bridge.ts';

/** Sets up a thread that `Thread` has started. Returns its side of the bridge. */
export function joinMainThread<Main extends Methods<Main>>(): Bridge<Main> {
  if (parentPort === null) throw new Error('cannot reach the main thread: this file must run as a thread');
  useSmallBufferPool();
  setUpDialing();
  return new Bridge(parentPort);
}

/** Returns the logger for the `App` of a thread. The process says when it has started and stopped. */
export function quieter(logger: Logger): Logger {
  const debug = logger.debug.bind(logger);
  return { debug, info: debug, warn: logger.warn.bind(logger), error: logger.error.bind(logger) };
}
