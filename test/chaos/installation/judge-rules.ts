// Judges recorded values by the store's own raw series, and pages by the truth and by those of the plain way.
import { TANDEM_KILLED } from './events.ts';
import type { Page } from './pager.ts';
import { isRight } from './recordings.ts';
import { PERIOD, periodicAlertsOf, periodSecondsOf, recordingRulesOf } from './rules.ts';
import { type Run, secondsOf } from './run.ts';
import type { Way } from './plan.ts';
import { World } from './world.ts';

/** How much later than the plain way's a page may be. */
export const LATER_MS = 15_000;

type Seen = Pick<
  Run,
  'plan' | 'originMs' | 'beganMs' | 'healthyUntilMs' | 'endedMs' | 'events' | 'recordings' | 'pages'
>;

export interface RulesOutcome {
  readonly evaluations: Readonly<Record<Way, { readonly compared: number; readonly wrong: number }>>;
  /** How much later each of Tandem's pages came. */
  readonly delaysMs: readonly number[];
  readonly findings: readonly string[];
}

/** @param isTimed whether the machine is idle enough for a late page to be a fault */
export function judgeRules(run: Seen, isTimed: boolean): RulesOutcome {
  const countOf = (way: Way): RulesOutcome['evaluations'][Way] => {
    const own = run.recordings.filter((each) => each.way === way);
    return { compared: own.length, wrong: own.filter((each) => !isRight(each)).length };
  };
  const alerts = alertsOf(run);
  const delays = alerts.flatMap((alert) => delaysOf(run, alert));
  const late = delays.filter(({ laterMs }) => laterMs > LATER_MS);
  // What fires and resolves while a busy machine stalls pages nobody.
  const hasStalled = !isTimed && late.length > 0;
  const findings = [
    ...recordingFindings(run),
    ...alerts.flatMap((alert) => falsePagesOf(run, alert)),
    ...(hasStalled ? [] : alerts).flatMap((alert) => missingPagesOf(run, alert, alerts, isTimed)),
    ...(isTimed ? late : []).map(({ what, laterMs }) => `${what} came ${laterMs} ms after the plain way's page`),
    ...silentAlertsOf(run, alerts),
  ];
  const evaluations = { tandem: countOf('tandem'), plain: countOf('plain') };
  return { evaluations, delaysMs: delays.map(({ laterMs }) => laterMs), findings };
}

function recordingFindings({ plan, recordings, originMs, healthyUntilMs }: Seen): string[] {
  const own = recordings.filter(({ way }) => way === 'tandem');
  const wrong = own
    .filter((each) => !isRight(each))
    .map(({ rule, cluster, atMs, recorded, computed }) => {
      const values = `${JSON.stringify(recorded)}, and the raw series give ${JSON.stringify(computed)}`;
      return `${rule}{${cluster}} at ${secondsOf(atMs, originMs)} s is ${values}`;
    });
  const stopped = recordingRulesOf(plan).filter(
    ({ record }) => !own.some(({ rule, atMs }) => rule === record && atMs > healthyUntilMs),
  );
  return [...wrong, ...stopped.map(({ record }) => `${record} has no result after the healthy phase`)];
}

/** The pages of one alert. */
interface Alert extends Readonly<Record<Way, readonly Page[]>> {
  /** Its labels but the period. */
  readonly name: string;
  /** It is NaN for an alert that must never fire. */
  readonly period: number;
}

function alertsOf({ pages }: Seen): Alert[] {
  const alerts = new Map<string, Alert>();
  for (const page of pages) {
    const { alertname = '', cluster = '', [PERIOD]: period } = page.labels;
    const name = `${alertname}{${cluster}}`;
    const key = `${name} ${period ?? ''}`;
    const known = alerts.get(key) ?? { name, period: Number(period), tandem: [], plain: [] };
    alerts.set(key, { ...known, [page.way]: [...known[page.way], page] });
  }
  return [...alerts.values()];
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

/** Returns the plain way's first page that it fires, and its last that it has resolved, unless it fires again. */
function plainPagesOf({ beganMs }: Seen, { plain, period }: Alert): Page[] {
  const [first] = plain;
  const last = plain.at(-1);
  // What fires while the senders start may be over before Tandem has elected them.
  if (first === undefined || first.atMs < beganMs || Number.isNaN(period)) return [];
  return last?.status === 'resolved' ? [first, last] : [first];
}

function missingPagesOf(run: Seen, alert: Alert, all: readonly Alert[], isTimed: boolean): string[] {
  // An alert resolves when the next one begins, whose page may overtake that.
  const hasGoneOn = (periods: number): boolean =>
    all.some(
      ({ name, period, tandem }) => name === alert.name && period >= alert.period + periods && tandem.length > 0,
    );
  return plainPagesOf(run, alert).flatMap((page, index) => {
    const isDue = hasGoneOn(index + 1) || (isTimed && dueFrom(run, page) + LATER_MS < run.endedMs);
    const isPaged = alert.tandem.some(({ status }) => status === page.status);
    return isDue && !isPaged ? `the plain way's ${describe(run, alert, page)} never came from Tandem` : [];
  });
}

function delaysOf(run: Seen, alert: Alert): { readonly what: string; readonly laterMs: number }[] {
  return plainPagesOf(run, alert).flatMap((theirs) => {
    const ours = alert.tandem.find(({ status }) => status === theirs.status);
    return ours === undefined ? [] : { what: describe(run, alert, ours), laterMs: ours.atMs - dueFrom(run, theirs) };
  });
}

/** A Tandem that is killed pages once it is back. */
function dueFrom({ events }: Seen, { atMs }: Page): number {
  const outage = events.find(
    ({ name, fromMs, toMs }) => name === TANDEM_KILLED && fromMs < atMs + LATER_MS && atMs < toMs,
  );
  return outage?.toMs ?? atMs;
}

/** The comparison is worth nothing unless both ways have paged and resolved each kind of alert. */
function silentAlertsOf({ plan }: Seen, alerts: readonly Alert[]): string[] {
  return periodicAlertsOf(plan).flatMap((rule) =>
    (['tandem', 'plain'] as const)
      .filter((way) => !alerts.some((alert) => alert.name.startsWith(`${rule}{`) && alert[way].length > 1))
      .map((way) => `${rule} has never fired and resolved in the way "${way}"`),
  );
}
