// The thread that `password-thread.ts` starts.
import { parentPort } from 'node:worker_threads';

import { compareSync } from 'bcryptjs';

parentPort?.on('message', ([password, hash]: readonly [string, string]) => {
  parentPort?.postMessage(compareSync(password, hash));
});
