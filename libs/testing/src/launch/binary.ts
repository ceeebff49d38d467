import { constants, existsSync } from 'node:fs';
import { access, rm, stat, writeFile } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';

import { withFileLock } from './file-lock.ts';
import { buildWithGo, type GoBuild } from './go-build.ts';
import { runToEnd } from './process.ts';
import type { Requirement } from './requirement.ts';

export interface Program {
  readonly binary: string;
  /** The Debian package that has it. */
  readonly debianPackage?: string;
  /** The conda-forge package that has it, if Debian has none. Installing it needs `micromamba`. */
  readonly condaPackage?: string;
  /** How to build it, if no package has it. That needs `go`. */
  readonly goBuild?: GoBuild;
  /** Use the Debian package even if `TANDEM_PEERS` has another version. */
  readonly packaged?: boolean;
}

const SYSTEM_FOLDERS = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin', '/sbin', '/bin'];

/** What the tests install or build stays here for later runs. */
export const TOOLS_CACHE = join(homedir(), '.cache', 'tandem-tools');

/** Looks for a program in `TANDEM_PEERS`, unless `packaged` is set, and then in `PATH`. */
export async function findBinary(binary: string, packaged = false): Promise<string | undefined> {
  const { TANDEM_PEERS: peers = '', PATH: path = '' } = process.env;
  const folders = [packaged ? '' : peers, ...path.split(delimiter), ...SYSTEM_FOLDERS].filter(
    (folder) => folder !== '',
  );
  for (const folder of folders) {
    const candidate = join(folder, binary);
    try {
      await access(candidate, constants.X_OK);
      return candidate;
    } catch {
      // Try the next folder.
    }
  }
  return undefined;
}

/**
 * Finds a program, and installs or builds it if necessary.
 *
 * @throws {Error} if it is missing and cannot be installed
 */
export async function acquireBinary(wanted: Program): Promise<string> {
  const { binary, debianPackage, condaPackage, goBuild, packaged } = wanted;
  const found = await findBinary(binary, packaged);
  if (found !== undefined) return found;
  if (condaPackage !== undefined) return installFromCondaForge(condaPackage, binary);
  if (goBuild !== undefined) return buildWithGo(binary, goBuild, { go: await findBinary('go'), cache: TOOLS_CACHE });
  if (debianPackage === undefined) throw new Error(`no "${binary}" in TANDEM_PEERS or PATH, and no package has it`);
  await installPackage(debianPackage);
  const installed = await findBinary(binary, packaged);
  if (installed === undefined) throw new Error(`package ${debianPackage} has no "${binary}"`);
  return installed;
}

/** Makes a requirement of a program: `requires(program({ binary: 'kcat', debianPackage: 'kcat' }))`. */
export function program(wanted: Program): Requirement {
  return { name: wanted.binary, acquire: () => acquireBinary(wanted) };
}

const LOCK = join(tmpdir(), 'tandem-install.lock');
const UPDATED = join(tmpdir(), 'tandem-apt-updated');
const UPDATE_AGE_MS = 24 * 3600 * 1000;
const TIMEOUT_MS = 10 * 60 * 1000;
/** Debian asks this file whether a package may start its service; 101 is "no". */
const POLICY = '/usr/sbin/policy-rc.d';

const installing = new Map<string, Promise<void>>();

/**
 * Installs a Debian package without starting its services. A lock lets one process install at a time.
 *
 * @throws {Error} if this is not root on Debian, or apt fails
 */
export function installPackage(name: string): Promise<void> {
  let install = installing.get(name);
  if (install === undefined) {
    install = installLocked(name);
    installing.set(name, install);
  }
  return install;
}

async function installLocked(name: string): Promise<void> {
  if (process.getuid?.() !== 0) throw new Error(`package ${name} is not installed, and only root can install it`);
  if (!existsSync('/usr/bin/apt-get')) throw new Error(`package ${name} is not installed, and there is no apt-get`);
  await withFileLock(LOCK, TIMEOUT_MS, async () => {
    if (await isInstalled(name)) return;
    if (!(await updatedLately())) {
      await aptGet('update');
      await writeFile(UPDATED, '');
    }
    await withoutServices(() => aptGet('install', '-y', '--no-install-recommends', name));
  });
}

async function isInstalled(name: string): Promise<boolean> {
  const { output } = await runToEnd({ name: 'dpkg', command: 'dpkg-query', args: ['-W', '-f=${Status}', name] });
  return output.includes('install ok installed');
}

async function updatedLately(): Promise<boolean> {
  const { mtimeMs } = await stat(UPDATED).catch(() => ({ mtimeMs: 0 }));
  return Date.now() - mtimeMs < UPDATE_AGE_MS;
}

async function aptGet(...args: readonly string[]): Promise<void> {
  process.stderr.write(`tests: apt-get ${args.join(' ')}\n`);
  const { exit, output } = await runToEnd({
    name: 'apt-get',
    command: 'apt-get',
    args: ['-q', '-o', 'DPkg::Lock::Timeout=300', ...args],
    env: { DEBIAN_FRONTEND: 'noninteractive' },
    timeoutMs: TIMEOUT_MS,
  });
  if (exit.code === 0) return;
  const tail = output.trimEnd().split('\n').slice(-5).join('\n');
  throw new Error(`apt-get ${args.join(' ')} ended with ${String(exit.code ?? exit.signal)}: ${tail}`);
}

async function withoutServices(body: () => Promise<void>): Promise<void> {
  const own = !existsSync(POLICY);
  if (own) await writeFile(POLICY, '#!/bin/sh\nexit 101\n', { mode: 0o755 });
  try {
    await body();
  } finally {
    if (own) await rm(POLICY, { force: true });
  }
}

/** Installs a package into an environment of its own in the user's cache, and returns the path of its program. */
async function installFromCondaForge(spec: string, binary: string): Promise<string> {
  const prefix = join(TOOLS_CACHE, spec.replaceAll(/[^\w.-]/g, '-'));
  const path = join(prefix, 'bin', binary);
  const complete = join(prefix, 'complete');
  if (existsSync(complete)) return path;
  const micromamba = await findBinary('micromamba');
  if (micromamba === undefined) throw new Error(`no "${binary}" in PATH, and no micromamba to install ${spec}`);
  await withFileLock(LOCK, TIMEOUT_MS, async () => {
    if (existsSync(complete)) return;
    await rm(prefix, { recursive: true, force: true });
    const args = ['create', '--yes', '--quiet', '--prefix', prefix, '--channel', 'conda-forge', spec];
    process.stderr.write(`tests: micromamba ${args.join(' ')}\n`);
    const { exit, output } = await runToEnd({ name: 'micromamba', command: micromamba, args, timeoutMs: TIMEOUT_MS });
    if (exit.code !== 0) throw new Error(`cannot install ${spec}: ${output.trimEnd().slice(-500)}`);
    await writeFile(complete, '');
  });
  return path;
}
