import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { acquireBinary, installPackage } from '../launch/binary.ts';
import { runToEnd } from '../launch/process.ts';
import type { Command } from '../runner/command.ts';

const PACKAGES = ['podman', 'runc', 'netavark', 'aardvark-dns', 'iptables', 'iproute2'];
const TIMEOUT_MS = 30 * 60_000;

/** Podman keeps its state in these folders. Each set of namespaces has empty ones of its own. */
const STATE = '/run/containers /run/libpod /run/netns /run/runc /var/lib/containers';

/** The shell stays as process 1, to collect orphans. When it ends, the kernel ends every other process. */
const INIT = `for folder in ${STATE}; do mkdir -p $folder; mount -t tmpfs tmpfs $folder; done; "$@"; exit`;

/** @throws {Error} if this is not root on Debian */
export async function installPodman(): Promise<void> {
  if (process.getuid?.() !== 0) throw new Error('cannot run Podman in namespaces of its own: it needs root');
  for (const name of PACKAGES) await installPackage(name);
  await acquireBinary({ binary: 'debootstrap', debianPackage: 'debootstrap' });
}

/** Wraps a command so that none of its processes and mounts outlives it. */
export function isolated(command: Command, network: 'host' | 'own'): Command {
  const namespaces = ['--mount', '--pid', '--mount-proc', '--kill-child', ...(network === 'own' ? ['--net'] : [])];
  return ['unshare', ...namespaces, 'sh', '-ec', INIT, 'init', ...command];
}

/** Runs a command and returns its output. @throws {Error} with the end of that output, if it fails */
export async function mustRun(
  [command, ...args]: Command,
  options: { readonly name: string; readonly cwd?: string; readonly env?: NodeJS.ProcessEnv },
): Promise<string> {
  const { exit, output } = await runToEnd({ command, args, timeoutMs: TIMEOUT_MS, ...options });
  if (exit.code !== 0) throw new Error(`cannot ${options.name}:\n${output.slice(-4000)}`);
  return output;
}

/** Podman with its images, containers and networks in one folder. It touches nothing of another Podman or Docker. */
export class Podman {
  readonly store: string;
  /** The variables that lead `podman` to this folder. */
  readonly env: NodeJS.ProcessEnv;

  private constructor(folder: string) {
    this.store = join(folder, 'store');
    this.env = {
      CONTAINERS_CONF: join(folder, 'containers.conf'),
      CONTAINERS_STORAGE_CONF: join(folder, 'storage.conf'),
      CONTAINER_HOST: undefined,
      DISABLE_HC_SYSTEMD: 'true',
    };
  }

  /** @param readable another Podman, whose images this one can use but not change */
  static async in(folder: string, readable?: Podman): Promise<Podman> {
    const podman = new Podman(folder);
    await mkdir(folder, { recursive: true });
    await writeFile(join(folder, 'containers.conf'), containersConf(folder));
    await writeFile(join(folder, 'storage.conf'), storageConf(podman.store, readable?.store));
    return podman;
  }

  /** Runs `podman` on the host's network. @param what completes "cannot …" */
  run(what: string, ...args: readonly string[]): Promise<string> {
    return mustRun(isolated(['podman', ...args], 'host'), { name: what, env: this.env });
  }

  /** Only Docker's image format has a health check. */
  async build(image: string, ...args: readonly string[]): Promise<void> {
    const flags = ['--format=docker', '--pull=never', '--network=host', '--layers=false', `--tag=${image}`];
    await this.run(`build ${image}`, 'build', ...flags, ...args);
  }
}

/** crun refuses a kernel with both versions of cgroups, and Podman's default limits can be above the machine's. */
function containersConf(folder: string): string {
  return `[containers]
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
pids_limit = 0
log_driver = "k8s-file"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
lock_type = "file"
[network]
network_backend = "netavark"
network_config_dir = ${JSON.stringify(join(folder, 'networks'))}
`;
}

function storageConf(store: string, readable: string | undefined): string {
  return `[storage]
driver = "overlay"
runroot = "/run/containers/storage"
graphroot = ${JSON.stringify(store)}
[storage.options]
additionalimagestores = ${JSON.stringify(readable === undefined ? [] : [readable])}
`;
}
