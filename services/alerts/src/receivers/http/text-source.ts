import { followFile, readSecretFile } from '@tandem/runtime/config/text-file';

/** Reads a value that is configured either inline or in a file. */
export type TextSource = () => Promise<string>;

/** Returns a source for the trimmed contents of `file` if that is set, and for `text` otherwise. */
export function textSource(text: string, file: string): TextSource {
  if (file === '') return () => Promise.resolve(text);
  return followFile(file, readSecretFile);
}
