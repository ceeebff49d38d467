import { mkdirSync, mkdtempSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { NO_LOGGER } from '@tandem/runtime/telemetry';

import { LogError } from '../../log-error.ts';
import { listSegments } from '../files/folder.ts';
import { expectKnownFormat, expectNoOldLog, FINISHED, formatIn, isFull, needsConversion } from './convert.ts';
import { copyLog, DATA_FILE } from './copy.ts';
import { FORMAT } from './signpost.ts';
import { filesIn, isInUse } from './turnstile.ts';

/** A folder outside the log's own, in this version's format. */
export interface TemporaryCopy {
  readonly path: string;
  remove(): void;
}

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/**
 * Lets a reader see a folder as its conversion would leave it, and changes nothing in that folder.
 *
 * @returns `undefined` if the folder can be read as it is
 * @throws {LogError} `unavailable` while another process writes the old format, `full` if there is no room for the copy
 */
export async function temporaryCopyOf(path: string): Promise<TemporaryCopy | undefined> {
  if (!needsConversion(path)) return undefined;
  expectKnownFormat(path);
  const isOld = formatIn(path) < FORMAT;
  if (isOld && listSegments(path).length > 0) {
    expectNoOldLog(path);
    return undefined;
  }
  const copy = temporaryFolder();
  try {
    if (isOld) await copyOld(path, copy.path);
    else linkFinished(path, copy.path);
    return copy;
  } catch (error) {
    copy.remove();
    if (!isFull(error)) throw error;
    const problem = `it has an older format, and "${tmpdir()}" has no room for a copy; set TMPDIR to a larger volume`;
    throw new LogError('full', `cannot read the log in "${path}": ${problem}`);
  }
}

/** A reader cannot keep writers out without leaving a mark, so it checks that there were none. */
async function copyOld(path: string, to: string): Promise<void> {
  const data = join(path, DATA_FILE);
  const { mtimeMs } = statSync(data);
  if (!isInUse(path)) {
    await copyLog({ path, to, damagedFile: data, logger: NO_LOGGER, needs: undefined });
    if (statSync(data).mtimeMs === mtimeMs) return;
  }
  throw new LogError(
    'unavailable',
    `cannot read the log in "${path}": an older version of Tandem is using it, or a service is converting it. ` +
      'Use the command of the version that runs',
  );
}

/** A conversion that was killed after its commit has moved only some of its files into place. */
function linkFinished(path: string, to: string): void {
  mkdirSync(to);
  const files = [path, join(path, FINISHED)].flatMap((from) => filesIn(from).map((name) => [name, from] as const));
  for (const [name, from] of new Map(files)) symlinkSync(join(from, name), join(to, name));
}

/** The copy can be large, so it also goes when the process is interrupted. */
function temporaryFolder(): TemporaryCopy {
  const folder = mkdtempSync(join(tmpdir(), 'tandem-log-'));
  const remove = (): void => {
    process.off('exit', remove);
    for (const signal of SIGNALS) process.off(signal, onSignal);
    rmSync(folder, { recursive: true, force: true });
  };
  const onSignal = (signal: NodeJS.Signals): void => {
    // A process with a handler of its own ends in order.
    if (process.listenerCount(signal) > 1) return;
    remove();
    process.kill(process.pid, signal);
  };
  process.on('exit', remove);
  for (const signal of SIGNALS) process.prependListener(signal, onSignal);
  return { path: join(folder, 'log'), remove };
}
