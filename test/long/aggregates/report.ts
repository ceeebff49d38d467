import { describeMachine, machineText } from '@tandem/testing';

import { GAUGE_TOLERANCE, type Worst, worstOf } from '../../e2e/forward/aggregates/outcome.ts';
import { NATIVE, type View, VIEWS } from '../../e2e/forward/aggregates/questions.ts';
import type { Run } from '../../e2e/forward/aggregates/run.ts';
import { PERIOD_MS, SWING } from '../../e2e/forward/aggregates/traffic.ts';
import { mebibytes, table, violations } from '../../harness/report/markdown.ts';
import type { Report } from '../../harness/report/report.ts';
import { PLAN, TOLERANCE } from './plan.ts';
import type { Outcome } from './run.ts';

const HOW_ASKED: Readonly<Record<(typeof VIEWS)[number], string>> = {
  exact:
    "With `smoothed` ranges, in which Prometheus does not extrapolate, and Tandem's stores asked as much later as they are dated:",
  'whole run': 'The same, once at the end, with a range over the whole run:',
  'any time': 'For the same moments, as a dashboard asks. These are not judged:',
};

export function aggregatesReport(outcome: Outcome): Report {
  const { run, findings, restarts, replacements } = outcome;
  const environment = describeMachine();
  const faults = PLAN.phases.flatMap(({ name, faultMs }) => (faultMs > 0 ? [`${name} ${faultMs / 1000} s`] : []));
  const usage = Object.entries(run.usage).map(([name, { cores, memoryBytes }]) => [
    name,
    cores.toFixed(3),
    mebibytes(memoryBytes),
  ]);
  const blocks = [
    `A Prometheus pair scrapes ${PLAN.pods} pods every ${PLAN.scrapeMs / 1000} s, with ${restarts} restarts and ${replacements}
replacements. The traffic swings by ${100 * SWING}% in a cycle of ${PERIOD_MS / 60_000} minutes. ${run.series.raw} raw series
became ${run.series.aggregates} aggregates, with a sample every ${PLAN.aggregateMs / 1000} s. The faults: ${faults.join(', ')}.`,
    `In the last five minutes ${run.saved.actual} series were saved, and \`tandem savings\` announced ${run.saved.announced}.`,
    `Each cell is the worst difference from the raw store's answer, over all series and times of a phase. A range reaches
back into earlier phases. The first Tandem may be off by ${100 * TOLERANCE}%, and by ${100 * GAUGE_TOLERANCE}% in a gauge, which is
one pod's share. Only its store has the outage. The others
aggregate every ${PLAN.commonMs / 1000} s, and are not judged. vmagent gets no native histograms, and sends no raw series.`,
    ...VIEWS.flatMap((view) => [HOW_ASKED[view], errorTable(run, view)]),
    `In the steady phase. Tandem's figures include its log, its audit and native histograms, and the first also writes the raw store.`,
    table(['', 'CPU cores', 'memory, MiB'], usage),
    violations([{ id: 'aggregates', findings }]),
    `Measured on ${new Date().toISOString().slice(0, 10)}: ${machineText(environment)}, Prometheus ${outcome.prometheus}.`,
  ];
  return { title: 'Aggregates', blocks, result: { environment, ...outcome } };
}

function errorTable({ asked, phases, usage }: Run, view: View): string {
  const rows = Object.keys(usage).flatMap((name) =>
    asked
      .filter(({ question }) => question.view === view)
      .filter(
        ({ question: { topic } }) => name.startsWith('Tandem') || (topic !== NATIVE && !topic.startsWith('summary')),
      )
      .map(({ question: { topic, windowMs }, raw, reduced }) => [
        `${name}: ${topic}${windowMs > 0 ? `, ${windowMs / 60_000}m` : ''}`,
        ...phases.map((phase) => percent(worstOf(raw, reduced[name] ?? {}, phase))),
      ]),
  );
  return table(['', ...phases.map(({ name }) => name)], rows);
}

function percent(worst: Worst | undefined): string {
  if (worst === undefined) return '';
  return worst.error === Infinity ? 'missing' : `${(100 * worst.error).toFixed(2)}%`;
}
