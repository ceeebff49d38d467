import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { ROOT } from '@tandem/testing';
import { format, resolveConfig } from 'prettier';

const PAGE = join(ROOT, 'docs/benchmarks.md');
const HAND_WRITTEN = /^## Other measurements/m;

const HEAD = `# Benchmarks

\`npm run bench\` and \`npm run long\` generate this page from \`test/bench/results\` and \`test/long/results\`, which
hold every round in full. Edit only "Other measurements" by hand. [The system tests](../test/README.md) describe how
to run them.

Figures are \`median [min–max]\` over the rounds. Compare programs only within a table, because absolute figures on a
shared machine vary by tens of percent. CPU is the user and system time of all threads, and \`s/M\` means seconds per
million samples. "Pinned" means that the measured program had one core and its load another. A run counts only if
everything that was acknowledged arrived.`;

/** The generated sections, in page order. */
const TITLES = [
  'From pair to store',
  'Ingest',
  'Ingest latency',
  'Ingest scaling',
  'Ingest memory',
  'Dedup',
  'Alerts',
  'Email',
  'Notification history',
  'Roll-ups',
  'SLOs',
  'Start time',
  'Real pairs',
  'Slow and failing webhooks',
] as const;

/** Markdown blocks by section title. A section without blocks is removed. */
type Sections = Partial<Record<(typeof TITLES)[number], readonly string[]>>;

/** Replaces some sections of docs/benchmarks.md. */
export async function writeSections(sections: Sections): Promise<void> {
  const { generated, handWritten } = replaceSections(await readFile(PAGE, 'utf8'), sections);
  const formatted = await format(generated, {
    ...(await resolveConfig(PAGE)),
    parser: 'markdown',
  });
  await writeFile(PAGE, handWritten === '' ? formatted : `${formatted}\n${handWritten}`);
  process.stderr.write(`wrote ${PAGE}\n`);
}

/** Keeps the other generated sections, and returns the hand-written end of the page untouched. */
function replaceSections(page: string, sections: Sections): { generated: string; handWritten: string } {
  const end = HAND_WRITTEN.exec(page)?.index ?? page.length;
  const existing = page.slice(0, end).split(/^(?=## )/m);
  const blocks = TITLES.flatMap((title) => {
    const section = sections[title];
    if (section === undefined) return existing.filter((text) => text.startsWith(`## ${title}\n`));
    return section.length === 0 ? [] : [`## ${title}`, ...section];
  });
  return { generated: [HEAD, ...blocks].join('\n\n'), handWritten: page.slice(end) };
}
