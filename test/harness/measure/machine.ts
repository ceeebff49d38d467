import { availableParallelism, totalmem } from 'node:os';

import { describeMachine, findBinary, type Machine, runToEnd } from '@tandem/testing';

export interface Environment extends Machine {
  /** ISO 8601. */
  readonly measuredAt: string;
  readonly memoryBytes: number;
  /** Whether measured programs were pinned to one core and their load to another. */
  readonly pinned: boolean;
}

export async function describeEnvironment(): Promise<Environment> {
  return {
    measuredAt: new Date().toISOString(),
    ...describeMachine(),
    cores: AVAILABLE_CORES,
    memoryBytes: totalmem(),
    pinned: await canPin(),
  };
}

/** Measured programs run on the server core. Load generators and sinks run on the load core. */
export const CORES = { server: 0, load: 1 } as const;

type Core = keyof typeof CORES;

export interface Command {
  readonly command: string;
  readonly args: readonly string[];
}

/** This is read at startup, because a pinned process sees only one core. */
export const AVAILABLE_CORES = availableParallelism();

async function canPin(): Promise<boolean> {
  return AVAILABLE_CORES >= 2 && (await findBinary('taskset')) !== undefined;
}

/** Wraps a command so that it runs on one core, if possible. The process id is still the program's. */
export async function pinned(core: Core, { command, args }: Command): Promise<Command> {
  if (!(await canPin())) return { command, args };
  return { command: 'taskset', args: ['-c', String(CORES[core]), command, ...args] };
}

/** Moves all threads of a running process to one core, if possible. */
export async function pin(core: Core | number, pid: number): Promise<void> {
  if (!(await canPin())) return;
  const number = typeof core === 'number' ? core : CORES[core];
  const args = ['-a', '-p', '-c', String(number), String(pid)];
  const { exit, output } = await runToEnd({ name: 'taskset', command: 'taskset', args, timeoutMs: 10_000 });
  if (exit.code !== 0) throw new Error(`cannot pin process ${pid}: ${output.trim()}`);
}
