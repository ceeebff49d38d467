import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { ROOT } from '@tandem/testing';

interface LockedPackage {
  readonly integrity?: string;
  /** For a link, the folder of the workspace. */
  readonly resolved?: string;
  readonly link?: boolean;
  readonly dev?: boolean;
  readonly optional?: boolean;
}

function packagesIn(lockFile: string): Readonly<Record<string, LockedPackage>> {
  return (JSON.parse(readFileSync(lockFile, 'utf8')) as { packages: Record<string, LockedPackage> }).packages;
}

function identityOf(locked: LockedPackage | undefined): string | undefined {
  return locked?.link === true ? locked.resolved : locked?.integrity;
}

/**
 * Returns the folders of this checkout that hold exactly the libraries of an old one's lock file, with the links to the
 * workspaces. Returns `undefined` if any library has changed since.
 */
export function installedLibraries(oldRoot: string): readonly string[] | undefined {
  const locked = packagesIn(join(ROOT, 'package-lock.json'));
  const installedFile = join(ROOT, 'node_modules/.package-lock.json');
  const installed = existsSync(installedFile) ? packagesIn(installedFile) : {};
  const folders: string[] = [];
  for (const [path, old] of Object.entries(packagesIn(join(oldRoot, 'package-lock.json')))) {
    if (!path.includes('node_modules/') || old.dev === true) continue;
    // npm leaves out the native code for other platforms.
    const own = installed[path] ?? (old.optional === true ? locked[path] : undefined);
    if (own === undefined || identityOf(own) !== identityOf(old)) return undefined;
    const isNested = path.indexOf('node_modules/') < path.lastIndexOf('node_modules/');
    // A lock file may still list the libraries of a workspace that is gone.
    if (!isNested && existsSync(join(ROOT, path))) folders.push(path);
  }
  return folders;
}
