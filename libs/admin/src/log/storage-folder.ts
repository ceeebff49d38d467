// Earlier releases and Alertmanager listen on all interfaces by default, so whoever has used their folder may have
// senders on other machines. A file in `storage.path` tells the folders apart that began with loopback as the default.
// It lies beside the log, so that a start can be refused before it converts or changes anything.
import { existsSync, lstatSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export const LOOPBACK_MARK = 'loopback-by-default';

/** Says that the operator has begun on Kafka without the embedded log in this folder. */
export const LEFT_BEHIND_MARK = 'left-behind';

/** The log with the leases, and the leases of earlier releases. */
export const LOG_FOLDERS = ['log', 'leases'] as const;

/** The alerts service keeps its copies there, in folders that are named `instance@cluster`. */
export const COPIES_FOLDER = 'alerts';

/** Alertmanager writes these files. The alerts service puts links to its copies in their place. */
export const SNAPSHOT_FILES = ['silences', 'nflog'] as const;

/** Whether a service or an Alertmanager has stored anything in a folder. One that cannot be read counts as unused. */
export function hasData(folder: string): boolean {
  const hasLog = LOG_FOLDERS.some((name) => entriesOf(join(folder, name)).length > 0);
  return hasLog || hasCopies(folder) || hasAlertmanagerFiles(folder);
}

/** With `storage.path: .`, a folder of that name may as well hold the operator's rules. */
export function hasCopies(folder: string): boolean {
  return entriesOf(join(folder, COPIES_FOLDER)).some((name) => name.includes('@'));
}

export function hasAlertmanagerFiles(folder: string): boolean {
  return SNAPSHOT_FILES.some((name) => entriesOf(folder).includes(name) && isPlainFile(join(folder, name)));
}

/** Whether an earlier release or an Alertmanager has used a folder. */
export function isInherited(folder: string): boolean {
  // Another service may be starting on a new folder. It writes the mark before the data, so the data is asked for first.
  return hasData(folder) && (!existsSync(join(folder, LOOPBACK_MARK)) || hasAlertmanagerFiles(folder));
}

/** Marks a folder that has no data yet, and creates it if necessary. It never throws. */
export function markIfNew(folder: string): void {
  if (!hasData(folder)) leaveMark(folder, LOOPBACK_MARK);
}

/** Gives the folder that is about to get a copy of a log the origin of that log. */
export function copyOrigin(from: string, to: string): void {
  if (isInherited(from)) removeMark(to, LOOPBACK_MARK);
  else leaveMark(to, LOOPBACK_MARK);
}

export function leaveMark(folder: string, name: string): void {
  try {
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, name), '', { flag: 'wx', flush: true });
  } catch {
    // The mark exists, or the folder cannot be written. Whoever needs to store data there reports that.
  }
}

export function removeMark(folder: string, name: string): void {
  try {
    rmSync(join(folder, name), { force: true });
  } catch {
    // The folder cannot be written. Whoever needs to store data there reports that.
  }
}

/** Returns the names in a folder, and none if it cannot be read. */
export function entriesOf(folder: string): readonly string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}

function isPlainFile(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false })?.isFile() === true;
}
