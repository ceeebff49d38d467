import { table } from '../../report/markdown.ts';
import { titleOf } from '../report.ts';
import { type IngestMemoryResult, type MemoryRun } from './result.ts';

const MIB = 1_048_576;

export function renderIngestMemory({ settings, subjects, runs }: IngestMemoryResult): string {
  const rows = runs.map((run) => [
    `${subjects.find(({ id }) => id === run.subject)?.title ?? run.subject}: ${titleOf(run.workload)}`,
    (run.wallSeconds / 60).toFixed(1),
    (run.samples / 1e6).toFixed(0),
    mebibytes(run.peakBytes),
    ...run.fifthsBytes.map(mebibytes),
    mebibytes(growthOf(run)),
  ]);
  return [
    '## Ingest: memory over time',
    `Anonymous memory of a process at saturation (${settings.connections} connections), seen each second, MiB.`,
    table(['', 'minutes', 'M samples', 'peak', '1st fifth', '2nd', '3rd', '4th', 'last', 'growth'], rows),
    'Medians of the fifths of the time; `growth` is from the second to the last: in the first a process gets to its usual size.',
    subjects
      .map(
        ({ title, version, settings: set }) =>
          `- ${title}, version ${version}: ${set.map((text) => `\`${text}\``).join(', ')}`,
      )
      .join('\n'),
  ].join('\n\n');
}

/** Returns the growth in bytes from the second to the last fifth of the run. */
export function growthOf({ fifthsBytes }: Pick<MemoryRun, 'fifthsBytes'>): number {
  return (fifthsBytes[4] ?? Number.NaN) - (fifthsBytes[1] ?? Number.NaN);
}

function mebibytes(bytes: number): string {
  // Adding 0 turns −0 into 0.
  return String(Math.round(bytes / MIB) + 0);
}
