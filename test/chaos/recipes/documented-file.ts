import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { ROOT } from '@tandem/testing';

/**
 * Returns the code block of a page of the manual that begins with the comment `# <name>`, with some texts replaced.
 *
 * @throws {Error} if the block or one of the texts is not there
 */
export function documentedFile(page: string, name: string, changes: Readonly<Record<string, string>> = {}): string {
  const blocks = readFileSync(join(ROOT, 'docs', page), 'utf8').split(/^```\w*\n/mu);
  const block = blocks.find((text) => text.startsWith(`# ${name}\n`));
  if (block === undefined) throw new Error(`cannot find ${name} in ${page}`);
  return Object.entries(changes).reduce((text, [from, to]) => {
    if (!text.includes(from)) throw new Error(`cannot find "${from}" in ${name} of ${page}`);
    return text.replaceAll(from, to);
  }, block);
}
