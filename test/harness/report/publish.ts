import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { ROOT } from '@tandem/testing';
import { format } from 'oxfmt';

const PAGE = join(ROOT, 'docs/contribute/benchmarks.md');
const RESULTS = join(ROOT, 'results');

/** What a benchmark or a long run has measured. */
export interface Report {
  /** The heading of its section in docs/contribute/benchmarks.md. */
  readonly title: string;
  /** The section's Markdown blocks. */
  readonly blocks: readonly string[];
  /** Every round in full. */
  readonly result: unknown;
}

/**
 * Prints a report, and keeps its rounds in `results/`, which git ignores. A run of everything that the section shows
 * also replaces that section of docs/contribute/benchmarks.md.
 */
export async function publish({ title, blocks, result }: Report, isWhole: boolean): Promise<void> {
  const file = join(RESULTS, `${title.toLowerCase().replaceAll(/\W+/g, '-')}.json`);
  mkdirSync(RESULTS, { recursive: true });
  writeFileSync(file, `${JSON.stringify(result, undefined, 2)}\n`);
  const text = [`## ${title}`, ...blocks].join('\n\n');
  const { code: section } = await format(PAGE, text, { proseWrap: 'always', printWidth: 119 });
  process.stdout.write(section);
  // Reading and writing are synchronous, so runs that end together do not lose each other's sections.
  if (isWhole) writeFileSync(PAGE, withSection(readFileSync(PAGE, 'utf8'), section));
  process.stderr.write(`wrote ${file}${isWhole ? ` and ${PAGE}` : ''}\n`);
}

/** Replaces the section that has the same heading. A new one goes before the page's last, which no command writes. */
export function withSection(page: string, section: string): string {
  const heading = section.slice(0, section.indexOf('\n') + 1);
  const sections = page.split(/^(?=## )/m);
  const index = sections.findIndex((text) => text.startsWith(heading));
  return sections.toSpliced(index, index === -1 ? 0 : 1, `${section}\n`).join('');
}
