import os from 'node:os';

interface Machine {
  hostname(): string;
  userInfo(): { readonly username: string };
}

/** Returns `user@host` for the record of a command. */
export function operatorName(machine: Machine = os, uid = process.geteuid?.()): string {
  const host = machine.hostname();
  try {
    return `${machine.userInfo().username}@${host}`;
  } catch {
    // Containers often run under an id that has no passwd entry.
    return `${uid ?? 'unknown'}@${host}`;
  }
}
