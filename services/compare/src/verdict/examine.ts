// Counts everything, and then reads and judges what differs and a random sample.
import type { ComparedSeries, Span } from '../judge/copy.ts';
import { lacksOf } from '../judge/judge.ts';
import { Census } from '../sample/census.ts';
import { type Part, seriesIn } from '../sample/parts.ts';
import { type Queries, selectorsOf } from '../sample/queries.ts';
import { Sample } from '../sample/sample.ts';
import { metricOf, type Selector } from '../servers/selectors.ts';
import type { WriteEntry } from '../servers/sender.ts';
import type { Sides } from '../servers/sides.ts';
import { Judgement } from './judgement.ts';
import { Witnesses } from './witnesses.ts';

export interface ExaminationTask {
  readonly range: Span;
  readonly nowMs: number;
  readonly match: readonly Selector[];
  readonly queries: Queries | undefined;
  readonly maxSeries: number;
  readonly seed: number;
  /** @param share from 0 to 1 */
  readonly onProgress: (share: number, doing: string) => void;
}

export interface Examination {
  readonly sides: Sides;
  /** The entry whose relabeling was applied. */
  readonly entry: WriteEntry | undefined;
  readonly census: Census;
  readonly judgement: Judgement;
  /** It begins later than the task's if the store does. */
  readonly range: Span;
  readonly isCut: boolean;
  /** The number of series that the store lacks or has twice, and that were not read. */
  readonly unreadSuspects: number;
}

export async function examine(
  task: ExaminationTask,
  sides: Sides,
  entry: WriteEntry | undefined,
): Promise<Examination> {
  const { maxSeries, nowMs, onProgress } = task;
  const census = new Census(sides, task.seed, maxSeries);
  const selectors = selectorsOf(task.match, task.queries).map((selector) => sides.naming.withoutIgnored(selector));
  for (const [done, selector] of selectors.entries())
    await census.count(selector, (share) => onProgress((done + share) / selectors.length / 2, 'counting'));

  const sample = new Sample(sides, (series) =>
    onProgress(Math.min(1, 0.5 + series / maxSeries / 2), `${series} series read`),
  );
  const suspects = [...census.suspects];
  const uneven = census.unevenTargets(Math.floor(maxSeries / 5));
  const first = [
    ...(await sample.read([...take(suspects, maxSeries / 5), ...uneven])),
    ...(await sample.read(census.draw.parts(sides, maxSeries - seriesIn(uneven)))),
  ];
  const lateMs = lateStartOf(first, task.range);
  const range = { fromMs: lateMs ?? task.range.fromMs, toMs: task.range.toMs };
  const judgement = new Judgement({ sides, range, nowMs, witnesses: new Witnesses(sides) });
  await judgement.add(first);
  // One finding decides the verdict, but a pass needs every difference explained.
  while (suspects.length > 0 && judgement.faulty.size === 0 && !sample.isCut)
    await judgement.add(await sample.read(take(suspects, maxSeries)));
  const unreadSuspects = seriesIn(suspects) + census.unread.overBudget;
  return { sides, entry, census, judgement, range, unreadSuspects, isCut: sample.isCut };
}

/** Removes parts from the front of a list until they have `count` series. */
function take(parts: Part[], count: number): readonly Part[] {
  let series = 0;
  const last = parts.findIndex(({ wanted }) => (series += wanted.length) >= count);
  return parts.splice(0, last === -1 ? parts.length : last + 1);
}

/** Returns when the store's first sample came, if the references had samples well before. It may be new, or have been down. */
function lateStartOf(all: readonly ComparedSeries[], range: Span): number | undefined {
  const shared = all.filter(({ references, stored }) => references.length > 0 && stored.length > 0);
  // Other series may have timestamps that are older than their scrape.
  const ups = shared.filter((series) => metricOf(series) === 'up');
  const firstMs = (ups.length > 0 ? ups : shared)
    .flatMap(({ stored }) => stored)
    .reduce((least, { timesMs }) => Math.min(least, timesMs[0] ?? Infinity), Infinity);
  const before = { fromMs: range.fromMs, toMs: Math.min(firstMs - 1, range.toMs) };
  return shared.some(({ stored, references }) => lacksOf(stored, references, before).length > 0) ? firstMs : undefined;
}
