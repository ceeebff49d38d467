import { describeMachine, machineText } from '@tandem/testing';

import { mebibytes, table, violations } from '../../harness/report/markdown.ts';
import type { Report } from '../../harness/report/report.ts';
import type { ExplosionOutcome } from './outcome.ts';
import { type ExplosionPlan, FLOOD_MS, MINUTE_MS } from './plan.ts';

export function explosionReport({ log, series }: ExplosionPlan, outcome: ExplosionOutcome): Report {
  const { usage, delays, recoveries, peakLoad, findings } = outcome;
  const machine = describeMachine();
  const measuredAt = new Date().toISOString();
  const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
  const blocks = [
    `One tenant's pair has an id in a label for ${FLOOD_MS / MINUTE_MS} minutes, and grows to ${series} series. The tenant
\`near\` shares its partition, and \`far\` does not. The load average rose to ${peakLoad.toFixed(1)}.`,
    table(
      ['container', 'peak MiB', 'last MiB'],
      usage.map(({ name, peakBytes, lastBytes }) => [name, mebibytes(peakBytes), mebibytes(lastBytes)]),
    ),
    table(
      ['longest delay', 'before the flood', 'from then on'],
      delays.map(({ signal, calmMs, floodMs }) => [signal, seconds(calmMs), seconds(floodMs)]),
    ),
    table(
      ['as before', 'after the flood'],
      recoveries.map(({ what, afterMs }) => [`\`${what}\``, seconds(afterMs)]),
    ),
    violations([{ id: log, findings }]),
    `Measured on ${measuredAt.slice(0, 10)}: ${machineText(machine)}.`,
  ];
  return { title: `An explosion, ${log}`, blocks, result: { machine, measuredAt, series, ...outcome } };
}
