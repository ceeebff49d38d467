import { once } from 'node:events';
import { Worker } from 'node:worker_threads';

/** Compares a password with a bcrypt hash. The caller waits for one answer before it asks again. */
export type ComparePassword = (password: string, hash: string) => Promise<boolean>;

/** Passwords are rarely checked after the start, and the thread has a heap of its own. */
const IDLE_MS = 10_000;

/** Runs bcrypt in a thread, because it is deliberately slow and would hold up every other request. */
export function passwordThread(file: URL): ComparePassword {
  let worker: Worker | undefined;
  let idle: NodeJS.Timeout | undefined;
  const end = (): void => {
    void worker?.terminate();
    worker = undefined;
  };
  return async (password, hash) => {
    clearTimeout(idle);
    const current = (worker ??= new Worker(file, { execArgv: [] }));
    try {
      current.ref();
      current.postMessage([password, hash]);
      const [matches] = (await once(current, 'message')) as [boolean];
      current.unref();
      idle = setTimeout(end, IDLE_MS).unref();
      return matches;
    } catch (error) {
      end();
      throw error;
    }
  };
}
