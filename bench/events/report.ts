import type { Environment } from '@tandem/system-tests/harness/measure/machine';
import { MIB } from '@tandem/system-tests/harness/measure/process-usage';
import { mebibytes, table } from '@tandem/system-tests/harness/report/markdown';

import type { ClustersShape } from './clusters.ts';
import type { DedupCounts } from './dedup-counts.ts';
import type { EventId } from './events.ts';
import { SERIES_PER_POD } from './exporter.ts';
import type { Faults } from './judge.ts';
import type { Figures } from './readings.ts';

export interface EventRow extends Figures, Faults, DedupCounts {
  readonly event: EventId | 'warm-up' | 'healthy';
  readonly program: string;
  readonly unended: number;
}

export interface EventsRun extends ClustersShape {
  readonly rows: readonly EventRow[];
  /** What the benchmark's own process took, with its senders and stores. */
  readonly ownCores: number;
}

/** The contents of `results/events.json`. */
export interface EventsResult {
  readonly benchmark: 'events';
  readonly environment: Environment;
  readonly warmUpSeconds: number;
  readonly seconds: number;
  readonly limitMib: number | undefined;
  readonly runs: readonly EventsRun[];
}

type Columns = Readonly<Record<string, (row: EventRow, healthy: EventRow | undefined) => string>>;

const ABSENT = '–';

const COSTS: Columns = {
  'MiB: start → peak': (row) => `${mebibytes(row.startMemoryBytes)} → ${mebibytes(row.peakMemoryBytes)}`,
  'peak ÷': (row, healthy) => divided(row.peakMemoryBytes, healthy?.peakMemoryBytes, 2),
  'CPU %': (row) => (100 * row.cores).toFixed(1),
  'CPU ÷': (row, healthy) => divided(row.cores, healthy?.cores, 2),
  'busiest 15 s ÷': (row, healthy) => divided(row.peakCores, healthy?.peakCores, 2),
  'MiB read again': (row) => divided(row.rereadBytes, MIB, 1),
  elections: (row) => String(row.elections ?? ABSENT),
  deaths: (row) => String(row.deaths),
};

const DELIVERY: Columns = {
  'oldest pod s': (row) => divided(row.oldestPodMs, 1000, 0),
  'current after s': (row) => (row.currentAfterMs === undefined ? 'never' : divided(row.currentAfterMs, 1000, 0)),
  'neighbour s': (row) => divided(row.neighbourMs, 1000, 1),
  'sender waits s': (row) => divided(row.senderWaitMs, 1000, 1),
  gaps: (row) => String(row.gaps),
  doubles: (row) => String(row.doubles),
  repeats: (row) => String(row.repeats),
  unended: (row) => String(row.unended),
};

export function renderEvents({ warmUpSeconds, seconds, limitMib, runs }: EventsResult): readonly string[] {
  const limit = limitMib === undefined ? '' : ` Tandem is killed above ${limitMib} MiB.`;
  return [
    `The healthy minute follows a warm-up of ${warmUpSeconds} s. Each event is measured until ${seconds} s after its last
step, or longer while a store is behind.${limit} "÷" is the ratio to the same figure of the healthy minute, and
"${ABSENT}" means that the program has not shown the metric.`,
    ...runs.flatMap(({ clusters, pods, shards, rows, ownCores }) => [
      `### ${(pods * SERIES_PER_POD).toLocaleString('en')} series in ${clusters === 1 ? 'one pair' : `${clusters} pairs`}`,
      `A replica has ${shards === 1 ? 'one shard' : `${shards} shards`}. The senders and stores took
${(100 * ownCores).toFixed(0)} % of a core.`,
      ...eventTables(rows),
    ]),
  ];
}

/** @param all the rows among which the healthy minutes are */
export function eventTables(shown: readonly EventRow[], all = shown): readonly string[] {
  return [COSTS, DELIVERY].map((columns) =>
    table(
      ['event', ...Object.keys(columns)],
      shown.map((row) => {
        const healthy = all.find(({ event, program }) => event === 'healthy' && program === row.program);
        return [`${row.event}: ${row.program}`, ...Object.values(columns).map((cell) => cell(row, healthy))];
      }),
    ),
  );
}

function divided(value: number | undefined, by: number | undefined, digits: number): string {
  return value === undefined || by === undefined ? ABSENT : (value / by).toFixed(digits);
}
