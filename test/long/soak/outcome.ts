import { Excuses } from '@tandem/testing';

import { MIB } from '../../harness/measure/process-usage.ts';
import { DAY_MS, DAYS, END_MS, HOUR_MS, OUTAGE, overlaps, type Period } from './plan.ts';
import type { Run } from './run.ts';
import { fallsSick, isSilenced, lifeOf, POD_EVERY_MS } from './world.ts';

/** The third day is the last before the outage, and long windows and tombstones have filled up by then. */
const SETTLED_DAY = 3;
/** A silence is kept for five days after its end. */
const SILENCES_SETTLED_DAY = 6;
/** Rules have caught up this long after the last refused write. */
const CATCH_UP_MS = HOUR_MS;

export interface Curve {
  readonly name: string;
  readonly unit: 'bytes' | 'count';
  /** The mean of each day. */
  readonly days: readonly number[];
}

export interface Outcome {
  readonly curves: readonly Curve[];
  readonly checked: { readonly pages: number; readonly windows: number };
  readonly findings: readonly string[];
  readonly excuses: Excuses;
}

export function soakOutcomeOf(run: Run): Outcome {
  const { books, countedLost, refusedPosts } = run;
  const curves = curvesOf(run);
  const { refusing } = books;
  const troubled = refusing && { fromMs: refusing.fromMs, toMs: refusing.toMs + CATCH_UP_MS };
  const isCalm = (period: Period): boolean => troubled === undefined || !overlaps(period, troubled);
  const pages = expectedPages(isCalm);
  const paged = new Set(books.pages);
  const windows = books.windows.filter(({ atMs }) => isCalm({ fromMs: atMs - DAY_MS, toMs: atMs }));
  const uncounted = books.missing.length > countedLost ? books.missing : [];
  const silenced = books.pages.filter((page) => isSilenced(podOf(page)));
  // While no samples come, the alert of a rule is held, and may outlast its silence.
  const inSpiteOfSilence = silenced.filter((page) => page.startsWith('Starting') || isCalm(lifeOf(podOf(page))));
  const findings = [
    ...curves.flatMap(growthOf),
    ...(refusing === undefined ? ['the log never filled'] : []),
    ...(refusing !== undefined && (refusing.fromMs < OUTAGE.fromMs || refusing.toMs > OUTAGE.toMs + CATCH_UP_MS)
      ? ['writes were refused while the store was there']
      : []),
    ...some(uncounted, `acknowledged samples never reached the store, and Tandem counted ${countedLost}`),
    ...some(books.surplus, 'samples reached the store from both replicas, or were never acknowledged'),
    ...some(refusedPosts, 'alerts or silences were refused'),
    ...some(
      pages.filter((page) => !paged.has(page)),
      'pages never came',
    ),
    ...some(inSpiteOfSilence, 'pages came in spite of a silence'),
    ...some(
      windows.flatMap(({ atMs, result, stored }) => (result === stored ? [] : `${result} for ${stored} at ${atMs} ms`)),
      'results of the long window differ from the store',
    ),
    ...(windows.some(({ atMs }) => atMs > END_MS - HOUR_MS) ? [] : ['the long window has no result at the end']),
  ];
  const excuses = new Excuses();
  const owed = new Set(pages);
  const unowed = expectedPages(() => true).filter((page) => !owed.has(page) && !paged.has(page));
  excuses.add('no page of a rule while the log was full', unowed.length);
  excuses.add('a page of a held alert that outlasted its silence', silenced.length - inSpiteOfSilence.length);
  excuses.add('a result whose window has the full log in it', books.windows.length - windows.length);
  excuses.add('a lost sample that Tandem has counted', books.missing.length - uncounted.length);
  return { curves, checked: { pages: pages.length, windows: windows.length }, findings, excuses };
}

function podOf(page: string): number {
  return Number(/pod-(\d+)/u.exec(page)?.[1]);
}

function curvesOf({ readings }: Run): readonly Curve[] {
  const meanOf = (name: string, day: number): number => {
    const own = readings.filter(({ atMs }) => Math.ceil(atMs / DAY_MS) === day);
    return own.reduce((sum, { values }) => sum + (values[name] ?? NaN), 0) / own.length;
  };
  return Object.keys(readings.at(-1)?.values ?? {}).map((name) => ({
    name,
    unit: name === 'descriptors' || name === 'files' ? 'count' : 'bytes',
    days: Array.from({ length: DAYS }, (_, before) => meanOf(name, before + 1)),
  }));
}

/** What grows steadily from nothing is more than twice as large on the last day as on the third. */
function growthOf({ name, days }: Curve): readonly string[] {
  const day = name === 'silences' ? SILENCES_SETTLED_DAY : SETTLED_DAY;
  const settled = days[day - 1] ?? NaN;
  const last = days.at(-1) ?? NaN;
  if (last - settled <= allowanceOf(name, settled)) return [];
  return [`${name} does not level off: ${Math.round(settled)} on day ${day}, and ${Math.round(last)} on the last`];
}

function allowanceOf(name: string, settled: number): number {
  // The pods of one week do not fill the caches that the report names.
  if (name === 'main heap') return 5 * MIB;
  if (name === 'rules heap') return MIB;
  if (name === 'descriptors') return 4;
  if (name === 'silences') return settled / 10;
  return settled / 4 + (name === 'files' ? 0 : 4096);
}

/** The alert from outside must page on a full disk too. That of a rule needs samples. */
function expectedPages(isCalm: (period: Period) => boolean): readonly string[] {
  const pods = Array.from({ length: END_MS / POD_EVERY_MS }, (_, before) => before + 1);
  return pods
    .filter((pod) => fallsSick(pod) && !isSilenced(pod) && lifeOf(pod).toMs <= END_MS)
    .flatMap((pod) => (isCalm(lifeOf(pod)) ? ['Starting', 'Sick'] : ['Starting']).map((name) => `${name} pod-${pod}`))
    .flatMap((alert) => [`${alert} firing`, `${alert} resolved`]);
}

function some(cases: readonly string[], what: string): readonly string[] {
  return cases.length === 0 ? [] : [`${cases.length} ${what}, such as ${cases.slice(0, 3).join(', ')}`];
}
