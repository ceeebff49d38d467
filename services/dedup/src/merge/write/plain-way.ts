// The last resort for targets that the budget has no room for (SPEC.md, "The budget").
import { inTurn } from '@tandem/runtime/time';

import { writeWaited } from '../../output/deduped-output.ts';
import type { ReplicaRecord } from '../../replica-record.ts';
import { type Moment, originOf } from '../moment.ts';
import type { Candidate, OutputView } from '../output-view.ts';
import type { Listed } from '../sent/listed.ts';
import { type Place, placesIn } from '../sent/piece.ts';
import { SILENCE_MS } from '../waits.ts';
import { reportLost } from './emission.ts';

const UNMERGED =
  "the merge is over its memory budget, so it forwards the elected replica's samples of some targets and leaves their gaps";

/**
 * Emits the elected replica's waiting samples of the plain targets, record by record, and closes those targets. It stops
 * after the record with which it reaches `maxSamples`, and goes on at the next call.
 */
export async function emitPlainly(moment: Moment, maxSamples: number): Promise<void> {
  const { open, reader, view, options } = moment;
  const { elected, electedFromMs } = view.situation;
  const targets = open.withStanding('plain');
  if (targets.length === 0) return;
  const waiting = targets.filter(({ isUnsettled }) => isUnsettled);
  const isWaitingIn = (sent: Listed, key: number): boolean => {
    const target = open.all.get(key);
    if (target?.standing.kind !== 'plain' || !target.isUnsettled) return false;
    return sent.offset >= target.standing.until && target.needs(sent);
  };
  const records = open.recent
    .since(waiting.length === 0 ? Infinity : electedFromMs)
    .filter(
      (sent) => sent.replica === elected && !sent.hasPassed && sent.runs.keys.some((key) => isWaitingIn(sent, key)),
    );
  let samples = 0;
  let until = Infinity;
  for await (const { sent, entry } of reader.fetch(records)) {
    const places = placesIn(sent, (key) => isWaitingIn(sent, key));
    samples += await inTurn(() => emitRecord(moment, sent, entry, places), options.clock);
    if (samples < maxSamples) continue;
    until = sent.offset + 1;
    break;
  }
  for (const target of targets) {
    if (until === Infinity || !target.isUnsettled) open.all.delete(target.key);
    else target.standing = { kind: 'plain', until };
  }
  if (samples > 0) report(moment, waiting.length, samples);
}

/** Returns the number of samples that it has emitted. */
function emitRecord(moment: Moment, sent: Listed, entry: ReplicaRecord | undefined, places: readonly Place[]): number {
  const { open, reader, view, elected, options, transaction, offset } = moment;
  const { table, targets, sources } = view;
  const origin = originOf(moment, sent);
  const positions: number[] = [];
  table.setSource(sources.idOf(elected.epoch, elected.replica), origin.seenMs);
  for (const piece of open.decoded.cut(sent, places, entry && reader.decode(entry))) {
    const target = targets.open(piece.key);
    for (let at = 0; at < piece.length; at++) {
      const sample = { sent, row: piece.row(at), timestampMs: piece.timestampMs(at), isStale: piece.isStale(at) };
      if (!followsOutput(view, sample)) continue;
      table.record(sample.row, sample.timestampMs, piece.value(at), sample.isStale);
      target.note(piece.timeMs(at), !sample.isStale, origin);
      positions.push(piece.position(at));
    }
  }
  if (entry === undefined || positions.length === 0) return 0;
  const how = { epoch: elected.epoch, seenMs: origin.seenMs, reason: 'hole', fill: offset } as const;
  if (!writeWaited(options, transaction, entry, positions, how)) reportLost(moment);
  sent.hasPassed = positions.length === entry.headers.samples;
  return positions.length;
}

/**
 * Nothing has compared the replicas, so a series changes its source only after a gap like that of a plain failover. If
 * its last sample is of 12:00:00, one of another clock from 12:00:08 may have been read earlier, and make a counter fall.
 */
function followsOutput(view: OutputView, sample: Candidate): boolean {
  const { sent, row, timestampMs, isStale } = sample;
  const distanceMs = timestampMs - view.table.lastMs(row);
  const isJoining = !isStale && view.sourceOf(row) !== sent.replica;
  return distanceMs > (isJoining ? SILENCE_MS : 0) && view.admit(sample, false, NaN) !== 'drop';
}

function report({ options, stream, open, view, transaction }: Moment, targets: number, samples: number): void {
  const { tenant, cluster } = stream.name;
  transaction.afterCommit(() => {
    options.metrics.unmerged.inc(samples);
    options.logger.warn({ tenant, cluster, targets, samples }, UNMERGED);
    open.unmergedAtMs = view.situation.nowMs;
  });
}
