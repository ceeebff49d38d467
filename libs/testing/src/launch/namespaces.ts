import { readlinkSync } from 'node:fs';

import { acquireBinary } from './binary.ts';
import { runToEnd } from './process.ts';
import type { Requirement } from './requirement.ts';

const PROGRAMS = [
  { binary: 'ip', debianPackage: 'iproute2' },
  { binary: 'iptables-restore', debianPackage: 'iptables' },
  { binary: 'mkfs.ext4', debianPackage: 'e2fsprogs' },
];

/** `/run` is empty and the command's own, so mount points in it leave nothing behind. */
const SET_UP = `
export PATH="$PATH:/usr/sbin:/sbin" TANDEM_NAMESPACES="$(readlink /proc/self/ns/net) $(readlink /proc/self/ns/mnt)"
ip link set lo up
mount -t tmpfs tmpfs /run
exec "$@"`;

/**
 * Wraps a command so that it has a network with only a loopback, and mounts of its own. The kernel removes both, with
 * their firewall rules and loop devices, when the last process in them ends.
 */
export function inOwnNamespaces(command: readonly string[]): [program: string, ...args: string[]] {
  return ['unshare', '--net', '--mount', '--propagation=private', 'sh', '-ec', SET_UP, 'sh', ...command];
}

/** {@link inOwnNamespaces} works on this machine. */
export const newNamespaces: Requirement = {
  name: 'namespaces',
  acquire: async () => {
    if (process.getuid?.() !== 0) throw new Error('cannot make network and mount namespaces: that needs root on Linux');
    for (const program of PROGRAMS) await acquireBinary(program);
    const [command, ...args] = inOwnNamespaces(['true']);
    const { exit, output } = await runToEnd({ name: 'unshare', command, args });
    if (exit.code !== 0) throw new Error(`cannot make network and mount namespaces: ${output.trim()}`);
  },
};

/** This process runs in {@link inOwnNamespaces}. */
export const ownNamespaces: Requirement = {
  name: 'namespaces',
  acquire: async () => {
    if (!hasOwnNamespaces()) await newNamespaces.acquire();
    expectOwnNamespaces();
  },
};

/** Call this before you change a firewall or a mount. @throws {Error} if that would change the machine's */
export function expectOwnNamespaces(): void {
  if (!hasOwnNamespaces()) throw new Error('run this file with "npm test", which gives it namespaces of its own');
}

function hasOwnNamespaces(): boolean {
  const made = process.env['TANDEM_NAMESPACES'];
  return made !== undefined && made === `${readlinkSync('/proc/self/ns/net')} ${readlinkSync('/proc/self/ns/mnt')}`;
}
