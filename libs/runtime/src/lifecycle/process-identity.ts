import { readFileSync, readlinkSync } from 'node:fs';

/** Identifies a process uniquely, even across restarts, as far as the operating system allows. */
export interface ProcessIdentity {
  readonly pid: number;
  /** The boot id and PID namespace, or empty if unavailable. PIDs are only comparable within one scope. */
  readonly scope: string;
  /** The start time in clock ticks since boot, or empty if unknown. It guards against PID reuse. */
  readonly began: string;
}

export function thisProcess(): ProcessIdentity {
  return { pid: process.pid, scope: scope(), began: readStartTime(process.pid) ?? '' };
}

/** Whether a process is known to have exited. `false` means it is either running or not visible from here. */
export function hasEnded(other: ProcessIdentity): boolean {
  return isSameScope(other) && readStartTime(other.pid) !== other.began;
}

/** Whether {@link hasEnded} can see the process at all. */
export function isSameScope(other: ProcessIdentity): boolean {
  return other.scope !== '' && other.scope === scope();
}

let cachedScope: string | undefined;

function scope(): string {
  cachedScope ??= readScope();
  return cachedScope;
}

function readScope(): string {
  try {
    const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
    return `${boot} ${readlinkSync('/proc/self/ns/pid')}`;
  } catch {
    return '';
  }
}

/**
 * Reads field 22 of /proc/<pid>/stat (proc(5)), counting from after the command, which may contain spaces and
 * brackets.
 */
function readStartTime(pid: number): string | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19];
  } catch {
    return undefined;
  }
}
