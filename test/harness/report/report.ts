import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { ROOT } from '@tandem/testing';
import { format } from 'oxfmt';

/** Git ignores this folder. */
export const RESULTS = join(ROOT, 'results');

/** What a benchmark or a long run has measured. */
export interface Report {
  readonly title: string;
  /** The Markdown blocks below the title. */
  readonly blocks: readonly string[];
  /** Every round in full. */
  readonly result: unknown;
}

/** Prints a report, and keeps its rounds in `results/`. */
export async function printReport({ title, blocks, result }: Report): Promise<void> {
  const file = join(RESULTS, `${title.toLowerCase().replaceAll(/\W+/g, '-')}.json`);
  mkdirSync(RESULTS, { recursive: true });
  writeFileSync(file, `${JSON.stringify(result, undefined, 2)}\n`);
  process.stdout.write(await markdownOf([`## ${title}`, ...blocks]));
  process.stderr.write(`wrote ${file}\n`);
}

/** Wraps the lines and aligns the tables as `npm run format` does. */
export async function markdownOf(blocks: readonly string[]): Promise<string> {
  const { code } = await format('report.md', blocks.join('\n\n'), { proseWrap: 'always', printWidth: 119 });
  return code;
}
