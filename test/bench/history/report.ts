import { table } from '../report/markdown.ts';
import { decisionsOf } from './month.ts';
import { type HistoryResult } from './result.ts';

const MIB = 1_048_576;

type Start = HistoryResult['starts'][number];

const ROWS: readonly (readonly [title: string, value: (start: Start) => string])[] = [
  ['records in the log, MiB', ({ bytes }) => (bytes / MIB).toFixed(0)],
  ['listens after, s', ({ listeningMs }) => seconds(listeningMs)],
  ['groups tick after, s', ({ tickingMs }) => seconds(tickingMs)],
  ['every decision is found after, s', ({ completeMs }) => seconds(completeMs)],
  ['CPU until then, s', ({ cpuSeconds }) => cpuSeconds.toFixed(1)],
  ['longest answer of `/-/healthy` until then, ms', ({ longestAnswerMs }) => longestAnswerMs.toFixed(0)],
  ['memory of its own, at most, MiB', ({ peakMemoryBytes }) => (peakMemoryBytes / MIB).toFixed(0)],
  ['index, by its own estimate, MiB', ({ index }) => (index.bytes / MIB).toFixed(0)],
  ['index reaches back, days', ({ index }) => index.days.toFixed(1)],
];

export function renderHistory({ shape, starts }: HistoryResult): string {
  const { days, groups, alertsOfGroup, replacedADay } = shape;
  const queries = starts.at(-1)?.queries ?? [];
  return [
    '## Alerts: a month of decisions',
    `\`tandem alerts\` is started with an empty log, and with the ${decisionsOf(shape)} decisions that three instances write in ${days} days while
${groups} groups of ${alertsOfGroup} alerts fire all the time, of which ${replacedADay} is another one each day. Embedded log, which the system has in its memory.`,
    table(
      ['decisions', ...starts.map(({ decisions }) => String(decisions))],
      ROWS.map(([title, value]) => [title, ...starts.map(value)]),
    ),
    '`GET /api/v2/tandem/notifications` then, with 100 decisions a page:',
    table(
      ['', 'median ms', 'longest ms'],
      queries.map(({ what, medianMs, longestMs }) => [what, medianMs.toFixed(1), longestMs.toFixed(1)]),
    ),
  ].join('\n\n');
}

function seconds(ms: number): string {
  return (ms / 1000).toFixed(1);
}
