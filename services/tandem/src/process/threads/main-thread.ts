import { parentPort } from 'node:worker_threads';

import { setUpDialing } from '@tandem/runtime/dial';

import { Bridge, type Methods } from './bridge.ts';

/** Sets up a thread that `Thread` has started. Returns its side of the bridge. */
export function joinMainThread<Main extends Methods<Main>>(): Bridge<Main> {
  if (parentPort === null) throw new Error('cannot reach the main thread: this file must run as a thread');
  setUpDialing();
  return new Bridge(parentPort);
}
