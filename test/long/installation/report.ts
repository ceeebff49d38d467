import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { describeMachine, machineText } from '@tandem/testing';

import type { Outcome, Verdict } from '../../chaos/installation/judge.ts';
import { LATER_MS, type RulesOutcome } from '../../chaos/installation/judge-rules.ts';
import type { WarningsOutcome } from '../../chaos/installation/judge-warnings.ts';
import { type Run, secondsOf, type When } from '../../chaos/installation/run.ts';
import { table } from '../../harness/report/markdown.ts';
import { type Report, RESULTS } from '../../harness/report/report.ts';
import { type Failover, MAX_AGE_SECONDS, type Worst } from './failover.ts';
import { type ReducedOutcome, TOLERANCE } from './judge-reduced.ts';

interface Judged {
  readonly outcome: Outcome;
  readonly failover: Failover;
  readonly rules: RulesOutcome;
  readonly reduced: ReducedOutcome;
  readonly warnings: WarningsOutcome | undefined;
}

export function installationReport(
  run: Run,
  { outcome, failover, rules, reduced, warnings }: Judged,
  isThisBuild: boolean,
): Report {
  const { plan, originMs, endedMs, events, elections, statements } = run;
  const { compared, excused, differences } = outcome.healthy;
  const environment = describeMachine();
  const findings = [
    ...outcome.findings,
    ...failover.findings,
    ...[...rules.findings, ...reduced.findings, ...(warnings?.findings ?? [])].map((text) => ({ text })),
  ];
  const transitsMs = outcome.transits.map(({ fromMs, toMs }) => toMs - fromMs).toSorted((a, b) => a - b);
  const clusters = plan.clusters.map(({ name }) => name).join(', ');
  const minutes = Math.round((endedMs - originMs) / 60_000);
  const medianMs = transitsMs[Math.floor(transitsMs.length / 2)] ?? 0;
  const blocks = [
    `\`npm run long -- installation\` runs the clusters ${clusters} for ${minutes} minutes. Their requests go
through Tandem with default settings into one Prometheus, and through an HA tracker, the plain way, into another. Most
jobs are scraped every ${plan.intervalMs / 1000} s.`,
    timelineOf(run),
    `In the healthy phase, the stores differ in ${differences.length} of ${compared} samples and markers. ${excused}
more gave way to a standby's, where their sender failed, skipped or delayed a scrape.`,
    `Both stores answer each question live every ${plan.askEveryMs / 1000} s, and afterwards for every second. A series
of an answer is right if the exporters showed it within the last 1.5 intervals and a second, or for a live answer
${plan.batchMs / 1000} s before that. Tandem gets ${plan.slackMs / 1000} s more. A sample without a replica label
took ${medianMs} ms through it at the median and ${transitsMs.at(-1) ?? 0} ms at most.`,
    `Tandem is worse where it has a series wrong that the plain way has had right for an interval. Live, that must
outlast Tandem's extra time. The cells count answers, live and afterwards.`,
    answersTable(outcome.verdicts),
    `After the kill of the elected replica, an application's newest sample may be ${MAX_AGE_SECONDS} s old, and its
rate of 1 must not be empty. The pair of Prometheus 2 and 3 waits for the election, so its rate may be empty while the
plain way's is. The plain way's figures are in brackets.`,
    failoverTable(failover),
    ...rulesBlocks(run, rules),
    `A third store gets every job without pod and instance. An answer of it is wrong if it is over ${100 * TOLERANCE}% from
all that Tandem's raw store has given in the last two scrapes and eight seconds. Live, ${reduced.counts.live[1]} of
${reduced.counts.live[0]} were wrong, and afterwards ${reduced.counts.afterwards[1]} of ${reduced.counts.afterwards[0]}.
The run fails if that lasts for more than one aggregate.`,
    ...statements.flatMap(({ command, code, output }) => [
      `\`${command}\` exits with ${String(code)}:`,
      `\`\`\`text\n${output.trimEnd()}\n\`\`\``,
    ]),
    `Measured on ${new Date(originMs).toISOString().slice(0, 10)}: ${machineText(environment)}, senders of the versions
${run.versions.join(', ')}.`,
  ];
  const result = {
    environment,
    originMs,
    events,
    elections,
    findings,
    failover: failover.pairs,
    pages: run.pages,
    statements,
    tandemLog: run.tandemLog,
  };
  return { title: isThisBuild ? 'Installation' : 'Installation on another build', blocks, result };
}

/** Writes a line for each series of each sender and store, with its samples as `[time, value, arrival]` in Unix ms. */
export function writeSamples({ sent, stored, storedReduced }: Run, isThisBuild: boolean): void {
  const lines = [...sent, ...Object.entries({ ...stored, reduced: storedReduced })].flatMap(([source, arrivals]) =>
    Array.from(arrivals, ([series, { samples }]) => {
      const rows = samples.map((each) => [each.timestampMs, each.stale ? 'stale' : each.value, each.arrivedAtMs]);
      return `${JSON.stringify({ source, series, samples: rows })}\n`;
    }),
  );
  mkdirSync(RESULTS, { recursive: true });
  writeFileSync(join(RESULTS, `installation${isThisBuild ? '' : '-on-another-build'}-samples.jsonl`), lines.join(''));
}

function timelineOf({ events, elections, originMs, healthyUntilMs }: Run): string {
  const changes = elections
    .filter(({ atMs }) => atMs >= healthyUntilMs)
    .map(({ atMs, way, cluster, replica }) => ({
      fromMs: atMs,
      name: `${way === 'tandem' ? 'Tandem' : 'the plain way'} elects ${replica} in ${cluster}`,
    }));
  return [...events, ...changes]
    .toSorted((a, b) => a.fromMs - b.fromMs)
    .map(({ fromMs, name }) => `- ${secondsOf(fromMs, originMs)} s: ${name}`)
    .join('\n');
}

function answersTable(verdicts: readonly Verdict[]): string {
  const figures: Readonly<Record<string, (verdict: Verdict) => number>> = {
    asked: ({ asked }) => asked,
    'wrong in the plain way': ({ wrongInPlain }) => wrongInPlain,
    'wrong in Tandem': ({ wrongInTandem }) => wrongInTandem,
    'Tandem is worse': ({ worse }) => new Set(worse.map(({ atMs }) => atMs)).size,
  };
  const rows = Array.from(new Set(verdicts.map(({ topic }) => topic)), (topic) => {
    const total = (when: When, figure: (verdict: Verdict) => number): number =>
      verdicts.reduce((sum, each) => sum + (each.topic === topic && each.when === when ? figure(each) : 0), 0);
    return [topic, ...Object.values(figures).map((each) => `${total('live', each)}, ${total('afterwards', each)}`)];
  });
  return table(['', ...Object.keys(figures)], rows);
}

function failoverTable({ pairs }: Failover): string {
  const figures: Readonly<Record<string, (worst: Worst) => string>> = {
    'greatest age in s': ({ ageSeconds }) => ageSeconds.toFixed(1),
    'empty rates': ({ emptyRates }) => String(emptyRates),
    'lowest rate': ({ lowestRate }) => lowestRate.toFixed(2),
  };
  const rows = pairs.map(({ cluster, tandem, plain }) => [
    cluster,
    ...Object.values(figures).map((figure) => `${figure(tandem)} (${figure(plain)})`),
  ]);
  return table(['', ...Object.keys(figures)], rows);
}

function rulesBlocks({ pages }: Run, { evaluations, delaysMs }: RulesOutcome): string[] {
  const sorted = delaysMs.toSorted((a, b) => a - b);
  const rows = (['tandem', 'plain'] as const).map((way) => [
    way === 'tandem' ? 'Tandem' : 'the plain way',
    ...[evaluations[way].compared, evaluations[way].wrong, pages.filter((page) => page.way === way).length].map(String),
  ]);
  return [
    `Tandem and the plain way's store run the same rules, each into an Alertmanager. An evaluation is wrong if its store
computes other values from the raw series afterwards. Tandem's pages may be ${LATER_MS / 1000} s later. They were
${sorted[Math.floor(sorted.length / 2)] ?? 0} ms later at the median and ${sorted.at(-1) ?? 0} ms at most.`,
    table(['', 'evaluations', 'wrong', 'pages'], rows),
  ];
}
