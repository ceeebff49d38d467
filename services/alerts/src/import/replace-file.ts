import { open, rename, rm } from 'node:fs/promises';
import path from 'node:path';

/** Replaces a file so that a crash or a full disk leaves either the old or the new contents. */
export async function replaceFile(file: string, contents: Uint8Array | string): Promise<void> {
  const unfinished = `${file}.new`;
  const written = await open(unfinished, 'w');
  try {
    await written.writeFile(contents);
    await written.sync();
  } catch (error) {
    await rm(unfinished, { force: true });
    throw error;
  } finally {
    await written.close();
  }
  await rename(unfinished, file);
  const folder = await open(path.dirname(file), 'r');
  await folder.sync().finally(() => folder.close());
}
