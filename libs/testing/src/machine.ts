import { availableParallelism, cpus, release } from 'node:os';

export interface Machine {
  readonly cpuModel: string;
  readonly cores: number;
  readonly kernel: string;
  readonly node: string;
}

export function describeMachine(): Machine {
  return {
    cpuModel: cpus()[0]?.model.trim() ?? 'unknown',
    cores: availableParallelism(),
    kernel: `${process.platform} ${release()}`,
    node: process.versions.node,
  };
}

export function machineText({ cpuModel, cores, kernel, node }: Machine): string {
  return `${cores} cores of ${cpuModel}, ${kernel}, Node ${node}`;
}
