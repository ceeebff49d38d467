import { describeEnvironment, type Environment, pin } from '@tandem/system-tests/harness/measure/machine';
import { MIB } from '@tandem/system-tests/harness/measure/process-usage';
import { summarize, type Summary } from '@tandem/system-tests/harness/measure/statistics';
import { formatSummary, settingsItem, table } from '@tandem/system-tests/harness/report/markdown';
import { type AlertsLoad, type AlertsRun, runAlerts } from './run.ts';
import { runStorm, STORM_ALERTS, type StormRun } from './storm.ts';
import { ALERTS_SUBJECTS, type AlertsSubjectId } from './subject.ts';
import type { AlertsShape } from './workload.ts';

/** The contents of `results/alerts.json`. */
export interface AlertsResult {
  readonly benchmark: 'alerts';
  readonly environment: Environment;
  readonly settings: {
    readonly rounds: number;
    readonly shape: AlertsShape;
    readonly grown: AlertsShape;
    readonly silences: number;
    readonly replicas: number;
    readonly resendMs: number;
    readonly minutes: number;
    readonly batch: number;
  };
  readonly subjects: readonly {
    readonly id: AlertsSubjectId;
    readonly version: string;
    readonly settings: readonly string[];
  }[];
  readonly runs: readonly (AlertsRun & { readonly round: number })[];
  /** One for each subject. */
  readonly storms?: readonly StormRun[];
}

interface AlertsBenchOptions {
  /** There is no warm-up round, because each run warms itself up. */
  readonly rounds: number;
  readonly minutes: number;
  readonly report: (line: string) => void;
}

const LOAD = {
  shape: { alerts: 10_000, groups: 1000 },
  grown: { alerts: 100_000, groups: 10_000 },
  silences: 500,
  replicas: 2,
  resendMs: 60_000,
  /** Prometheus 3 sends at most this many alerts per request. */
  batch: 256,
} as const satisfies Omit<AlertsLoad, 'minutes'>;

/** Benchmarks `tandem alerts` and Alertmanager in turn, alternating their order each round. */
export async function benchAlerts({ rounds, minutes, report }: AlertsBenchOptions): Promise<AlertsResult> {
  await pin('load', process.pid);
  const runs: (AlertsRun & { readonly round: number })[] = [];
  const subjects = new Map<string, AlertsResult['subjects'][number]>();
  for (let round = 1; round <= rounds; round++) {
    for (const id of round % 2 === 1 ? ALERTS_SUBJECTS : ALERTS_SUBJECTS.toReversed()) {
      const { about, ...run } = await runAlerts(id, { ...LOAD, minutes });
      subjects.set(id, { id, version: about.version, settings: about.settings });
      runs.push({ round, ...run });
      report(`round ${round}: ${describe(run)}`);
    }
  }
  const storms: StormRun[] = [];
  for (const id of ALERTS_SUBJECTS) storms.push(await runStorm(id));
  return {
    benchmark: 'alerts',
    environment: await describeEnvironment(),
    settings: { rounds, minutes, ...LOAD },
    subjects: [...subjects.values()],
    runs,
    storms,
  };
}

function describe({ subject, cpuSecondsPerMinute, peakMemoryBytes, post, delayMs, growth }: AlertsRun): string {
  const mib = (bytes: number): string => (bytes / 2 ** 20).toFixed(0);
  return [
    subject,
    `${cpuSecondsPerMinute.toFixed(2)} cpu-s per minute`,
    `peak ${mib(peakMemoryBytes)} MiB`,
    `post p99 ${post.p99.toFixed(1)} ms`,
    `delay p99 ${delayMs.p99.toFixed(0)} ms`,
    `growth ${growth.seconds.toFixed(1)} s, ${growth.cpuSeconds.toFixed(1)} cpu-s, peak ${mib(growth.peakMemoryBytes)} MiB`,
  ].join(', ');
}

interface Row {
  readonly title: string;
  readonly value: (run: AlertsRun) => number;
  readonly digits: number;
}

const ROWS: readonly Row[] = [
  { title: 'CPU s per minute', value: (run) => run.cpuSecondsPerMinute, digits: 2 },
  { title: 'peak MiB', value: (run) => run.peakMemoryBytes / MIB, digits: 0 },
  { title: 'POST alerts, p50 ms', value: (run) => run.post.p50, digits: 1 },
  { title: 'POST alerts, p99 ms', value: (run) => run.post.p99, digits: 1 },
  { title: 'GET a group, p99 ms', value: (run) => run.getFiltered.p99, digits: 1 },
  { title: 'GET all, longest ms', value: (run) => run.getAll.max, digits: 0 },
  { title: 'GET silences, p99 ms', value: (run) => run.getSilences.p99, digits: 1 },
  { title: 'delay to the webhook, p50 ms', value: (run) => run.delayMs.p50, digits: 0 },
  { title: 'delay to the webhook, p99 ms', value: (run) => run.delayMs.p99, digits: 0 },
  { title: 'growth, s', value: (run) => run.growth.seconds, digits: 1 },
  { title: 'growth, CPU s', value: (run) => run.growth.cpuSeconds, digits: 1 },
  { title: 'growth, peak MiB', value: (run) => run.growth.peakMemoryBytes / MIB, digits: 0 },
];

export function renderAlerts(result: AlertsResult): readonly string[] {
  const { shape, grown, silences, replicas, resendMs, minutes, batch, rounds } = result.settings;
  return [
    `In each of ${rounds} rounds, ${replicas} replicas resend ${shape.alerts} alerts in ${shape.groups} groups every
${resendMs / 1000} s for ${minutes} minutes, ${batch} per request, with ${silences} silences. Every second a probe posts a
new alert and queries the API. The delay to the webhook excludes \`group_wait\`. "Growth" then posts ${grown.alerts} alerts
in ${grown.groups} groups at full speed, and counts CPU and memory until the webhook has them all.`,
    `Tandem writes every alert, silence and decision to its log before it responds. Alertmanager keeps alerts in memory and
saves the rest every 15 minutes and on shutdown.`,
    figures(result),
    result.subjects.map(({ id, version, settings }) => settingsItem(`${id} ${version}`, settings)).join('\n'),
    ...(result.storms === undefined ? [] : stormFigures(result.storms)),
  ];
}

export function stormFigures(storms: readonly StormRun[]): readonly string[] {
  const rows = storms.map(({ subject, seconds, peakMemoryBytes, slowestWriteMs }) => [
    subject,
    seconds.toFixed(1),
    (peakMemoryBytes / MIB).toFixed(0),
    slowestWriteMs?.toFixed(0) ?? '',
  ]);
  return [
    `A storm posts ${STORM_ALERTS} alerts in one group, whose \`group_interval\` is 30 s. Tandem runs as \`tandem up\`,
is not pinned, and takes ten remote writes a second meanwhile.`,
    table(['', 'until all are sent, s', 'peak MiB', 'slowest write, ms'], rows),
  ];
}

function figures(result: AlertsResult): string {
  const ids = result.subjects.map(({ id }) => id);
  const rows = ROWS.map(({ title, value, digits }) => [
    title,
    ...ids.map((id) => formatSummary(summaryOf(result, id, value), digits)),
    (summaryOf(result, 'tandem', value).median / summaryOf(result, 'alertmanager', value).median).toFixed(2),
  ]);
  return table(['', ...ids, 'Tandem ÷ Alertmanager'], rows);
}

function summaryOf(result: AlertsResult, id: string, value: Row['value']): Summary {
  return summarize(result.runs.filter(({ subject }) => subject === id).map(value));
}
