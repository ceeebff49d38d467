import { cpuSeconds } from '../measure/process-usage.ts';
import { spreadOf, type Spread } from '../measure/statistics.ts';
import { type IngestResult, type IngestRun } from './result.ts';

/** One subject's results on one workload, summarised over the rounds. */
export interface Figures {
  /** CPU seconds per million samples. */
  readonly cpu: Spread;
  /** The same figure for the broker. */
  readonly behindCpu?: Spread;
  /** Million samples per second, as seen by the load generator. */
  readonly rate: Spread;
  readonly p50Ms: Spread;
  readonly p99Ms: Spread;
  readonly peakMemoryBytes: Spread;
}

export function cpuPerMillion(run: IngestRun): number {
  return (cpuSeconds(run.cpu) * 1e6) / run.load.samples;
}

/** Returns the broker's CPU seconds per million samples, or 0 without a broker. */
export function behindCpuPerMillion(run: IngestRun): number {
  return run.behindCpu === undefined ? 0 : (cpuSeconds(run.behindCpu) * 1e6) / run.load.samples;
}

export function figuresOf(result: IngestResult, subject: string, workload: string): Figures | undefined {
  const runs = result.runs.filter((run) => run.subject === subject && run.workload === workload);
  if (runs.length === 0) return undefined;
  const spread = (value: (run: IngestRun) => number): Spread => spreadOf(runs.map(value));
  return {
    cpu: spread(cpuPerMillion),
    ...(runs.every(({ behindCpu }) => behindCpu !== undefined) ? { behindCpu: spread(behindCpuPerMillion) } : {}),
    rate: spread(({ load }) => load.samples / load.wallSeconds / 1e6),
    p50Ms: spread(({ load }) => load.latencyMs.p50),
    p99Ms: spread(({ load }) => load.latencyMs.p99),
    peakMemoryBytes: spread(({ peakMemoryBytes }) => peakMemoryBytes),
  };
}

export interface Comparison {
  readonly peer: string;
  readonly subject: string;
  readonly workload: string;
  readonly withBehind: boolean;
}

/** A peer without remote write 2.0 receives the same samples in 1.0. */
function inV1(workload: string): string {
  return workload.replace('2.0', '1.0');
}

/** Returns the peer's CPU divided by the subject's, round by round. Above 1, the subject needs less. */
export function ratioOf(result: IngestResult, comparison: Comparison): Spread | undefined {
  const { peer, subject, workload, withBehind } = comparison;
  const ratios = result.runs.flatMap((run) => {
    if (run.subject !== subject || run.workload !== workload) return [];
    const cpu = cpuPerMillion(run) + (withBehind ? behindCpuPerMillion(run) : 0);
    return result.runs
      .filter((other) => other.subject === peer && other.workload === inV1(workload) && other.round === run.round)
      .map((other) => cpuPerMillion(other) / cpu);
  });
  return ratios.length === 0 ? undefined : spreadOf(ratios);
}
