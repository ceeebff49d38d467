// Jest loads every module anew for each test file, and V8 then optimises it anew. The files of a batch share both.
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';

import { reapDirectory, spareDirectory } from '../launch/reaper.ts';
import { ROOT } from './command.ts';
import { inLanes } from './lanes.ts';

/** Batches lie in a folder whose path begins with this, because Jest runs only files under its roots. */
export const BATCH_FOLDER = 'test/.batches-';

/** Larger batches would leave workers idle at the end. */
const MAX_FILES = 30;

export interface Batch {
  readonly name: string;
  readonly files: readonly string[];
}

/** Puts neighbouring files of a package into one batch, because they import the same modules. */
export function batchesOf(files: readonly string[]): Batch[] {
  return [...new Set(files.map(packageOf))].flatMap((name) => {
    const own = files.filter((file) => packageOf(file) === name);
    const count = Math.ceil(own.length / MAX_FILES);
    const startOf = (index: number): number => Math.round((index * own.length) / count);
    return Array.from({ length: count }, (_, index) => ({
      name: `${name}-${index + 1}`,
      files: own.slice(startOf(index), startOf(index + 1)),
    }));
  });
}

function packageOf(file: string): string {
  const [top = '', name = ''] = file.split('/');
  return top === 'libs' || top === 'services' ? `${top}-${name}` : top;
}

/** Runs test files, with temporary batch files in place of the unit files. */
export async function inBatches<T>(
  files: readonly string[],
  run: (files: readonly string[]) => Promise<T>,
): Promise<T> {
  const unit = inLanes(files, ['unit']);
  if (unit.length === 0) return run(files);
  const folder = await mkdtemp(join(ROOT, BATCH_FOLDER));
  // The reaper would split a path with spaces, and remove its parts.
  if (/^[\w./-]+$/u.test(folder)) reapDirectory(folder);
  try {
    const batches = await Promise.all(batchesOf(unit).map((batch) => writeBatch(batch, folder)));
    return await run([...batches, ...files.filter((file) => !unit.includes(file))]);
  } finally {
    await rm(folder, { recursive: true });
    spareDirectory(folder);
  }
}

async function writeBatch({ name, files }: Batch, folder: string): Promise<string> {
  const path = join(folder, `${name}.test.ts`);
  const lines = [
    "import { describeFiles } from '../../tools/test/describe-files.js';",
    `await describeFiles(${JSON.stringify(files)});`,
  ];
  await writeFile(path, lines.join('\n'));
  return relative(ROOT, path);
}
