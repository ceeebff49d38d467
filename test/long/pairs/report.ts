import { acquireBinary, describeMachine, type Machine, machineText, programVersion } from '@tandem/testing';

import { table, violations } from '../../harness/report/markdown.ts';
import type { Report } from '../../harness/report/report.ts';
import type { Outcome } from './outcome.ts';
import { CLOCK_OFFSET_MS, type Fault, FAULTS, INTERVALS, PAUSE_MS, plansOf, UPDATE_TIMEOUT_MS } from './plan.ts';

export interface PairsEnvironment extends Machine {
  readonly programs: Readonly<Record<string, string>>;
}

export async function versionOf(binary: string, debianPackage: string, packaged: boolean): Promise<string> {
  return programVersion(await acquireBinary({ binary, debianPackage, packaged }), debianPackage);
}

export async function describePrograms(): Promise<PairsEnvironment> {
  return {
    ...describeMachine(),
    programs: {
      'Prometheus (packaged)': await versionOf('prometheus', 'prometheus', true),
      'Prometheus (newer)': await versionOf('prometheus', 'prometheus', false),
      VictoriaMetrics: await versionOf('victoria-metrics', 'victoria-metrics', false),
      Kafka: '4.1.0',
    },
  };
}

const DESCRIPTIONS: Readonly<Record<Fault, string>> = {
  kill: 'is killed',
  pause: `is paused for ${PAUSE_MS / 60_000} minutes`,
  partition: 'is cut off from Tandem and sends its backlog later',
  restart: 'is killed just before a scrape and restarts at once with an empty disk',
  replace: 'is killed and restarts with an empty disk after the failover',
  ahead: `has a clock that is ${CLOCK_OFFSET_MS / 1000} s ahead, and is killed`,
  behind: `has a clock that is ${CLOCK_OFFSET_MS / 1000} s behind, and is killed`,
};

export function pairsReport(environment: PairsEnvironment, finished: readonly Outcome[]): Report {
  const outcomes = plansOf(FAULTS, INTERVALS).flatMap(({ id }) => finished.filter((each) => each.id === id));
  const rows = outcomes.map(({ fault, interval, copies }) => [
    `${fault}, ${interval}`,
    ...copies.map((copy) => [copy.intervalsMissing, copy.samplesTwice, copy.countersFallen].map(short).join(' / ')),
  ]);
  const settings = INTERVALS.map(
    ({
      id,
      series,
      batchDeadline,
      failoverTimeoutMs,
    }) => `Pairs with a ${id} interval have ${series} series, \`batch_send_deadline: ${batchDeadline}\` and
\`failover_timeout: ${failoverTimeoutMs / 1000}s\`.`,
  );
  const days = [...new Set(outcomes.map(({ measuredAt }) => measuredAt.slice(0, 10)))].toSorted();
  const versions = Object.entries(environment.programs).map(([name, version]) => `${name} ${version}`);
  const blocks = [
    `Two real Prometheus servers, one with remote write 1.0 and one with 2.0, scrape one target. They write through Tandem on
Kafka and Redis to VictoriaMetrics without deduplication. ${settings.join(' ')} Tandem runs with
\`update_timeout: ${UPDATE_TIMEOUT_MS / 1000}s\` and 1 s of jitter. Each run has one fault:`,
    FAULTS.map((fault) => `- **${fault}**: the elected replica ${DESCRIPTIONS[fault]}.`).join('\n'),
    `The same requests also go through a simulated HA tracker (one distributor, no jitter), a real VictoriaMetrics with
\`-dedup.minScrapeInterval\` set to the scrape interval, and a model of Thanos' penalty algorithm. The last two store both
copies. VictoriaMetrics' result depends on the replicas' scrape offsets, which vary between runs.`,
    'Each cell shows missing intervals per series / duplicate samples per series / counters with a false reset.',
    table(['', ...(outcomes[0]?.copies.map(({ name }) => name) ?? [])], rows),
    `If the successor's clock is ahead, its first samples carry older values. Tandem leaves those out for up to 30 s
instead of letting counters fall.`,
    `A run fails if the store has a false counter reset, has a sample or stale marker that no replica sent, or skips one of
the forwarded replica's samples. It also fails on an avoidable step below half an interval or above one and a half (with
different clocks, one interval plus the difference). ${violations(outcomes)}`,
    `Measured on ${days.join(', ')}: ${machineText(environment)}, ${versions.join(', ')}.`,
  ];
  return { title: 'One fault, beside other methods', blocks, result: { environment, outcomes } };
}

function short(figure: number): string {
  return Number.isInteger(figure) ? String(figure) : figure.toFixed(2);
}
