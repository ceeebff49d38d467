// Looks for the trace that an overtaken request leaves in a stream (SPEC.md, "Catching up").
import { HOLE_INTERVALS } from '@tandem/prometheus/series';
import { inTurn } from '@tandem/runtime/time';

import type { Moment } from '../moment.ts';
import type { OutputView } from '../output-view.ts';
import type { Cohort } from '../sent/cohorts.ts';
import { mayReorder } from '../situation.ts';
import { withShownPace } from './pace.ts';

/** Checks whether some series that keeps an interval lacks a sample of a replica that is catching up. */
export async function hasOpenHole({ open, view, options }: Moment): Promise<boolean> {
  for (const target of open.all.values()) {
    if (!target.isUnsettled || target.standing.kind === 'relayed') continue;
    // Nobody knows what such a target lacks.
    if (!target.isLoaded) return true;
    target.trim(view);
    const cohorts = await inTurn(() => target.cohorts(view), options.clock);
    if (cohorts.some((cohort) => lacksSample(target.key, cohort, view))) return true;
  }
  return false;
}

function lacksSample(key: number, cohort: Cohort, view: OutputView): boolean {
  const { table } = view;
  // The rest of a long backlog can leave a series so far behind that it counts as new.
  const isLeftBehind = (row: number): boolean => !view.isLive(row) && !table.hasEnded(row) && table.intervalMs(row) > 0;
  const isContinued = (row: number): boolean =>
    [...cohort.copies.values()].some((scrapes) => (scrapes.at(-1)?.timeMs ?? 0) > table.lastMs(row));
  if (view.kindsOf(key, cohort).rows.some((row) => isLeftBehind(row) && isContinued(row))) return true;
  const emitted = withShownPace(view.describe(key, cohort), cohort.copies, view.scrapeIntervalMs(key));
  const { isRunning, isSteady, lastMs, intervalMs, series } = emitted;
  if (!isRunning || !isSteady) return false;
  return [...cohort.copies].some(([replica, scrapes]) => {
    const next = scrapes.find(({ timeMs }) => timeMs > lastMs);
    if (next === undefined || !mayReorder(view.situation, replica)) return false;
    return next.timeMs > lastMs + HOLE_INTERVALS * intervalMs || next.samples < series;
  });
}
