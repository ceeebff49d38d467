// At every moment, an alert is held only while a page says that its cluster is silent, and every such page is true.
import type { Post } from '../pager.ts';
import type { Difference } from './difference.ts';
import { alertOf, changesIn, PROMPT, SILENT } from './judge-pages.ts';
import type { DifferentialRun } from './play.ts';
import { INTERVAL } from './rules.ts';
import { backAt, type Cluster, END, hasStopped, RETIRED_AFTER, RETIRED_AGAIN_AFTER, STEP } from './world.ts';

/** A silence is paged after this many seconds. Until then, alerts wait for its end. */
const SILENT_AFTER = 120;
const MOMENTS = Array.from({ length: END / STEP }, (_, step) => (step + 1) * STEP);

export function* judgeSilence(run: DifferentialRun): Iterable<Difference> {
  yield* unannouncedHolds(run);
  yield* falseSilences(run);
}

function* unannouncedHolds(run: DifferentialRun): Iterable<Difference> {
  for (const [alert, changes] of changesIn(run)) {
    const [, name] = alert.split(' ');
    const cluster = run.clusters.find((each) => each.name === name);
    const pages = run.pages.filter((page) => alertOf(page) === alert);
    const heldAt = MOMENTS.find((now) => {
      const last = pages.findLast(({ at }) => at <= now);
      const wanted = changes.findLast(({ at }) => at + PROMPT < now);
      const isOwed = wanted !== undefined && wanted.at > (last?.at ?? 0) && wanted.isFiring !== Boolean(last?.isFiring);
      if (!isOwed || isRetiredAt(now, cluster) || isCalledSilent(name, now, run.pages)) return false;
      const since = cluster !== undefined && isAwayAt(now, cluster) ? cluster.from : wanted.at;
      return now > since + SILENT_AFTER + PROMPT;
    });
    if (heldAt !== undefined) yield { what: `${alert} is held at ${heldAt} s, and no page says that it is silent` };
  }
}

function* falseSilences({ pages, clusters }: DifferentialRun): Iterable<Difference> {
  for (const name of new Set(pages.filter((page) => page.name === SILENT).map(({ cluster }) => cluster))) {
    const cluster = clusters.find((each) => each.name === name);
    const falseAt = MOMENTS.find((now) => isCalledSilent(name, now, pages) && !mayBeCalledSilent(now, cluster));
    if (falseAt !== undefined) yield { what: `${name} is called silent at ${falseAt} s` };
  }
}

function isCalledSilent(name: string | undefined, now: number, pages: readonly Post[]): boolean {
  return pages.findLast((page) => page.name === SILENT && page.cluster === name && page.at <= now)?.isFiring === true;
}

/** Its last request can be an interval older than its trouble. */
function mayBeCalledSilent(now: number, cluster: Cluster | undefined): boolean {
  if (cluster === undefined || now < cluster.from + SILENT_AFTER - INTERVAL) return false;
  if (cluster.trouble === 'is cut off') return now <= backAt(cluster) + PROMPT;
  return cluster.trouble === 'is retired' ? now <= cluster.from + RETIRED_AGAIN_AFTER + PROMPT : hasStopped(cluster);
}

function isAwayAt(now: number, cluster: Cluster): boolean {
  const { trouble, from, length } = cluster;
  return now >= from && (hasStopped(cluster) || (trouble === 'is cut off' && now < from + length));
}

/** The judge of the pages bounds how long the alerts of a retired cluster last. */
function isRetiredAt(now: number, cluster: Cluster | undefined): boolean {
  return cluster?.trouble === 'is retired' && now >= cluster.from + RETIRED_AFTER;
}
