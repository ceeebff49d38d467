import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { WALL_CLOCK } from '@tandem/runtime/time';
import { memoryDir, type TempDir } from '@tandem/testing';

import { claimFolder } from '../../src/import/folder-claim.ts';

let folder: TempDir;

beforeEach(() => void (folder = memoryDir('claim')));
afterEach(() => folder.remove());

const claim = (cluster = '', isClustered = false): ReturnType<typeof claimFolder> =>
  claimFolder({ directory: folder.path, cluster, isClustered, clock: WALL_CLOCK });

it('a folder is refused to a second instance of the same label until the first has stopped', async () => {
  const release = await claim();
  await expect(claim()).rejects.toMatchObject({ code: 'TANDEM_ALERTS_FOLDER_IN_USE' });
  const releaseOther = await claim('other');
  await Promise.all([release(), releaseOther()]);
  const releaseNext = await claim();
  await releaseNext();
});

it('the claim of a process that has died is taken over', async () => {
  writeFileSync(path.join(folder.path, 'unclustered@'), '');
  const release = await claim();
  await expect(claim()).rejects.toMatchObject({ code: 'TANDEM_ALERTS_FOLDER_IN_USE' });
  await release();
});

it.each([true, false])('an instance with clustering (%s) keeps one of the other kind out', async (isClustered) => {
  const release = await claim('', isClustered);
  await expect(claim('', !isClustered)).rejects.toMatchObject({ code: 'TANDEM_ALERTS_FOLDER_IN_USE' });
  await release();
  const releaseNext = await claim('', !isClustered);
  await releaseNext();
});

it('instances with clustering share a folder', async () => {
  const releases = [await claim('', true), await claim('', true)];
  await expect(claim()).rejects.toMatchObject({ code: 'TANDEM_ALERTS_FOLDER_IN_USE' });
  await Promise.all(releases.map((release) => release()));
});
