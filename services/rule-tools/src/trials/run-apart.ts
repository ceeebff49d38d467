import { fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';

import { Refused } from '@tandem/admin/refused';
import type { RecordReader } from '@tandem/log';

import { logServer, type Tasks, type ToParent } from './trial-messages.ts';

/** The build makes this file of `trial-process.ts`. */
const ENTRY = fileURLToPath(new URL('../../../tandem/dist/bundle/trial-process.js', import.meta.url));
const TIMEOUT_MS = 25_000;
const MAX_HEAP_MB = 256;
const LIMITS = `more than ${TIMEOUT_MS / 1000} s or ${MAX_HEAP_MB} MB`;
const COSTLY_RULES = `these rules take ${LIMITS}: use "tandem check rules" and "tandem rules backtest"`;
const COSTLY_SAVINGS = `counting takes ${LIMITS}: use "tandem savings"`;

/**
 * Plans and evaluates rules in a child process, so that they cannot hold up the samples of this one. A
 * thread would not do: when it runs out of memory, Node can abort the whole process.
 *
 * @throws {Refused} if that takes too much time or memory
 */
export async function runApart<Name extends keyof Tasks>(
  log: RecordReader,
  task: { readonly name: Name; readonly request: Tasks[Name]['request'] },
  signal: AbortSignal,
): Promise<Tasks[Name]['result']> {
  const child = fork(ENTRY, [String(TIMEOUT_MS)], {
    execArgv: [`--max-old-space-size=${MAX_HEAP_MB}`],
    serialization: 'advanced',
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    killSignal: 'SIGKILL',
    signal,
  });
  const tooCostly = task.name === 'savings' ? COSTLY_SAVINGS : COSTLY_RULES;
  const done = new AbortController();
  const serve = logServer(log, done.signal);
  // If the child has gone, the event `close` says so.
  const send = (message: object): void => void child.send(message, () => undefined);
  try {
    return await new Promise((resolve, reject) => {
      child.on('error', reject).on('close', (code, killedBy) => {
        const failure = new Error(`cannot try the rules: their process exited with code ${code}`);
        reject(killedBy === null ? failure : new Refused(400, tooCostly));
      });
      child.on('message', (message: ToParent) => {
        if (message.kind === 'call') serve(message.call).then((answer) => send({ id: message.id, answer }), reject);
        else if (message.kind === 'done') resolve(message.result as Tasks[Name]['result']);
        else reject(message.kind === 'failed' ? message.error : new Refused(400, tooCostly));
      });
      send({ task });
    });
  } finally {
    done.abort();
    child.kill('SIGKILL');
  }
}
