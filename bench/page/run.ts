import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { describeEnvironment } from '@tandem/system-tests/harness/measure/machine';
import { markdownOf, printReport, RESULTS } from '@tandem/system-tests/harness/report/report';
import { ROOT } from '@tandem/testing';

import { benchAlerts } from '../alerts/benchmark.ts';
import { SUBJECTS } from '../ingest/subject.ts';
import { versionOfTandem } from '../ingest/tandem-subject.ts';
import { benchPaced, type PacedOptions } from '../paced/benchmark.ts';
import type { PacedResult } from '../paced/report.ts';
import { benchPath } from '../path/benchmark.ts';
import { reportOf, type Result } from '../reports.ts';
import { benchStart } from '../start/benchmark.ts';
import { alertsSection, introduction, pacedSections, pathSection, startSection, threadsSection } from './sections.ts';

/** `path` and `alerts` pin this process to one core. They come last, because programs started later inherit that. */
export const PAGE_PARTS = ['paced', 'start', 'threads', 'path', 'alerts'] as const;

type Part = (typeof PAGE_PARTS)[number];

interface PageOptions {
  readonly parts: readonly Part[];
  /** Series per replica. */
  readonly series: readonly number[];
  /** The command of the last release. */
  readonly against: string | undefined;
  readonly warmUpSeconds: number | undefined;
  readonly seconds: number | undefined;
  readonly rounds: number;
  readonly samplesPerRun: number;
  /** A run with other settings than the defaults writes its page into `results/`. */
  readonly isTrial: boolean;
  readonly report: (line: string) => void;
}

/** Measures all figures of docs/contribute/benchmarks.md, and writes the whole page. */
export async function benchPage(options: PageOptions): Promise<void> {
  const { rounds, samplesPerRun, report } = options;
  const saturated = { rounds, samplesPerRun, subjects: SUBJECTS, routes: ['1.0'], load: 'real', report } as const;
  const sections: Readonly<Record<Part, () => Promise<readonly string[]>>> = {
    paced: async () => pacedSections(await printed(measurePaced(options))),
    start: async () => startSection(await printed(benchStart({ rounds, hasLargeLog: false, report }))),
    threads: async () => threadsSection(await printed(benchPath({ ...saturated, threads: [1, 2] }))),
    path: async () => pathSection(await printed(benchPath(saturated))),
    alerts: async () => alertsSection(await printed(benchAlerts({ rounds: 1, minutes: 1, report }))),
  };
  const blocks = [...introduction(await describeEnvironment(), await versionOfTandem())];
  for (const part of options.parts) {
    const beganMs = performance.now();
    blocks.push(...(await sections[part]()));
    report(`${part} took ${((performance.now() - beganMs) / 1000).toFixed(0)} s`);
  }
  const file = join(options.isTrial ? RESULTS : join(ROOT, 'docs/contribute'), 'benchmarks.md');
  await writeFile(file, await markdownOf(blocks));
  report(`wrote ${file}`);
}

/** Two cores cannot carry all programs at once at the largest size, which therefore has several stages. */
async function measurePaced({ series, against, warmUpSeconds, seconds, report }: PageOptions): Promise<PacedResult> {
  const largest = [Math.max(...series)];
  const smaller = series.filter((count) => !largest.includes(count));
  const embedded = ['tandem-embedded', 'vmagent-zstd'] as const;
  const stages: readonly Partial<PacedOptions>[] = [
    {
      series: smaller,
      subjects: ['tandem-kafka', ...embedded],
      against,
      variants: ['floor', 'compact', 'sends-zstd', 'sends-compact', 'vmagent-dedup'],
    },
    { against, variants: ['floor', 'vmagent-dedup'] },
    { loads: ['steady'] },
    { loads: ['steady'], subjects: ['tandem-kafka', 'vmagent-zstd'] },
  ];
  const usual: PacedOptions = {
    series: largest,
    subjects: embedded,
    loads: ['real'],
    routes: ['1.0'],
    encodings: ['snappy'],
    variants: [],
    against: undefined,
    warmUpSeconds,
    seconds,
    report,
  };
  const results: PacedResult[] = [];
  for (const stage of stages.filter((one) => one.series?.length !== 0))
    results.push(await benchPaced({ ...usual, ...stage }));
  const [first] = results;
  // If a later stage overloads the machine, `benchPaced` prints that, and the page leaves out the stage's rows.
  if (first === undefined || first.runs.length === 0)
    throw new Error('cannot write the page: this machine did not keep up');
  return { ...first, runs: results.flatMap(({ runs }) => runs) };
}

async function printed<Measured extends Result>(measuring: Promise<Measured>): Promise<Measured> {
  const result = await measuring;
  await printReport(reportOf(result));
  return result;
}
