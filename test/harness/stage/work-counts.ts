// How often a Tandem process does its work. Unlike times, these counts hardly depend on the machine's noise.
import { readdir, readFile } from 'node:fs/promises';

import { metricsText, sumIn } from './tandem-api.ts';

export interface WorkCounts {
  /** Those that it has written to the log. */
  readonly records: number;
  readonly transactions: number;
  readonly brokerRequests: number;
  readonly fetches: number;
  /** The times that any of its threads has slept and woken again. */
  readonly wakeUps: number;
}

export async function workCountsOf(url: string, pid: number): Promise<WorkCounts> {
  const text = await metricsText(url);
  return {
    records: sumIn(text, 'tandem_log_written_records_total'),
    transactions: sumIn(text, 'tandem_log_transactions_total'),
    brokerRequests: sumIn(text, 'tandem_log_broker_requests_total'),
    fetches: sumIn(text, 'tandem_log_broker_requests_total', { request: 'Fetch' }),
    wakeUps: await wakeUpsOf(pid),
  };
}

/** Returns what the counts have grown by for each of some requests or evaluations. */
export function workForEach(before: WorkCounts, after: WorkCounts, causes: number): WorkCounts {
  const each = (name: keyof WorkCounts): number => (after[name] - before[name]) / causes;
  return {
    records: each('records'),
    transactions: each('transactions'),
    brokerRequests: each('brokerRequests'),
    fetches: each('fetches'),
    wakeUps: each('wakeUps'),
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
