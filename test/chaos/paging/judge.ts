import { Excuses } from '@tandem/testing';

/** How much later than Alertmanager's a page may come. */
export const MAX_LATER_MS = 20_000;

/** What a pager has accepted about one alert. Times are Unix ms. */
export interface Page {
  readonly name: string;
  readonly status: string;
  readonly atMs: number;
}

export interface PagingRun {
  readonly tandem: readonly Page[];
  readonly alertmanager: readonly Page[];
  /** The alerts that have really ended, with the time. All others fire to the end of the run. */
  readonly ended: ReadonlyMap<string, number>;
  /** The alerts whose silence every instance has shown before they fired. */
  readonly silenced: ReadonlySet<string>;
}

export interface PagingVerdict {
  readonly violations: readonly string[];
  readonly excuses: Excuses;
  /** The longest that one of Tandem's pages came after Alertmanager's. */
  readonly latestMs: number;
}

/** Returns the time of the first page with a status about each alert. */
export function firstTimes(pages: readonly Page[], status: string): ReadonlyMap<string, number> {
  const latestFirst = pages.filter((page) => page.status === status).toSorted((a, b) => b.atMs - a.atMs);
  return new Map(latestFirst.map(({ name, atMs }) => [name, atMs]));
}

export function judgePaging({ tandem, alertmanager, ended, silenced }: PagingRun): PagingVerdict {
  const violations: string[] = [];
  const excuses = new Excuses();
  const paged = firstTimes(tandem, 'firing');
  const resolved = firstTimes(tandem, 'resolved');
  let latestMs = -Infinity;
  for (const [name, atMs] of firstTimes(alertmanager, 'firing')) {
    if (silenced.has(name)) {
      excuses.add('Alertmanager paged after it had lost a silence');
      continue;
    }
    const laterMs = (paged.get(name) ?? Infinity) - atMs;
    latestMs = Math.max(latestMs, laterMs);
    if (laterMs === Infinity) violations.push(`${name} never paged`);
    else if (laterMs > MAX_LATER_MS) violations.push(`${name} paged ${laterMs} ms after Alertmanager`);
  }
  for (const [name, atMs] of resolved) {
    if (atMs < (ended.get(name) ?? Infinity)) violations.push(`${name} was resolved while it fired`);
  }
  for (const name of paged.keys()) {
    if (silenced.has(name)) violations.push(`${name} paged although it was silenced`);
    if (ended.has(name) && !resolved.has(name)) violations.push(`${name} was never resolved`);
  }
  excuses.add('Tandem sent a notification again', tandem.length - paged.size - resolved.size);
  return { violations, excuses, latestMs };
}
