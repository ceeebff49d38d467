// How often a Tandem process does its work. Unlike times, these counts hardly depend on the machine's noise.
import { readdir, readFile } from 'node:fs/promises';

import { launchTandem, type TandemOptions, type TandemPeer } from '@tandem/testing';

import { metricsText, sumIn } from './tandem-api.ts';

export interface WorkCounts {
  /** Those that it has written to the log. */
  readonly records: number;
  readonly transactions: number;
  readonly brokerRequests: number;
  readonly fetches: number;
  /** The times that any of its threads has slept and woken again. */
  readonly wakeUps: number;
  /** The times that it has decompressed, walked or compressed a body. */
  readonly passes: number;
  /** On V8's heaps, up to their last collections. The contents of buffers are not on a heap. */
  readonly allocatedBytes: number;
}

export interface CountedTandem extends TandemPeer {
  /** Returns its counts so far. */
  readonly work: () => Promise<WorkCounts>;
}

export async function launchCountedTandem(options: TandemOptions): Promise<CountedTandem> {
  // V8 then prints a line for each collection, with the bytes that were allocated since the last.
  const tandem = await launchTandem({ ...options, nodeFlags: ['--trace-gc-nvp'] });
  let allocatedBytes = 0;
  tandem.process.output.onLine((line) => {
    allocatedBytes += Number(/ allocated=(\d+) /u.exec(line)?.[1] ?? 0);
  });
  const work = async (): Promise<WorkCounts> => {
    const text = await metricsText(tandem.url);
    return {
      records: sumIn(text, 'tandem_log_written_records_total'),
      transactions: sumIn(text, 'tandem_log_transactions_total'),
      brokerRequests: sumIn(text, 'tandem_log_broker_requests_total'),
      fetches: sumIn(text, 'tandem_log_broker_requests_total', { request: 'Fetch' }),
      wakeUps: await wakeUpsOf(tandem.process.pid),
      passes: sumIn(text, 'tandem_log_body_passes_total'),
      allocatedBytes,
    };
  };
  return { ...tandem, work };
}

/** Returns what the counts have grown by for each of some requests or evaluations. */
export function workForEach(before: WorkCounts, after: WorkCounts, causes: number): WorkCounts {
  return countsFrom((name) => (after[name] - before[name]) / causes);
}

export function sumOfWork(all: readonly WorkCounts[]): WorkCounts {
  return countsFrom((name) => all.reduce((sum, work) => sum + work[name], 0));
}

function countsFrom(each: (name: keyof WorkCounts) => number): WorkCounts {
  return {
    records: each('records'),
    transactions: each('transactions'),
    brokerRequests: each('brokerRequests'),
    fetches: each('fetches'),
    wakeUps: each('wakeUps'),
    passes: each('passes'),
    allocatedBytes: each('allocatedBytes'),
  };
}

async function wakeUpsOf(pid: number): Promise<number> {
  let sum = 0;
  for (const thread of await readdir(`/proc/${pid}/task`)) {
    const status = await readFile(`/proc/${pid}/task/${thread}/status`, 'utf8').catch(() => '');
    sum += Number(/^voluntary_ctxt_switches:\s+(\d+)$/mu.exec(status)?.[1] ?? 0);
  }
  return sum;
}
