import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { ROOT } from '@tandem/testing';

import { describeEnvironment } from '@tandem/system-tests/harness/measure/machine';
import { markdownOf, printReport, RESULTS } from '@tandem/system-tests/harness/report/report';
import { benchAlerts } from '../alerts/benchmark.ts';
import { SUBJECTS } from '../ingest/subject.ts';
import { versionOfTandem } from '../ingest/tandem-subject.ts';
import { benchPaced } from '../paced/benchmark.ts';
import type { PacedResult } from '../paced/report.ts';
import { benchPath } from '../path/benchmark.ts';
import { reportOf, type Result } from '../reports.ts';
import { benchStart } from '../start/benchmark.ts';
import { alertsSection, introduction, pacedSection, pathSection, startSection } from './sections.ts';

/** The parts that pin this process come last, because all later children inherit its core. */
export const PAGE_PARTS = ['paced', 'start', 'path', 'alerts'] as const;

type Part = (typeof PAGE_PARTS)[number];

interface PageOptions {
  readonly parts: readonly Part[];
  /** Series per replica. */
  readonly series: readonly number[];
  readonly warmUpSeconds: number;
  readonly seconds: number;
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
    paced: async () => pacedSection(await printed(measurePaced(options))),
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

/** Every size runs on both logs. The largest also runs with new series, and embedded with `compact` and with 2.0. */
async function measurePaced({ series, warmUpSeconds, seconds, report }: PageOptions): Promise<PacedResult> {
  const largest = [Math.max(...series)];
  const usual = { warmUpSeconds, seconds, report, against: undefined, routes: ['1.0'], encodings: ['snappy'] } as const;
  const embedded = { ...usual, series: largest, newSeries: [], subjects: ['tandem-embedded', 'vmagent-zstd'] } as const;
  const both = await benchPaced({
    ...usual,
    series,
    newSeries: largest,
    subjects: ['tandem-kafka', ...embedded.subjects],
  });
  const compact = await benchPaced({ ...embedded, encodings: ['compact'] });
  const second = await benchPaced({ ...embedded, routes: ['2.0'] });
  const runs = [...both.runs, ...compact.runs, ...second.runs];
  const missing = series.find((count) => !runs.some((run) => run.series === count));
  if (missing !== undefined)
    throw new Error(`cannot write the page: this machine did not keep up with ${missing} series`);
  return { ...both, runs };
}

async function printed<Measured extends Result>(measuring: Promise<Measured>): Promise<Measured> {
  const result = await measuring;
  await printReport(reportOf(result));
  return result;
}
