// Judges recorded values by the store's own raw series, and pages by the truth and by those of the plain way.
import { Excuses } from '@tandem/testing';

import { outageOf } from './events.ts';
import { type Alert, alertsOf, isMissedAtStart, missingPagesOf, owedPagesOf } from './owed-pages.ts';
import type { Page } from './pager.ts';
import { clustersOf, isRight } from './recordings.ts';
import { periodicAlertsOf, periodSecondsOf, recordingRulesOf } from './rules.ts';
import { type Run, secondsOf } from './run.ts';
import type { Way } from './plan.ts';
import { World } from './world.ts';

/** How much later than the plain way's a page may be. */
export const LATER_MS = 15_000;

type Seen = Pick<Run, 'plan' | 'originMs' | 'beganMs' | 'endedMs' | 'events' | 'recordings' | 'pages'>;

export interface RulesOutcome {
  readonly evaluations: Readonly<Record<Way, { readonly compared: number; readonly wrong: number }>>;
  /** How much later each of Tandem's pages came. */
  readonly delaysMs: readonly number[];
  readonly findings: readonly string[];
  readonly excuses: Excuses;
}

/** @param isTimed whether the machine is idle enough for a late page to be a fault. A missing one always is. */
export function judgeRules(run: Seen, isTimed: boolean): RulesOutcome {
  const countOf = (way: Way): RulesOutcome['evaluations'][Way] => {
    const own = run.recordings.filter((each) => each.way === way);
    return { compared: own.length, wrong: own.filter((each) => !isRight(each)).length };
  };
  const alerts = alertsOf(run.pages);
  const delays = alerts.flatMap((alert) => delaysOf(run, alert));
  const late = delays.filter(({ laterMs }) => laterMs > LATER_MS);
  const excuses = new Excuses();
  if (!isTimed) excuses.add(`a page over ${LATER_MS / 1000} s late on a busy machine`, late.length);
  excuses.add('a page that waited for a killed Tandem', delays.filter(({ hasWaited }) => hasWaited).length);
  excuses.add('an alert that began before all senders ran', alerts.filter((each) => isMissedAtStart(run, each)).length);
  const findings = [
    ...recordingFindings(run),
    ...alerts.flatMap((alert) => falsePagesOf(run, alert)),
    ...alerts.flatMap((alert) => lostPagesOf(run, alert)),
    ...(isTimed ? late : []).map(({ what, laterMs }) => `${what} came ${laterMs} ms after the plain way's page`),
    ...silentAlertsOf(run, alerts),
  ];
  const evaluations = { tandem: countOf('tandem'), plain: countOf('plain') };
  return { evaluations, delaysMs: delays.map(({ laterMs }) => laterMs), findings, excuses };
}

function recordingFindings({ plan, recordings, originMs, endedMs }: Seen): string[] {
  const own = recordings.filter(({ way }) => way === 'tandem');
  const wrong = own
    .filter((each) => !isRight(each))
    .map(({ rule, cluster, atMs, recorded, computed }) => {
      const values = `${JSON.stringify(recorded)}, and the raw series give ${JSON.stringify(computed)}`;
      return `${rule}{${cluster}} at ${secondsOf(atMs, originMs)} s is ${values}`;
    });
  const last = own.filter(({ atMs }) => atMs >= endedMs - plan.intervalMs);
  const stopped = recordingRulesOf(plan).flatMap(({ record, expr }) =>
    clustersOf(plan, expr)
      .filter((name) => !last.some(({ rule, cluster }) => rule === record && cluster === name))
      .map((name) => `${record}{${name}} has no result at the end of the run`),
  );
  return [...wrong, ...stopped];
}

function describe({ originMs }: Seen, { name, period }: Alert, { status, atMs }: Page): string {
  return `"${status}" for ${name}${Number.isNaN(period) ? '' : ` ${period}`} at ${secondsOf(atMs, originMs)} s`;
}

function falsePagesOf(run: Seen, alert: Alert): string[] {
  const world = new World(run.plan, run.originMs);
  return alert.tandem.flatMap((page, index) => {
    const what = describe(run, alert, page);
    if (Number.isNaN(alert.period)) return `${what} is false`;
    if (page.status !== ['firing', 'resolved'][index]) return `${what} is one too many`;
    const isOver = world.clock(page.atMs) >= (alert.period + 1) * periodSecondsOf(run.plan);
    return page.status === 'resolved' && !isOver ? `${what} came while it still held` : [];
  });
}

function lostPagesOf(run: Seen, alert: Alert): string[] {
  return missingPagesOf(run, alert).map(
    (page) => `the plain way's ${describe(run, alert, page)} never came from Tandem`,
  );
}

interface PageDelay {
  readonly what: string;
  readonly laterMs: number;
  /** Whether the delay counts from the end of Tandem's outage. */
  readonly hasWaited: boolean;
}

function delaysOf(run: Seen, alert: Alert): PageDelay[] {
  return owedPagesOf(run, alert).flatMap((theirs) => {
    const ours = alert.tandem.find(({ status }) => status === theirs.status);
    if (ours === undefined || theirs.atMs < run.beganMs) return [];
    const dueMs = dueFrom(run, theirs);
    return { what: describe(run, alert, ours), laterMs: ours.atMs - dueMs, hasWaited: dueMs > theirs.atMs };
  });
}

/** A Tandem that is killed pages once it is back. */
function dueFrom({ events }: Seen, { atMs }: Page): number {
  const outage = outageOf(events);
  return outage !== undefined && outage.fromMs < atMs + LATER_MS ? Math.max(atMs, outage.toMs) : atMs;
}

/** The comparison is worth nothing unless both ways have paged and resolved each kind of alert. */
function silentAlertsOf({ plan }: Seen, alerts: readonly Alert[]): string[] {
  return periodicAlertsOf(plan).flatMap((rule) =>
    (['tandem', 'plain'] as const)
      .filter((way) => !alerts.some((alert) => alert.name.startsWith(`${rule}{`) && alert[way].length > 1))
      .map((way) => `${rule} has never fired and resolved in the way "${way}"`),
  );
}
