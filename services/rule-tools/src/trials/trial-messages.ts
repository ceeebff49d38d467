// What a trial's process and its parent tell each other. The parent reads the log, so the child needs no credentials.
import type { RuleTrial } from '@tandem/api/rules';
import type { ReadRequest, RecordBatch, RecordReader } from '@tandem/log';

import type { SavingsOutcome, SavingsRequest } from '../savings/find-savings.ts';
import type { ReplayRequest } from './replay-rules.ts';
import type { RuleRuns } from './rule-runs.ts';
import type { TrialRequest } from './try-rules.ts';

/** The tasks that the process can do, each with its input and its result. */
export interface Tasks {
  readonly try: { readonly request: TrialRequest; readonly result: RuleTrial };
  readonly replay: { readonly request: ReplayRequest; readonly result: RuleRuns };
  readonly savings: { readonly request: SavingsRequest; readonly result: SavingsOutcome };
}

export type Task = {
  [Name in keyof Tasks]: { readonly name: Name; readonly request: Tasks[Name]['request'] };
}[keyof Tasks];

export type LogCall =
  | { readonly method: 'partitions'; readonly topic: string }
  | { readonly method: 'bounds'; readonly topic: string; readonly partition: number }
  | { readonly method: 'offsetAt'; readonly topic: string; readonly partition: number; readonly timeMs: number }
  | { readonly method: 'next'; readonly read: number; readonly request: Omit<ReadRequest, 'signal'> }
  | { readonly method: 'close'; readonly read: number };

export type ToChild = { readonly task: Task } | { readonly id: number; readonly answer: unknown };

export type ToParent =
  | { readonly kind: 'call'; readonly id: number; readonly call: LogCall }
  | { readonly kind: 'done'; readonly result: unknown }
  | { readonly kind: 'too-costly' }
  | { readonly kind: 'failed'; readonly error: Error };

/** Returns a log whose calls another process answers. It asks for one batch at a time. */
export function remoteLog(ask: (call: LogCall) => Promise<unknown>): RecordReader {
  let reads = 0;
  return {
    partitions: (topic) => ask({ method: 'partitions', topic }) as Promise<number>,
    bounds: (topic, partition) => ask({ method: 'bounds', topic, partition }) as ReturnType<RecordReader['bounds']>,
    offsetAt: (topic, partition, timeMs) => ask({ method: 'offsetAt', topic, partition, timeMs }) as Promise<number>,
    async *read({ signal, ...request }) {
      const read = reads++;
      try {
        while (signal?.aborted !== true) {
          const batch = (await ask({ method: 'next', read, request })) as RecordBatch | undefined;
          if (batch === undefined) return;
          yield batch;
        }
      } finally {
        await ask({ method: 'close', read });
      }
    },
  };
}

/** Returns the function that answers the calls of a {@link remoteLog}. The signal ends the reads that are left open. */
export function logServer(log: RecordReader, signal: AbortSignal): (call: LogCall) => Promise<unknown> {
  const reads = new Map<number, AsyncIterator<RecordBatch, unknown>>();
  signal.addEventListener(
    'abort',
    () => void Promise.allSettled(Array.from(reads.values(), async (batches) => batches.return?.())),
  );
  return async (call) => {
    if (call.method === 'partitions') return log.partitions(call.topic);
    if (call.method === 'bounds') return log.bounds(call.topic, call.partition);
    if (call.method === 'offsetAt') return log.offsetAt(call.topic, call.partition, call.timeMs);
    if (call.method === 'close') return reads.get(call.read)?.return?.();
    const batches = reads.get(call.read) ?? log.read({ ...call.request, signal })[Symbol.asyncIterator]();
    reads.set(call.read, batches);
    const next = await batches.next();
    return next.done === true ? undefined : next.value;
  };
}
