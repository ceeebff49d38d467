// Looks for a cause of a fault that is not the store's, or not certain to be.
import {
  commonPace,
  countIn,
  LOOKBACK_MS,
  mergedTimes,
  moment,
  pairIntervalOf,
  type Span,
  widened,
  within,
} from '../judge/copy.ts';
import { type Fault, lacksOf, SEAM_INTERVALS } from '../judge/judge.ts';
import type { ReadSeries } from '../sample/sample.ts';
import { metricOf } from '../servers/selectors.ts';
import type { Server } from '../servers/server.ts';
import type { Sides } from '../servers/sides.ts';
import type { Remark } from './remarks.ts';
import { isAlert, type Witnesses } from './witnesses.ts';

export interface Circumstances {
  readonly sides: Sides;
  readonly witnesses: Witnesses;
  readonly range: Span;
  readonly nowMs: number;
}

/** A failover can hold samples back for two minutes, and a store takes some time to show them. */
const IN_TRANSIT_MS = 180_000;
/** Prometheus writes these for every scrape, so two scrapes with the same job and instance share them. */
const OF_EVERY_SCRAPE =
  /^(?:up|scrape_(?:duration_seconds|series_added|samples_scraped|samples_post_metric_relabeling))$/u;

export async function explain(
  series: ReadSeries,
  fault: Fault,
  circumstances: Circumstances,
): Promise<Remark | undefined> {
  const { references, hasOnlyStore } = circumstances.sides;
  if (fault.needsReplica === true && hasOnlyStore && !alternates(series, fault)) return 'denser';
  if (fault.kind === 'gap' && hasOnlyStore && keepsHalfThePace(series, fault))
    return ((await references[0]?.dedupIntervalMs()) ?? 0) > 0 ? 'mixed' : 'sparser';
  // An alert that flaps ends at other times on each replica.
  if (fault.kind === 'vanishes' && references.length === 1 && isAlert(series)) return 'otherResults';
  const isLack = fault.kind === 'gap' || fault.kind === 'missing';
  if (isLack) {
    const remark =
      (await byHabit(series, fault, circumstances.sides)) ?? (await byReplica(series, fault, circumstances));
    if (remark !== undefined) return remark;
  }
  const isOpen =
    (isLack || fault.kind === 'lingers') && countIn(series.stored, { fromMs: fault.toMs, toMs: Infinity }) === 0;
  return isOpen && fault.fromMs > circumstances.nowMs - IN_TRANSIT_MS ? 'inTransit' : undefined;
}

/** A reference that has both replicas' samples in one series shows no fault where the store has them too. */
export async function mayShareDoubles(
  series: ReadSeries,
  { sides, witnesses, range }: Circumstances,
): Promise<boolean> {
  if (!sides.hasOnlyStore || !alternates(series, range)) return false;
  return ['exporter', 'loopback'].includes(await witnesses.originOf(series));
}

/** A fast job that the reference has thinned has even steps, whereas two replicas give a short and a long one in turn. */
function alternates(series: ReadSeries, span: Span): boolean {
  if (OF_EVERY_SCRAPE.test(metricOf(series))) return false;
  const timesMs = within(mergedTimes(series.stored), span);
  const alternating = timesMs.filter((_, at) => pairIntervalOf(timesMs.slice(at, at + 5)) !== undefined);
  return alternating.length > timesMs.length / 2;
}

/** Two replicas that scrape every 30 s, and 15 s apart, look in one series like a single one that scrapes every 15 s. */
function keepsHalfThePace({ references, stored }: ReadSeries, gap: Span): boolean {
  const ownMs = commonPace(stored, gap.fromMs)?.longestMs ?? 0;
  const ratio = ownMs / (commonPace(references, gap.fromMs)?.longestMs ?? Infinity);
  const timesMs = mergedTimes(stored);
  const fromMs = timesMs.findLast((atMs) => atMs < gap.fromMs) ?? gap.fromMs;
  const toMs = timesMs.find((atMs) => atMs > gap.toMs) ?? gap.toMs;
  return ratio > 1.2 && ratio < 2.2 && toMs - fromMs <= SEAM_INTERVALS * ownMs;
}

async function byHabit(series: ReadSeries, lack: Fault, { references, store }: Sides): Promise<Remark | undefined> {
  if (lack.kind === 'missing') {
    if (!series.references.every(({ histograms, timesMs }) => histograms?.size === timesMs.length)) return undefined;
    const entries = (await Promise.all(references.map((server) => server.sender()))).flatMap(
      (sender) => sender.entries,
    );
    const isUnsent = entries.length > 0 && !entries.some(({ sendsHistograms }) => sendsHistograms);
    return isUnsent || (await store.isVictoriaMetrics()) ? 'histogram' : undefined;
  }
  // With 15 s, VictoriaMetrics keeps the last sample up to 12:00:15, the last up to 12:00:30, and so on.
  const intervalMs = await store.dedupIntervalMs();
  if (intervalMs === 0) return undefined;
  const slotOf = (atMs: number): number => Math.ceil(atMs / intervalMs);
  const filled = new Set(
    series.stored.flatMap(({ timesMs }) => within(timesMs, widened(lack, intervalMs))).map(slotOf),
  );
  const lacking = series.references.flatMap(({ timesMs }) => within(timesMs, lack));
  return lacking.every((atMs) => filled.has(slotOf(atMs))) ? 'thinned' : undefined;
}

async function byReplica(
  series: ReadSeries,
  lack: Fault,
  { sides, witnesses }: Circumstances,
): Promise<Remark | undefined> {
  const replicas = sides.references.filter((server) => sides.naming.isReplica(server));
  for (const replica of replicas) if (await witnesses.didNotSee(replica, series, lack)) return 'disputed';
  const isOfSender = await witnesses.isOfSender(series);
  const resumes = lack.kind === 'gap' && countIn(series.stored, { fromMs: lack.toMs, toMs: Infinity }) > 0;
  if (replicas.length > 1) {
    const maySkip = isAlert(series) || wasEnded(series, lack);
    if (maySkip && (await isDisputedInTurns(series, lack, replicas, witnesses))) return 'disputed';
    if (resumes && (await isBornInFailover(series, lack, { sides, witnesses }))) return 'bornInFailover';
    const wasAway = isOfSender && series.references.some((copy) => lacksOf([copy], series.references, lack).length > 0);
    return resumes && wasAway ? 'ofSender' : undefined;
  }

  // Unless both replicas can be asked, the store has to speak for the one that it follows.
  if (isOfSender && resumes) return 'ofSender';
  const isOwn = isOfSender || isAlert(series);
  if (!isOwn && (await witnesses.originOf(series)) !== 'rule') return undefined;
  if (!(await witnesses.didNotSee(sides.store, series, lack))) return undefined;
  if (isOwn || wasEnded(series, lack)) return 'disputed';
  // A replica that has missed a stale marker goes on computing results for as long as its queries look back.
  const firstStoredMs = mergedTimes(series.stored)[0] ?? Infinity;
  const before = mergedTimes(series.references).filter((atMs) => atMs < firstStoredMs);
  const isBrief = lack.toMs < firstStoredMs && (before.at(-1) ?? 0) - (before[0] ?? 0) <= LOOKBACK_MS;
  return isBrief ? 'otherResults' : undefined;
}

/**
 * Checks whether a series appeared while a replica was down, and reached the store within the time of a failover. The
 * store must have the scrapes of its target meanwhile, so a plain tracker's gap in all series is still a fault.
 */
async function isBornInFailover(
  series: ReadSeries,
  lack: Span,
  { sides, witnesses }: Pick<Circumstances, 'sides' | 'witnesses'>,
): Promise<boolean> {
  const storedMs = mergedTimes(series.stored);
  const beforeMs = storedMs.findLast((atMs) => atMs < lack.fromMs) ?? -Infinity;
  const fromMs = mergedTimes(series.references).find((atMs) => atMs > beforeMs) ?? lack.fromMs;
  const toMs = storedMs.find((atMs) => atMs > lack.toMs) ?? Infinity;
  const intervalMs = commonPace(series.references, fromMs)?.longestMs ?? Infinity;
  if (fromMs - beforeMs <= SEAM_INTERVALS * intervalMs || toMs - fromMs > IN_TRANSIT_MS) return false;
  const span = { fromMs, toMs };
  if (!(await witnesses.hasScraped(sides.store, series, span))) return false;
  for (const server of sides.references) if (!(await witnesses.hasScraped(server, series, span))) return true;
  return false;
}

/** A store that changes replicas can lack first what only the one had, and then what only the other had. */
async function isDisputedInTurns(
  series: ReadSeries,
  lack: Span,
  replicas: readonly Server[],
  witnesses: Witnesses,
): Promise<boolean> {
  for (const atMs of within(mergedTimes(series.references), lack)) {
    let isDisputed = false;
    for (const replica of replicas) isDisputed ||= await witnesses.didNotSee(replica, series, moment(atMs));
    if (!isDisputed) return false;
  }
  return true;
}

/** A stale marker shows that the sender had no result, whereas lost samples leave none. */
function wasEnded({ stored }: ReadSeries, lack: Span): boolean {
  const fromMs = mergedTimes(stored).findLast((atMs) => atMs < lack.fromMs) ?? Infinity;
  const toMs = mergedTimes(stored).find((atMs) => atMs > lack.toMs) ?? Infinity;
  return stored.some(({ hiddenAtMs }) => within(hiddenAtMs, { fromMs, toMs }).length > 0);
}
