import { machineText } from '@tandem/testing';

import { percentilesOf, summarize } from '../../harness/measure/statistics.ts';
import { table, violations } from '../../harness/report/markdown.ts';
import type { Report } from '../../harness/report/report.ts';
import type { Entry } from './journal.ts';
import { CATCH_UP_MS, LATER_MS, type Outcome, type Tally } from './outcome.ts';
import { EVALUATION_MS, MINUTE_MS, SCRAPE_MS } from './plan.ts';

const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
const minutes = (ms: number): number => Math.round(ms / MINUTE_MS);

export function fleetReport(entries: readonly Entry[], outcome: Outcome): Report {
  const { setup, healthy, troubled, names, watchdogGapMs } = outcome;
  const { plan, folder, rules, version, machine } = setup;
  const cuts = plan.cuts.map(({ fromMs, toMs }) => minutes(toMs - fromMs));
  const timeOf = (wanted: Entry['kind']): number => entries.find(({ kind }) => kind === wanted)?.atMs ?? NaN;
  const loads = summarize(entries.flatMap((entry) => (entry.kind === 'machine' ? [entry.load] : [])));
  const late = healthy.delays.filter(({ laterMs }) => laterMs > LATER_MS).length;
  const blocks = [
    `\`npm run long -- fleet${folder === undefined ? '' : ' <folder>'}\` runs five pairs of Prometheus agents in two tenants for
${minutes(plan.endMs)} minutes, with pods that come and go and targets that fail. \`tandem up\` evaluates ${rules} rules
${folder === undefined ? '' : `of \`${folder}\``} for each cluster and a few across clusters. Two clusters of one tenant are cut off, for
${cuts.join(' and ')} minutes, and then send their backlog. Tandem is killed once, and was ready again after
${seconds(timeOf('restarted') - timeOf('killed'))}.`,
    `Beside each pair, a Prometheus with the same rules scrapes when the first agent does, and pages through Alertmanager.
Scrapes are ${SCRAPE_MS / 1000} s apart and evaluations ${EVALUATION_MS / 1000} s, with \`evaluation_offset: prometheus\`. A page is a
notification that one alert fires or is resolved, and ${names.length} alert names had some.`,
    table(
      ['clusters', 'pages of Prometheus', 'of Tandem', 'missing', 'false', 'twice', 'later, median', 'p99', 'max'],
      [row('healthy', healthy), row('cut off', troubled)],
    ),
    `- Of ${healthy.delays.length} compared pages of healthy clusters, ${late} came more than ${LATER_MS / 1000} s later. The goal is at most 1%.
- Their Watchdogs were sent at most ${seconds(watchdogGapMs.tandem)} apart, and by Prometheus ${seconds(watchdogGapMs.prometheus)}.
- From a cut until ${minutes(CATCH_UP_MS)} minutes after it, that cluster's pages are not timed, an alert that also ends in this time
  need not page, and its Watchdog may end. A sum over its tenant is then judged by a Prometheus that is cut off too.
  \`TandemClusterSilent\` must page once, and is not counted.`,
    violations([{ id: 'fleet', findings: outcome.findings }]),
    `Measured on ${new Date(setup.atMs).toISOString().slice(0, 10)}: ${machineText(machine)}, Prometheus ${version}. The machine's load
average was ${loads.median.toFixed(1)} at the median and ${loads.max.toFixed(1)} at most.`,
  ];
  return { title: 'Pages of a fleet', blocks, result: outcome };
}

function row(name: string, { pages, faults, delays }: Tally): readonly string[] {
  const later = delays.length === 0 ? undefined : percentilesOf(delays.map(({ laterMs }) => laterMs));
  return [
    name,
    ...[pages.prometheus, pages.tandem, faults.missing, faults.false, faults.twice].map(String),
    ...[later?.p50, later?.p99, later?.max].map((ms) => (ms === undefined ? '' : seconds(ms))),
  ];
}
