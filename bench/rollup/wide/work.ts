import { readFileSync } from 'node:fs';

export const METRIC = 'http_requests_total';
export const RECORD = 'pod:http_requests:doubled';
export const EXPRESSION = `${METRIC} * 2`;

/** This many evaluations are measured after the first one, which also creates the series. */
export const EVALUATIONS = 3;

export interface WideRun {
  readonly firstCpuSeconds: number;
  /** The mean of the later evaluations. */
  readonly cpuSeconds: number;
  /** The peak resident memory of the whole run. */
  readonly peakBytes: number;
}

export function ruleFile(intervalMs: number): string {
  const rules = [{ record: RECORD, expr: EXPRESSION }];
  return JSON.stringify({ groups: [{ name: 'wide', interval: `${intervalMs}ms`, rules }] });
}

/** Returns the CPU time of a process' main thread. */
export function mainThreadMs(pid: number): number {
  return Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, 'utf8'), 10) / 1e6;
}
