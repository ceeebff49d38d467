// The entry point of the process that plans and evaluates rules on request. Its argument is its time limit in ms.
import { Worker } from 'node:worker_threads';

import { findSavings } from '../savings/find-savings.ts';
import { replayRules } from './replay-rules.ts';
import { type LogCall, remoteLog, type Task, type ToChild, type ToParent } from './trial-messages.ts';
import { tryRules } from './try-rules.ts';

const TIMEOUT_MS = Number(process.argv[2]);
/** The reading and then the evaluating stop at these shares of the time, so that there is a result to send. */
const SHARES = { reading: 0.6, evaluating: 0.85 };
const MAX_RSS_BYTES = { reading: 400 * 2 ** 20, evaluating: 512 * 2 ** 20 };

const waiting = new Map<number, (answer: unknown) => void>();
let calls = 0;

// The listener keeps the process alive until its parent has read the outcome, or has died.
process.on('message', (message: ToChild) => {
  if ('task' in message) void outcomeOf(message.task).then(send);
  else waiting.get(message.id)?.(message.answer);
});

function send(message: ToParent): void {
  process.send?.(message);
}

function ask(call: LogCall): Promise<unknown> {
  const id = calls++;
  send({ kind: 'call', id, call });
  return new Promise((resolve) => waiting.set(id, resolve)).finally(() => waiting.delete(id));
}

async function outcomeOf(task: Task): Promise<ToParent> {
  // One evaluation can keep this thread busy for long, and the parent may have been killed meanwhile.
  new Worker(`setTimeout(() => process.kill(${process.pid}, 'SIGKILL'), ${TIMEOUT_MS})`, { eval: true }).unref();
  const startMs = performance.now();
  const isOver = (stage: keyof typeof SHARES): boolean =>
    performance.now() - startMs > TIMEOUT_MS * SHARES[stage] || process.memoryUsage.rss() > MAX_RSS_BYTES[stage];
  const stop = new AbortController();
  const limits = {
    signal: stop.signal,
    hasReadEnough: () => isOver('reading'),
    onProgress: (): void => {
      if (isOver('evaluating')) stop.abort();
    },
  };
  try {
    const log = remoteLog(ask);
    if (task.name === 'savings')
      return { kind: 'done', result: await findSavings(log, task.request, limits.hasReadEnough) };
    const result =
      task.name === 'try' ? await tryRules(log, task.request, limits) : await replayRules(log, task.request, limits);
    return { kind: 'done', result };
  } catch (error) {
    return error instanceof RangeError ? { kind: 'too-costly' } : { kind: 'failed', error: error as Error };
  }
}
