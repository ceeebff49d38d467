import { cpuSeconds } from '../measure/process-usage.ts';
import { type RunResult } from './run.ts';

export function describeRun({ subject, workload, load, cpu, behindCpu }: RunResult): string {
  const perMillion = (seconds: number) => ((seconds * 1e6) / load.samples).toFixed(3);
  return [
    `${subject} ${workload}`,
    `${perMillion(cpuSeconds(cpu))} cpu-s/M`,
    ...(behindCpu === undefined ? [] : [`${perMillion(cpuSeconds(behindCpu))} behind it`]),
    `${(load.samples / load.wallSeconds / 1e6).toFixed(2)} M/s`,
    `p50 ${load.latencyMs.p50.toFixed(1)} ms, p99 ${load.latencyMs.p99.toFixed(1)} ms`,
  ].join(', ');
}
