import { floorText, judgeFloor } from '@tandem/testing';

import type { Span } from '../../../harness/data/samples.ts';
import type { Election } from './history.ts';
import { type LiveRates, liveRates } from './rates.ts';
import type { LiveRun } from './run.ts';
import { type LiveSeries, seriesOf } from './series.ts';
import { INSTANCES } from './targets.ts';

export interface LiveOutcome {
  /** The cluster. */
  readonly id: string;
  readonly title: string;
  readonly sender: string;
  readonly windowMs: number;
  readonly watched: Span;
  readonly elections: readonly Election[];
  /** Both have one entry for each instance. */
  readonly tandem: readonly LiveRates[];
  readonly tracker: readonly LiveRates[];
  readonly findings: readonly string[];
  readonly series: readonly LiveSeries[];
}

const WINDOW_INTERVALS = 4;
/** What arrives this shortly before the end may still be on its way. */
const UNDECIDED_MS = 60_000;
/** The commits of dedup and forward, and the request to the store, may take this long on a busy machine. */
const COMMIT_MS = 5000;

export function liveOutcomeOf(run: LiveRun): LiveOutcome {
  const { event, senderVersion, watched, history } = run;
  const series = seriesOf(run);
  const counters = series.filter(({ isCounter }) => isCounter);
  const windowMs = WINDOW_INTERVALS * event.intervalMs;
  const findings = judgeFloor({ series, untilMs: watched.toMs - UNDECIDED_MS, commitMs: COMMIT_MS }).map(floorText);
  if (counters.length !== INSTANCES.length)
    findings.push(`the pair sent ${counters.length} of ${INSTANCES.length} counters`);
  if (history.elections.findLast(({ sinceMs }) => sinceMs <= watched.fromMs)?.replica !== 'a')
    findings.push('replica a was not elected when the event began');
  return {
    id: event.cluster,
    title: event.title,
    sender: `${event.sender === 'prometheus' ? 'Prometheus' : 'vmagent'} ${senderVersion}`,
    windowMs,
    watched,
    elections: history.elections,
    tandem: counters.map(({ stored }) => liveRates(stored, windowMs, watched)),
    tracker: counters.map(({ tracked }) => liveRates(tracked, windowMs, watched)),
    findings,
    series,
  };
}
