import { lstat, mkdir, rm, utimes, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { TandemError } from '@tandem/runtime/errors';
import { type Clock, sleep } from '@tandem/runtime/time';

const RENEW_MS = 250;
/** A claim that is not renewed for this long is that of a process which has died. */
const LAPSE_MS = 2000;

type Kind = 'clustered' | 'unclustered';

interface FolderClaimOptions {
  /** `--storage.path` */
  readonly directory: string;
  readonly cluster: string;
  readonly isClustered: boolean;
  readonly clock: Clock;
}

/**
 * Keeps an instance without clustering alone in its folder, because it would share its alerts through the log there. A
 * claim is a file whose time is renewed: process IDs and sockets mean nothing to another container. The instances with
 * clustering renew one file together. A folder that cannot be written must not stop the pages.
 *
 * @returns a function that gives the folder up
 * @throws {TandemError} `TANDEM_ALERTS_FOLDER_IN_USE`
 */
export async function claimFolder(options: FolderClaimOptions): Promise<() => Promise<void>> {
  const { directory, cluster, isClustered, clock } = options;
  const fileOf = (kind: Kind): string => path.join(directory, `${kind}@${encodeURIComponent(cluster)}`);
  const own = fileOf(isClustered ? 'clustered' : 'unclustered');
  const other = isClustered ? 'unclustered' : 'clustered';
  await mkdir(directory, { recursive: true }).catch(() => undefined);
  if (isClustered) await create(own);
  while (!isClustered && !(await create(own))) {
    const state = await watch(own, clock);
    if (state === 'renewed') throw inUse(directory, 'unclustered');
    if (state === 'lapsed') break;
  }
  // Its own claim comes first, so that of two instances that start together at least one sees the other.
  const release = hold(own, clock);
  const state = await watch(fileOf(other), clock);
  if (state === 'renewed') {
    await release();
    throw inUse(directory, other);
  }
  if (state === 'lapsed') await remove(fileOf(other));
  return release;
}

function inUse(directory: string, kind: Kind): TandemError {
  const instance = `an instance ${kind === 'clustered' ? 'with' : 'without'} clustering`;
  const cause = `${instance} runs there: give each its own --storage.path`;
  return new TandemError('TANDEM_ALERTS_FOLDER_IN_USE', `cannot use the folder "${directory}": ${cause}`);
}

/** Renews a claim until the returned function is called. */
function hold(file: string, clock: Clock): () => Promise<void> {
  let renewing: Promise<unknown>;
  const renew = (): void => {
    const now = new Date(clock.now());
    // Another instance with clustering removes the file when it stops.
    renewing = utimes(file, now, now).catch(() => create(file));
  };
  renew();
  const timer = setInterval(renew, RENEW_MS).unref();
  return async () => {
    clearInterval(timer);
    await renewing;
    await remove(file);
  };
}

/** Returns false only if the file exists. */
function create(file: string): Promise<boolean> {
  return writeFile(file, '', { flag: 'wx' }).then(
    () => true,
    (error: unknown) => (error as NodeJS.ErrnoException).code !== 'EEXIST',
  );
}

function remove(file: string): Promise<void> {
  return rm(file, { force: true }).catch(() => undefined);
}

async function watch(file: string, clock: Clock): Promise<'absent' | 'renewed' | 'lapsed'> {
  const renewedAtMs = async (): Promise<number | undefined> => (await lstat(file).catch(() => undefined))?.mtimeMs;
  const firstMs = await renewedAtMs();
  if (firstMs === undefined) return 'absent';
  const { signal } = new AbortController();
  for (let waitedMs = 0; waitedMs < LAPSE_MS; waitedMs += RENEW_MS) {
    await sleep(RENEW_MS, signal, clock);
    const lastMs = await renewedAtMs();
    if (lastMs !== firstMs) return lastMs === undefined ? 'absent' : 'renewed';
  }
  return 'lapsed';
}
