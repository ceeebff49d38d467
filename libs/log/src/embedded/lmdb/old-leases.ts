import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { LmdbFile } from './lmdb-file.ts';
import { isInUse } from './turnstile.ts';

/**
 * Hands the JSON of each lease in a folder of format 1 to `store`, and then removes the folder. The folder stays while
 * an old version uses it, which is possible beside Kafka, so `store` may be given the same leases again.
 *
 * @returns whether the file was damaged
 */
export async function importLmdbLeases(path: string, store: (leases: string[]) => Promise<void>): Promise<boolean> {
  const name = join(path, 'data.mdb');
  let file: LmdbFile;
  try {
    file = new LmdbFile(name);
  } catch (error) {
    if (existsSync(name)) throw error;
    return false;
  }
  try {
    // The rows of the other tables are shorter, or do not parse as a lease.
    const rows = file.rows({ name: 'leases', matches: ({ size }) => size > 64 });
    await store(Array.from(rows, ({ value }) => value.toString()));
  } finally {
    file.close();
  }
  if (!isInUse(path)) rmSync(path, { recursive: true, force: true });
  return file.damage !== undefined;
}
