import { cpus, release, totalmem } from 'node:os';
import { AVAILABLE_CORES, canPin } from './pin.ts';

export interface Environment {
  /** ISO 8601. */
  readonly measuredAt: string;
  readonly cpuModel: string;
  readonly cores: number;
  readonly memoryBytes: number;
  readonly kernel: string;
  readonly node: string;
  /** Whether measured programs were pinned to one core and their load to another. */
  readonly pinned: boolean;
}

export async function describeEnvironment(): Promise<Environment> {
  return {
    measuredAt: new Date().toISOString(),
    cpuModel: cpus()[0]?.model.trim() ?? 'unknown',
    cores: AVAILABLE_CORES,
    memoryBytes: totalmem(),
    kernel: `${process.platform} ${release()}`,
    node: process.versions.node,
    pinned: await canPin(),
  };
}
