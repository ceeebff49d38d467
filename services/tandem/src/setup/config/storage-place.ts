import { realpathSync, statSync } from 'node:fs';
import { dirname, isAbsolute, join, resolve } from 'node:path';

import { hasData, isInherited } from '@tandem/admin/log/storage-folder';
import type { ConfigProblem } from '@tandem/runtime/config';

/**
 * Lets a relative `storage.path` follow its file, like other paths. So does the default, because the same file must not
 * begin a new log when it is started from another folder. The result is relative to the working directory.
 *
 * @param file the configuration file, unless there is none, or a flag or variable has set the path
 */
export function storagePlace(path: string, file: string | undefined): string {
  return file === undefined || isAbsolute(path) || isStream(file) ? path : join(dirname(file), path);
}

/** A configuration such as `/dev/stdin` or that of `<(…)` has no folder. */
function isStream(file: string): boolean {
  try {
    return /^\/(?:dev\/(?:stdin$|fd\/)|proc\/)/u.test(file) || !statSync(file).isFile();
  } catch {
    return false;
  }
}

/**
 * Refuses to leave data behind that lies where the path leads from the working directory, as it did in earlier
 * releases. If both places have data, that of an earlier release may still be the one that is meant.
 */
export function leftBehindProblems(written: string, place: string): readonly ConfigProblem[] {
  if (resolve(written) === resolve(place) || !hasData(written)) return [];
  if (hasData(place) && (!isInherited(written) || realpathSync(written) === realpathSync(place))) return [];
  const lineFor = (path: string): string => `"storage: { path: '${resolve(path).replaceAll("'", "''")}' }"`;
  const message =
    `it is relative to the configuration file, so the data in "${resolve(written)}" would be left behind. ` +
    `To go on with that data, write ${lineFor(written)}. To leave it, write ${lineFor(place)}`;
  return [{ where: 'storage.path', message }];
}
