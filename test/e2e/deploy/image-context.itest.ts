import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import { ROOT } from '@tandem/testing';

import { outputOf } from './output-of.ts';

test("every folder of the repository is either let into the image's build or named as left out", async () => {
  const rules = await readFile(join(ROOT, 'deploy/Dockerfile.dockerignore'), 'utf8');
  const named = new Set(rules.match(/(?<=^!?)[\w.-]+(?=\/[\w.-]+$|$)/gm));
  const folders = (await outputOf(['git', 'ls-tree', '-d', '--name-only', 'HEAD'], { cwd: ROOT })).trim().split('\n');
  expect(folders).toContain('services');
  expect(folders.filter((folder) => !named.has(folder))).toEqual([]);
});
