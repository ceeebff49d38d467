import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { type Requirement, ROOT, withFileLock, withExtraCertificates } from '@tandem/testing';

/** The commit that today's build must stay compatible with. */
export const OLD_COMMIT = '3a42f4e';

const CACHE = join(homedir(), '.cache', 'tandem-tools');
export const OLD_ROOT = join(CACHE, `tandem-${OLD_COMMIT}`);
export const OLD_TANDEM = join(OLD_ROOT, 'services/tandem/bin/tandem.js');

/** Builds the old commit from git history, with its own lock file and compiler, and caches the result. */
export const oldBuild: Requirement = {
  name: 'old-build',
  acquire: async () => {
    await mkdir(CACHE, { recursive: true });
    await withFileLock(`${OLD_ROOT}.lock`, 900_000, build);
  },
};

async function build(): Promise<void> {
  const complete = join(OLD_ROOT, 'complete');
  if (existsSync(complete)) return;
  await rm(OLD_ROOT, { recursive: true, force: true });
  await mkdir(OLD_ROOT);
  const run = (command: string, ...args: string[]): Promise<unknown> =>
    promisify(execFile)(command, args, { cwd: OLD_ROOT, env: { ...process.env, ...withExtraCertificates() } });
  await run('git', '-C', ROOT, 'archive', `--output=${OLD_ROOT}/source.tar`, OLD_COMMIT).catch((cause: unknown) => {
    throw new Error(`cannot read commit ${OLD_COMMIT}: run "git fetch --unshallow" if the clone is shallow`, { cause });
  });
  await run('tar', '-xf', 'source.tar');
  await run('npm', 'ci', '--include=dev', '--ignore-scripts', '--no-audit', '--prefer-offline');
  await run('node_modules/.bin/tsc', '--build', 'services/tandem/tsconfig.lib.json');
  await writeFile(complete, '');
}
