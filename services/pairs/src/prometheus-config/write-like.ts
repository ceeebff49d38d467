// The generated files have the passwords of the base file. They are meant for the same Prometheus user, so they get its
// owner and its permissions, and nobody can read them who cannot read that file.
import {
  chmodSync,
  chownSync,
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, resolve, sep } from 'node:path';

const OWNER_ONLY = 0o600;
const READ = { group: 0o040, others: 0o004 };
const ENTER = { group: 0o010, others: 0o001 };

interface Readers {
  readonly uid: number;
  readonly gid: number;
  readonly hasGroup: boolean;
  readonly hasOthers: boolean;
}

/** Writes texts, by file name, into a folder that it creates if necessary. No file is more open than `base`. */
export function writeLike(base: string, folder: string, texts: ReadonlyMap<string, string>): void {
  const created = missingFolders(resolve(folder));
  mkdirSync(folder, { recursive: true });
  const readers = readersOf(base, realpathSync(folder));
  for (const path of created) openTo(readers, path, { isFolder: true });
  for (const [name, text] of texts) {
    // A file that is there already may be open to more users, or even be held open by one.
    const unfinished = join(folder, `.${name}.${process.pid}`);
    const descriptor = openSync(unfinished, 'wx', OWNER_ONLY);
    try {
      writeFileSync(descriptor, text);
      openTo(readers, unfinished, { isFolder: false });
      renameSync(unfinished, join(folder, name));
    } finally {
      closeSync(descriptor);
      rmSync(unfinished, { force: true });
    }
  }
}

function missingFolders(folder: string): readonly string[] {
  return existsSync(folder) ? [] : [folder, ...missingFolders(dirname(folder))];
}

/** A file is also kept private by a closed folder above it. One that is above `output` too protects both. */
function readersOf(base: string, output: string): Readers {
  const stats = statSync(base);
  const { uid, gid, mode } = stats;
  if (!stats.isFile()) return { uid, gid, hasGroup: false, hasOthers: false };
  let hasGroup = (mode & READ.group) !== 0;
  let hasOthers = (mode & READ.others) !== 0;
  for (let folder = dirname(realpathSync(base)); !contains(folder, output); folder = dirname(folder)) {
    const above = statSync(folder);
    const admitsOthers = (above.mode & ENTER.others) !== 0;
    hasOthers &&= admitsOthers;
    hasGroup &&= admitsOthers || (above.gid === gid && (above.mode & ENTER.group) !== 0);
  }
  return { uid, gid, hasGroup, hasOthers };
}

function contains(folder: string, path: string): boolean {
  return folder === dirname(folder) || `${path}${sep}`.startsWith(`${folder}${sep}`);
}

function openTo(readers: Readers, path: string, { isFolder }: { readonly isFolder: boolean }): void {
  // Only root can give a file away, and only a member can give it to a group.
  const isInGroup = tryChown(path, readers.uid, readers.gid) || tryChown(path, -1, readers.gid);
  const hasGroup = readers.hasGroup && (isInGroup || readers.hasOthers);
  const readable = 0o400 | (hasGroup ? READ.group : 0) | (readers.hasOthers ? READ.others : 0);
  // Whoever may read a folder may also enter it.
  chmodSync(path, OWNER_ONLY | readable | (isFolder ? readable >> 2 : 0));
}

function tryChown(path: string, uid: number, gid: number): boolean {
  try {
    chownSync(path, uid, gid);
    return true;
  } catch {
    return false;
  }
}
