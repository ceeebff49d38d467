import type { Environment } from '@tandem/system-tests/harness/measure/machine';
import { MIB } from '@tandem/system-tests/harness/measure/process-usage';
import { cell, mebibytes, table } from '@tandem/system-tests/harness/report/markdown';
import { machineText } from '@tandem/testing';

import { type AlertsResult, stormFigures } from '../alerts/benchmark.ts';
import { type PacedResult, renderPaced, sentTable } from '../paced/report.ts';
import { brokerCost, ownCost, type PathResult, threadsTable } from '../path/report.ts';
import type { StartResult } from '../start/benchmark.ts';

export function introduction(environment: Environment, version: string): readonly string[] {
  const { measuredAt, memoryBytes } = environment;
  return [
    '# Benchmarks',
    `\`npm run bench -- all\` wrote this page in one run on ${measuredAt.slice(0, 10)}, with Tandem ${version} on
${machineText(environment)}, ${(memoryBytes / 2 ** 30).toFixed(0)} GiB.
[The method and the other benchmarks](../../bench/README.md) have their own page.`,
    `Compare only within a table, because absolute figures vary by tens of percent. A range follows the median of several
rounds.`,
  ];
}

export function pacedSections(result: PacedResult): readonly string[] {
  const { runs } = result;
  const isCompression = (variant = ''): boolean => variant.startsWith('sends');
  const series = runs.find(({ variant }) => isCompression(variant))?.series;
  const compared = runs.filter(
    (run) =>
      run.series === series &&
      run.subject !== 'tandem-kafka' &&
      (run.variant === undefined || isCompression(run.variant)),
  );
  return [
    "## At a sender's pace",
    ...renderPaced({ ...result, runs: runs.filter(({ variant }) => !isCompression(variant)) }),
    '## Bytes to the store',
    `These are from the real load with ${series?.toLocaleString('en')} series. vmagent delivers twice as many samples.`,
    sentTable(compared),
  ];
}

export function threadsSection({ runs, environment }: PathResult): readonly string[] {
  return [
    '## Threads',
    `The real load comes at full speed. Its senders share the cores, so the pace is computed from the CPU seconds per
million samples.`,
    threadsTable(runs, environment.cores),
  ];
}

export function startSection({ runs }: StartResult): readonly string[] {
  const programs = [...new Set(runs.map(({ program }) => program))];
  const row = (program: string): string[] => {
    const own = runs.filter((run) => run.program === program);
    return [program, cell(own, ({ first }) => first.wallSeconds, 2)];
  };
  return ['## Start time', table(['in an empty folder', 'ready after, s'], programs.map(row))];
}

export function pathSection({ runs }: PathResult): readonly string[] {
  const subjects = [...new Set(runs.map(({ subject }) => subject))].toSorted();
  const row = (subject: string): string[] => {
    const own = runs.filter((run) => run.subject === subject);
    const cost = cell(own, (run) => ownCost(run) + brokerCost(run), 2);
    return [subject, cost, cell(own, (run) => run.peakMemoryBytes / MIB, 0)];
  };
  return [
    '## At full speed',
    `Each program gets the real load on one core, as fast as it accepts it. The CPU time is
per million received samples, and includes the broker. vmagent sends zstd by default, and snappy to other stores.`,
    table(['', 'CPU s', 'peak MiB'], subjects.map(row)),
  ];
}

export function alertsSection({ runs, settings, subjects, storms }: AlertsResult): readonly string[] {
  const { shape, silences } = settings;
  const version = subjects.find(({ id }) => id === 'alertmanager')?.version;
  const rows = runs.map(({ subject, cpuSecondsPerMinute, peakMemoryBytes, post, delayMs }) => [
    subject,
    cpuSecondsPerMinute.toFixed(2),
    mebibytes(peakMemoryBytes),
    post.p99.toFixed(0),
    delayMs.p99.toFixed(0),
  ]);
  return [
    '## Alerts',
    `A pair resends ${shape.alerts} alerts in ${shape.groups} groups once a minute, with ${silences} silences. Tandem stores
them before it responds, and Alertmanager ${version} keeps them in memory. The times are 99th percentiles, and the delay
to the webhook excludes \`group_wait\`.`,
    table(['', 'CPU s/minute', 'peak MiB', 'POST ms', 'delay ms'], rows),
    ...(storms === undefined ? [] : stormFigures(storms)),
  ];
}
