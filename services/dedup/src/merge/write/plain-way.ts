// Emits the elected replica's samples as a plain HA tracker would, whatever the table says (SPEC.md, "The floor").
import { CLOCKS_APART_MS } from '@tandem/prometheus/series';
import { inTurn } from '@tandem/runtime/time';

import { writeWaited } from '../../output/deduped-output.ts';
import type { ReplicaRecord } from '../../replica-record.ts';
import { hasWaited } from '../deadline.ts';
import { type Moment, originOf } from '../moment.ts';
import type { Listed } from '../sent/listed.ts';
import { type Piece, placesIn } from '../sent/piece.ts';
import { electedHeldFromMs, progressOf } from '../situation.ts';
import { reportLost } from './emission.ts';

const UNMERGED =
  "the merge is over its memory budget, so it forwards the elected replica's samples of some targets and leaves their gaps";

interface TargetFacts {
  /** Before this time (Unix ms), the target had the series of another replica. */
  readonly replacedMs: number;
  /** The interval that the replica's own scrapes show, or NaN. */
  readonly intervalMs: number;
}

/** Checks whether a sample would make its series fall at a change of replica, because it may have been read earlier. */
export function mayFall(moment: Moment, piece: Piece, at: number): boolean {
  const { view } = moment;
  const row = piece.row(at);
  const { replica } = piece.sent;
  const source = view.sourceOf(row) ?? replica;
  if (source === replica || !view.isRunning(row) || !(piece.value(at) < view.table.value(row))) return false;
  // While dedup forwards only the elected replica, it drops a lower value only if it has just filled in a standby's.
  // After an election it forwards that value, as an HA tracker would.
  if (view.situation.isPlain && !followsFill(moment, row)) return false;
  // A timestamp that is far ahead does not tell when its value was read.
  if (piece.timeMs(at) !== piece.timestampMs(at)) return true;
  return piece.timestampMs(at) - view.table.lastMs(row) <= CLOCKS_APART_MS;
}

/** Checks whether a series' last sample is a standby's, which has filled a hole of the elected replica. */
export function followsFill({ view, elected }: Moment, row: number): boolean {
  const source = view.sources.get(view.table.source(row));
  return source?.epoch === elected.epoch && source.replica !== elected.replica;
}

/** Tells whether a sample would be a false step if its series is a counter. */
type MayStep = (piece: Piece, at: number) => boolean;

/**
 * Checks whether a sample of the elected replica goes out once it has waited enough. It does, unless another replica's
 * scrape stands in its place. The caller sees to it that no counter falls.
 */
export function followsOutput(moment: Moment, piece: Piece, at: number, known: TargetFacts): boolean {
  const { view } = moment;
  const { sent } = piece;
  const row = piece.row(at);
  const timestampMs = piece.timestampMs(at);
  const distanceMs = timestampMs - view.table.lastMs(row);
  const isRunning = view.isRunning(row);
  const isOwn = view.sourceOf(row) === sent.replica;
  if (distanceMs <= 0 || view.isAheadOnStandby(sent, timestampMs)) return false;
  // A stream is plain because a clock may be wrong, so dedup drops no value for being near another replica's timestamp.
  if (view.situation.isPlain && !piece.isStale(at)) return true;
  if (!isRunning && timestampMs < known.replacedMs) return false;
  if (piece.isStale(at)) return isRunning || !followsFill(moment, row);
  // The output of a series that has had holes shows too long an interval.
  const intervalMs = Math.min(view.table.intervalMs(row) || Infinity, known.intervalMs || Infinity);
  return !(isRunning && !isOwn && intervalMs !== Infinity && distanceMs < intervalMs / 2);
}

/** Gives up on the targets that are not loaded although a sample of theirs has waited as long as it may. */
export function giveUpOnOverdue({ open, view }: Moment): void {
  const { elected, electedAtMs, nowMs, waitMs } = view.situation;
  const unloaded = [...open.withStanding('queued'), ...open.withStanding('relayed')];
  const holding = new Map(unloaded.flatMap((target) => (target.mayHoldSamples(view) ? [[target.key, target]] : [])));
  if (holding.size === 0) return;
  const isOwed = (key: number, timestampMs: number): boolean =>
    timestampMs > (view.recent(key)?.lastMs ?? -Infinity) ||
    view
      .liveKinds(key)
      .some((row) => view.isRunning(row) && view.table.lastMs(row) < timestampMs - view.table.intervalMs(row) / 2);
  for (const sent of open.recent.since(Math.max(electedAtMs, electedHeldFromMs(view.situation)))) {
    if (sent.arrivedMs > nowMs - waitMs) return;
    if (sent.replica !== elected || sent.hasPassed) continue;
    for (const [run, key] of sent.runs.keys.entries()) {
      const target = holding.get(key);
      if (target === undefined || target.standing.kind === 'plain') continue;
      const scrape = sent.scrapeOf(run);
      if (scrape?.content === 'markers' && !hasWaited(sent.arrivedMs, true, view.describeTarget(key), view.situation))
        continue;
      if (!isOwed(key, scrape?.timestampMs ?? sent.newestMs)) continue;
      target.standing = { kind: 'plain', until: 0 };
      target.isUnsettled = true;
    }
  }
}

/**
 * Emits the elected replica's waiting samples of the plain targets, record by record, and closes those targets. It stops
 * after the record with which it reaches `maxSamples`, and goes on at the next call.
 */
export async function emitPlainTargets(moment: Moment, maxSamples: number): Promise<void> {
  const { open, view } = moment;
  const targets = open.withStanding('plain');
  const waiting = targets.filter(({ isUnsettled }) => isUnsettled);
  const isWaitingIn = (sent: Listed, key: number): boolean => {
    const target = open.all.get(key);
    return target?.standing.kind === 'plain' && target.isUnsettled && sent.offset >= target.standing.until;
  };
  const mayStep: MayStep = (piece, at) => mayFall(moment, piece, at);
  const records = waiting.length === 0 ? [] : unpassedRecords(moment, electedHeldFromMs(view.situation), isWaitingIn);
  const { samples, until } = await emitRecords(moment, records, { isWaitingIn, mayStep }, maxSamples);
  for (const target of targets) {
    if (until === Infinity || !target.isUnsettled) open.all.delete(target.key);
    else target.standing = { kind: 'plain', until };
  }
  if (samples > 0) report(moment, waiting.length, samples);
}

/** Emits all samples of some targets that wait in the elected replica's records between two log times. */
export async function emitAllWaiting(
  moment: Moment,
  keys: ReadonlySet<number>,
  { fromMs, untilMs }: { readonly fromMs: number; readonly untilMs: number },
): Promise<void> {
  const { view } = moment;
  const { situation } = view;
  const isWaitingIn = (sent: Listed, key: number): boolean => sent.arrivedMs < untilMs && keys.has(key);
  // A clock may be wrong, so no timestamp shows that a value was read after a fill.
  const mayStep: MayStep = (piece, at) => {
    const row = piece.row(at);
    const mayPrecedeReset = piece.timeMs(at) !== piece.timestampMs(at) && piece.value(at) > 2 * view.table.value(row);
    const isInDoubt = mayPrecedeReset || piece.value(at) < view.table.value(row);
    return mayFall(moment, piece, at) || (isInDoubt && view.isRunning(row) && followsFill(moment, row));
  };
  const records = unpassedRecords(moment, fromMs, isWaitingIn);
  if (progressOf(situation, situation.elected)?.mayOvertake !== true) {
    await emitRecords(moment, records, { isWaitingIn, mayStep }, Infinity);
    return;
  }
  // Its requests may have overtaken each other. None was scraped after it came, whatever a wrong clock says.
  const scrapedMs = ({ newestMs, arrivedMs }: Listed): number => Math.min(newestMs, arrivedMs);
  for (const sent of records.toSorted((a, b) => scrapedMs(a) - scrapedMs(b)))
    await emitRecords(moment, [sent], { isWaitingIn, mayStep }, Infinity);
}

type IsWaitingIn = (sent: Listed, key: number) => boolean;

function unpassedRecords({ open, elected }: Moment, fromMs: number, isWaitingIn: IsWaitingIn): readonly Listed[] {
  const mayWait = (sent: Listed): boolean => !sent.hasPassed && sent.runs.keys.some((key) => isWaitingIn(sent, key));
  return open.recent.since(fromMs).filter((sent) => sent.replica === elected.replica && mayWait(sent));
}

/** Returns the number of samples that it has emitted, and the offset before which it has stopped, or `Infinity`. */
async function emitRecords(
  moment: Moment,
  records: readonly Listed[],
  { isWaitingIn, mayStep }: { readonly isWaitingIn: IsWaitingIn; readonly mayStep: MayStep },
  maxSamples: number,
): Promise<{ readonly samples: number; readonly until: number }> {
  const { open, reader, options } = moment;
  let samples = 0;
  for await (const { sent, entry } of reader.fetch(records)) {
    const places = placesIn(sent, (key) => isWaitingIn(sent, key));
    const pieces = await inTurn(
      () => [...open.decoded.cut(sent, places, entry && reader.decode(entry))],
      options.clock,
    );
    const isInDoubt = pieces.some((piece) => Array.from({ length: piece.length }).some((_, at) => mayStep(piece, at)));
    if (entry !== undefined && isInDoubt) reader.keep(entry);
    const isCounter = await reader.countersOf(isInDoubt ? [sent] : []);
    const isStep: MayStep = (piece, at) => mayStep(piece, at) && isCounter(sent, piece.position(at));
    if (entry !== undefined) samples += emitRecord(moment, { sent, entry, pieces }, isStep);
    if (samples >= maxSamples) return { samples, until: sent.offset + 1 };
  }
  return { samples, until: Infinity };
}

/** Returns the number of samples that it has emitted. */
function emitRecord(
  moment: Moment,
  { sent, entry, pieces }: { readonly sent: Listed; readonly entry: ReplicaRecord; readonly pieces: readonly Piece[] },
  isStep: MayStep,
): number {
  const { view, elected, options, transaction, offset } = moment;
  const { table, targets, sources } = view;
  const origin = originOf(moment, sent);
  const positions: number[] = [];
  table.setSource(sources.idOf(elected.epoch, elected.replica), origin.seenMs);
  for (const piece of pieces) {
    const target = targets.open(piece.key);
    const known = { replacedMs: view.replacedMs(piece.key), intervalMs: view.scrapeIntervalMs(piece.key) };
    for (let at = 0; at < piece.length; at++) {
      if (!followsOutput(moment, piece, at, known) || isStep(piece, at)) continue;
      table.record(piece.row(at), piece.timestampMs(at), piece.value(at), piece.isStale(at));
      target.note(piece.timeMs(at), !piece.isStale(at), origin);
      positions.push(piece.position(at));
    }
  }
  if (positions.length === 0) return 0;
  const how = { epoch: elected.epoch, seenMs: origin.seenMs, reason: 'hole', fill: offset } as const;
  if (!writeWaited(options, transaction, entry, positions, how)) reportLost(moment);
  sent.hasPassed = positions.length === entry.headers.samples;
  return positions.length;
}

function report({ options, stream, open, view, transaction }: Moment, targets: number, samples: number): void {
  const { tenant, cluster } = stream.name;
  transaction.afterCommit(() => {
    options.metrics.unmerged.inc(samples);
    options.logger.warn({ tenant, cluster, targets, samples }, UNMERGED);
    open.unmergedAtMs = view.situation.nowMs;
  });
}
