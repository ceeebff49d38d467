import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { describeEnvironment } from '@tandem/system-tests/harness/measure/machine';
import { markdownOf, printReport, RESULTS } from '@tandem/system-tests/harness/report/report';
import { ROOT } from '@tandem/testing';

import { benchAlerts } from '../alerts/benchmark.ts';
import { SUBJECTS } from '../ingest/subject.ts';
import { versionOfTandem } from '../ingest/tandem-subject.ts';
import { benchPaced } from '../paced/benchmark.ts';
import { type PacedResult, renderPaced } from '../paced/report.ts';
import { benchPath } from '../path/benchmark.ts';
import { reportOf, type Result } from '../reports.ts';
import { benchStart } from '../start/benchmark.ts';
import { alertsSection, introduction, pathSection, startSection } from './sections.ts';

/** The parts that pin this process come last, because all later children inherit its core. */
export const PAGE_PARTS = ['paced', 'start', 'path', 'alerts'] as const;

type Part = (typeof PAGE_PARTS)[number];

interface PageOptions {
  readonly parts: readonly Part[];
  /** Series per replica. */
  readonly series: readonly number[];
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
  const sections: Readonly<Record<Part, () => Promise<readonly string[]>>> = {
    paced: async () => ["## At a sender's pace", ...renderPaced(await printed(measurePaced(options)))],
    start: async () => startSection(await printed(benchStart({ rounds, hasLargeLog: false, report }))),
    path: async () =>
      pathSection(await printed(benchPath({ rounds, samplesPerRun, subjects: SUBJECTS, routes: ['1.0'], report }))),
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

/** Every size runs on both logs with the real load. The largest also runs embedded and steady, in three variants. */
async function measurePaced({ series, warmUpSeconds, seconds, report }: PageOptions): Promise<PacedResult> {
  const usual = { warmUpSeconds, seconds, report, against: undefined, routes: ['1.0'], encodings: ['snappy'] } as const;
  const subjects = ['tandem-embedded', 'vmagent-zstd'] as const;
  const both = await benchPaced({ ...usual, series, loads: ['real'], subjects: ['tandem-kafka', ...subjects] });
  const steady = { ...usual, series: [Math.max(...series)], loads: ['steady'], subjects } as const;
  const compact = await benchPaced({ ...steady, encodings: ['snappy', 'compact'] });
  const second = await benchPaced({ ...steady, routes: ['2.0'] });
  const runs = [...both.runs, ...compact.runs, ...second.runs];
  const missing = series.find((count) => !both.runs.some((run) => run.series === count));
  if (missing !== undefined)
    throw new Error(`cannot write the page: this machine did not keep up with ${missing} series`);
  return { ...both, runs };
}

async function printed<Measured extends Result>(measuring: Promise<Measured>): Promise<Measured> {
  const result = await measuring;
  await printReport(reportOf(result));
  return result;
}
