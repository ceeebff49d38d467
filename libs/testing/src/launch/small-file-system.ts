import { runToEnd } from './process.ts';
import type { Requirement } from './requirement.ts';
import { tempDir } from './temp-dir.ts';

const MOUNT = 'mount -t tmpfs -o size="$0" tmpfs "$1" && shift && exec "$@"';

/**
 * Returns a command prefix that mounts an empty file system of this size at `path`, for that process only. Other
 * processes reach it through {@link seenBy}.
 */
export function withSmallFileSystem(path: string, sizeBytes: number): readonly string[] {
  // An ordinary user may mount only inside a user namespace.
  const namespaces = process.getuid?.() === 0 ? ['--mount'] : ['--user', '--map-root-user', '--mount'];
  return ['unshare', ...namespaces, 'sh', '-c', MOUNT, String(sizeBytes), path];
}

/** Translates a path into the mount namespace of another process. */
export function seenBy(pid: number, path: string): string {
  return `/proc/${pid}/root${path}`;
}

/** {@link withSmallFileSystem} requires Linux and the right to mount. */
export const smallFileSystem: Requirement = {
  name: 'small-file-system',
  acquire: async () => {
    const folder = tempDir('small-file-system');
    const [command, ...args] = [...withSmallFileSystem(folder.path, 1_048_576), 'true'];
    const { exit, output } = await runToEnd({ name: 'mount', command, args });
    await folder.remove();
    if (exit.code !== 0) throw new Error(`cannot mount one: ${output.trim()}`);
  },
};
