import { readFile, writeFile } from 'node:fs/promises';

/** The CPU time of all threads of a process, with a resolution of 10 ms. */
export interface CpuUsage {
  readonly userSeconds: number;
  readonly systemSeconds: number;
}

/** USER_HZ is 100 on every architecture that Node supports. */
const TICKS_PER_SECOND = 100;

export async function cpuOf(pid: number): Promise<CpuUsage> {
  return parseStat(await readFile(`/proc/${pid}/stat`, 'utf8'));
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
