// Tandem owes every page that the plain way has sent during the run. The run waits for them, and the judge misses them.
import type { Page } from './pager.ts';
import type { Way } from './plan.ts';
import { PERIOD } from './rules.ts';

/** The pages of one alert. */
export interface Alert extends Readonly<Record<Way, readonly Page[]>> {
  /** Its labels but the period. */
  readonly name: string;
  /** It is NaN for an alert that must never fire. */
  readonly period: number;
}

interface RunTimes {
  readonly beganMs: number;
  readonly endedMs: number;
}

export function alertsOf(pages: readonly Page[]): Alert[] {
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

/** What fires while the senders start may be over before Tandem has elected them. */
export function isMissedAtStart({ beganMs }: RunTimes, { plain, tandem }: Alert): boolean {
  return tandem.length === 0 && plain.some(({ atMs }) => atMs < beganMs);
}

/** Returns the plain way's first page that it fires, and its last that it has resolved, unless it fires again. */
export function owedPagesOf(run: RunTimes, alert: Alert): Page[] {
  const [first] = alert.plain;
  const last = alert.plain.at(-1);
  if (first === undefined || Number.isNaN(alert.period) || isMissedAtStart(run, alert)) return [];
  const pages = last?.status === 'resolved' ? [first, last] : [first];
  return pages.filter(({ atMs }) => atMs <= run.endedMs);
}

export function missingPagesOf(run: RunTimes, alert: Alert): Page[] {
  return owedPagesOf(run, alert).filter((owed) => !alert.tandem.some(({ status }) => status === owed.status));
}
