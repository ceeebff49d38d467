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

/** The native transaction API of `lmdb`, which its type declarations omit. */
interface NativeLmdb {
  readonly nativeAddon: { readonly Txn: new (environment: unknown, flags: number) => { abort(): void } };
}

const READ_ONLY = 0x20000;

/**
 * LMDB identifies readers by process id and locks that id on the first read. If a process in another container holds
 * the lock, `lmdb` blocks for ten seconds and then fails without giving the cause. This takes the lock up front.
 *
 * @param lmdb the module, which this package does not depend on
 * @param root a newly opened database, which is closed if the id is taken
 * @throws {Error} with the reason and the remedy
 */
export function lockProcessId(lmdb: object, root: { close(): Promise<void> }): void {
  try {
    new (lmdb as NativeLmdb).nativeAddon.Txn(Reflect.get(root, 'env'), READ_ONLY).abort();
  } catch (cause) {
    void root.close();
    if (!String(cause).includes('temporarily unavailable')) throw cause;
    throw new Error(
      `a process in another container uses the directory with the same process id (${process.pid}). Stop it, give each ` +
        'its own storage.path, or share one PID namespace (shareProcessNamespace in Kubernetes, --pid in Docker)',
      { cause },
    );
  }
}
