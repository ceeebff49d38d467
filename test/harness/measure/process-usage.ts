import { readdir, readFile, writeFile } from 'node:fs/promises';

import { delay } from '@tandem/testing';

import { summarize } from './statistics.ts';

/** The CPU time of all threads of a process, with a resolution of 10 ms. */
export interface CpuUsage {
  readonly userSeconds: number;
  readonly systemSeconds: number;
}

export const MIB = 1_048_576;

/** USER_HZ is 100 on every architecture that Node supports. */
const TICKS_PER_SECOND = 100;

export async function cpuOf(pid: number): Promise<CpuUsage> {
  return parseStat(await readFile(`/proc/${pid}/stat`, 'utf8'));
}

/** Returns the CPU seconds of each thread, by its id. */
export async function cpuOfThreads(pid: number): Promise<ReadonlyMap<string, number>> {
  const entryOf = async (id: string): Promise<readonly [string, number]> => {
    const nanoseconds = await readFile(`/proc/${pid}/task/${id}/schedstat`, 'utf8').catch(() => '0');
    return [id, Number.parseInt(nanoseconds) / 1e9];
  };
  return new Map(await Promise.all((await readdir(`/proc/${pid}/task`)).map(entryOf)));
}

/** Parses `/proc/<pid>/stat`, in which the process name may contain spaces and parentheses. */
export function parseStat(line: string): CpuUsage {
  const fields = line.slice(line.lastIndexOf(')') + 2).split(' ');
  // These are fields 14 and 15 of proc(5). The array starts at field 3.
  return { userSeconds: ticks(fields[11]), systemSeconds: ticks(fields[12]) };
}

function ticks(field: string | undefined): number {
  return Number(field) / TICKS_PER_SECOND;
}

export function cpuBetween(before: CpuUsage, after: CpuUsage): CpuUsage {
  return {
    userSeconds: after.userSeconds - before.userSeconds,
    systemSeconds: after.systemSeconds - before.systemSeconds,
  };
}

export function cpuSeconds(usage: CpuUsage): number {
  return usage.userSeconds + usage.systemSeconds;
}

export async function resetPeakMemory(pid: number): Promise<void> {
  await writeFile(`/proc/${pid}/clear_refs`, '5');
}

/** Returns the peak resident memory in bytes. */
export async function peakMemoryOf(pid: number): Promise<number> {
  return parsePeak(await readFile(`/proc/${pid}/status`, 'utf8'));
}

export function parsePeak(status: string): number {
  return Number(/^VmHWM:\s+(\d+) kB$/m.exec(status)?.[1]) * 1024;
}

/** Returns the resident memory in bytes, excluding mapped files. */
export async function anonymousMemoryOf(pid: number): Promise<number> {
  const status = await readFile(`/proc/${pid}/status`, 'utf8');
  return Number(/^RssAnon:\s+(\d+) kB$/m.exec(status)?.[1]) * 1024;
}

/** Reads a process's anonymous memory in bytes at an interval until end() is called. */
export function watchMemory(pid: number, intervalMs = 1000): { end(): Promise<readonly number[]> } {
  const over = new AbortController();
  const watching = (async (): Promise<readonly number[]> => {
    const seen = [];
    while (!over.signal.aborted) {
      seen.push(await anonymousMemoryOf(pid));
      await delay(intervalMs);
    }
    return seen;
  })();
  // A failure is reported by end(), so that it does not hide the reason why the process exited.
  watching.catch(() => undefined);
  return {
    end: () => {
      over.abort();
      return watching;
    },
  };
}

/** Returns the median of each fifth of the values. Throws a RangeError for fewer than five. */
export function fifthsOf(values: readonly number[]): readonly number[] {
  const border = (fifth: number): number => Math.round((values.length * fifth) / 5);
  return [0, 1, 2, 3, 4].map((fifth) => summarize(values.slice(border(fifth), border(fifth + 1))).median);
}
