import { describeMachine, machineText } from '@tandem/testing';

import { table, violations } from '../../../harness/report/markdown.ts';
import type { Report } from '../../../harness/report/report.ts';
import { versionOf } from '../report.ts';
import { OUTAGE_MS, RESTART_MS, ROLL_PAUSE_MS, RUN_MS, TANDEM_DOWN_MS } from './faults.ts';
import { SENDERS } from './jobs.ts';
import type { MixedOutcome } from './outcome.ts';

export async function mixedReport(outcome: MixedOutcome): Promise<Report> {
  const programs = {
    Prometheus: await versionOf('prometheus', 'prometheus', false),
    vmagent: await versionOf('vmagent', 'victoria-metrics', false),
    VictoriaMetrics: await versionOf('victoria-metrics', 'victoria-metrics', false),
  };
  const environment = { ...describeMachine(), programs };
  const rows = outcome.jobs.map(({ sender, job, series, stored, widestInReplica, widestInStore }) => [
    `${sender}, ${job}`,
    String(series),
    String(stored),
    widestInReplica.toFixed(2),
    widestInStore.toFixed(2),
  ]);
  const failovers = SENDERS.map((sender) => {
    const tookMs = outcome.failovers[sender];
    return `${typeof tookMs === 'number' ? `${Math.round(tookMs / 1000)} s` : 'longer than the outage'} for ${sender}`;
  });
  // The examples stay in the result file.
  const findings = outcome.findings.map((finding) => finding.replace(/, first .*/, ''));
  const versions = Object.entries(environment.programs).map(([name, version]) => `${name} ${version}`);
  const blocks = [
    `\`npm run long -- mixed\` runs a Prometheus pair and a vmagent pair for ${RUN_MS / 60_000} minutes. Both call their
replicas \`a\` and \`b\`, and write through one \`tandem up\` with default settings to VictoriaMetrics without
deduplication. Each pair has these jobs:`,
    `- **5s, 15s, 1m, 2m** are scraped at these intervals.
- **stamped** is scraped every 5 s. Its own timestamps advance every 10 s and are at least 15 s old.
- **delayed** is scraped every 15 s, and its timestamps are ten minutes old. Prometheus sends no sample from before its
  start, so it delivers this job only between its tenth minute and its next restart.
- **federated** is pulled from another server every 15 s.
- **tandem-by-…** scrapes Tandem every 15 s without a target label, so some series have the other pair's \`cluster\`.`,
    `Tandem is killed once for ${TANDEM_DOWN_MS / 1000} s, and each pair in turn has these faults:`,
    `- One scrape of each of the first six jobs fails for the elected replica only.
- The elected replica is killed for ${OUTAGE_MS / 1000} s. The failover took ${failovers.join(' and ')}.
- The elected replica is killed for ${RESTART_MS / 1000} s, and Tandem is killed for ${TANDEM_DOWN_MS / 1000} s of them.
- Both replicas are restarted, ${ROLL_PAUSE_MS / 1000} s apart.`,
    `The table shows the widest step between two samples of any series, in that series' intervals. The store can have a step
above 1.5 where neither replica has a sample, as with Tandem's own metrics while it is down.`,
    table(['', 'series', 'samples stored', 'widest step in a replica', 'widest step in the store'], rows),
    `Proxies record what each replica delivered, and every stored series is held to
the promise. The run fails on a gap that a replica could fill, a series that ends while a
replica has it, a double, a false counter reset or a sample that no replica sent. Where two faults coincide, it only
counts the holes that a standby could have filled, as the promise has it. Series with NaN values are left out,
because the store drops those. ${violations([{ id: outcome.id, findings }])}`,
    `Measured on ${outcome.measuredAt.slice(0, 10)}: ${machineText(environment)}, ${versions.join(', ')}.`,
  ];
  return { title: 'Real pairs', blocks, result: { environment, outcome } };
}
