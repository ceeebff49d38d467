// Says what the log shows about a copy. Why dedup chose a sample is read from its record, and never worked out here.
import { SeriesTable } from '@tandem/prometheus/series';
import type { Election, MergeReason } from '@tandem/records';

import type { SampleCopy, SampleOutput } from './samples.ts';

/** The emitted sample of its series that is closest in time to a copy. */
export interface Nearest {
  readonly output: SampleOutput;
  /** Negative if it is older than the copy. */
  readonly distanceMs: number;
}

/** `deduped` is an offset in that topic. `reason` is absent if the record has none. */
export type EmittedVerdict = { readonly deduped: number; readonly reason?: MergeReason | undefined } &
  /** `epoch` is null for unpaired series, and `outOfOrder` marks a permitted out-of-order sample. */
  (
    | { readonly kind: 'emitted'; readonly epoch: number | null; readonly outOfOrder: boolean }
    /** It arrived from a standby and was emitted under a later epoch. */
    | { readonly kind: 'read-again'; readonly epoch: number }
    /** It arrived from a standby, and filled a hole. */
    | { readonly kind: 'filled'; readonly epoch: number }
  );

/** Dedup has seen the copy, and has emitted something else or nothing. */
export type PassedOver = { readonly nearest?: Nearest | undefined } &
  /** Another replica was elected. */
  (
    | { readonly kind: 'standby'; readonly elected: string; readonly epoch: number }
    /** Its replica was elected, but the output beside it is a standby's. */
    | { readonly kind: 'held-in-fill'; readonly epoch: number; readonly standby: string }
    /** It lies between the series' last sample before the election of its replica, and the first after it. */
    | { readonly kind: 'held-back'; readonly epoch: number }
    /** Its replica is elected, and the output of its series ends before it. */
    | { readonly kind: 'waiting'; readonly epoch: number }
    | { readonly kind: 'unknown'; readonly detail: string }
  );

/** An emitted sample has the same or a newer timestamp. `of` is the offset of its source in `samples`. */
export type Superseded = { readonly of: number; readonly deduped: number } & (
  | { readonly kind: 'repeat' }
  /** `dedup.out_of_order` did not allow it. */
  | { readonly kind: 'out-of-order'; readonly newestMs: number }
  /** It is too old to be distinguished from a duplicate. */
  | { readonly kind: 'older'; readonly newestMs: number }
);

/** The fate of one copy of a sample. */
export type Verdict =
  | EmittedVerdict
  | PassedOver
  | Superseded
  /** Its shard had no elected replica, so it waits in the log for an election. */
  | { readonly kind: 'unelected' }
  /** Dedup has not reached it yet. */
  | { readonly kind: 'not-yet'; readonly position: number };

export function isEmitted(verdict: Verdict): verdict is EmittedVerdict {
  return verdict.kind === 'emitted' || verdict.kind === 'read-again' || verdict.kind === 'filled';
}

/** The facts from the log that a verdict is based on. */
export interface Evidence {
  /** The cluster's elections in this partition, in log order. */
  readonly elections: readonly Election[];
  /** For a shard, the offsets at which the cluster became vacant. */
  readonly ends?: readonly number[];
  /** The series' known emitted samples, in log order. */
  readonly outputs: readonly SampleOutput[];
  /** The offset in `samples` up to which dedup is known to have read. */
  readonly position: number;
  /** Whether `deduped` has records after the range read. */
  readonly hasMoreDeduped: boolean;
}

/** Returns the election that was active at an offset, if one is known. */
export function electedAt(
  { elections, ends = [] }: Pick<Evidence, 'elections' | 'ends'>,
  offset: number,
): Election | undefined {
  const elected = elections.findLast(({ sourceOffset }) => sourceOffset <= offset);
  const isOver = ends.some((end) => end <= offset && end > (elected?.sourceOffset ?? offset));
  return isOver ? undefined : elected;
}

/** Determines what happened to a copy. It returns `unknown` instead of guessing. */
export function verdictOn(copy: SampleCopy, evidence: Evidence): Verdict {
  const { outputs, elections, position, ends } = evidence;
  const elected = electedAt(evidence, copy.offset);
  const next = elections.find(({ sourceOffset }) => sourceOffset > copy.offset);
  const output = outputs.find((candidate) => isOutputOf(copy, candidate));
  if (output !== undefined) return emittedVerdict(output, elected === undefined ? next?.epoch : elected.epoch + 1);
  if (copy.offset >= position) return { kind: 'not-yet', position };
  if (elected !== undefined) return notEmittedVerdict(copy, elected, evidence);
  // The records of a shard wait for its next election.
  if (ends !== undefined) return next === undefined ? { kind: 'unelected' } : notEmittedVerdict(copy, next, evidence);
  const detail = 'no copy was emitted, and the log retains no earlier election of the cluster';
  return { kind: 'unknown', detail, nearest: nearestTo(copy, evidence) };
}

function isOutputOf(copy: SampleCopy, output: SampleOutput): boolean {
  return output.sourceOffset === copy.offset && output.timestampMs === copy.timestampMs && !isMadeByDedup(output);
}

/** The source offset of such a stale marker only says when it was made. */
export function isMadeByDedup({ reason }: SampleOutput): boolean {
  return reason === 'orphan';
}

/** @param laterEpoch the first epoch that began after the sample had arrived */
function emittedVerdict(output: SampleOutput, laterEpoch = Infinity): EmittedVerdict {
  const { epoch, offset: deduped, reason, filled, outOfOrder } = output;
  const isFill = filled && reason !== 'order' && reason !== 'election';
  if (epoch !== null && isFill) return { kind: 'filled', epoch, deduped, reason };
  if (epoch !== null && (epoch >= laterEpoch || reason === 'election'))
    return { kind: 'read-again', epoch, deduped, reason };
  return { kind: 'emitted', epoch, deduped, reason, outOfOrder };
}

function notEmittedVerdict(copy: SampleCopy, elected: Election, evidence: Evidence): Verdict {
  const { outputs, elections, hasMoreDeduped } = evidence;
  const { epoch } = elected;
  const nearest = nearestTo(copy, evidence);
  const same = outputs.find(({ timestampMs }) => timestampMs === copy.timestampMs);
  const before = closest(copy, outputs, (distanceMs) => distanceMs < 0);
  const after = closest(copy, outputs, (distanceMs) => distanceMs > 0);
  const seam = elections.find((election) => election.epoch === after?.epoch && election.replica === copy.replica);
  if (same === undefined && seam !== undefined && (before?.epoch ?? Infinity) < seam.epoch) {
    return { kind: 'held-back', epoch: seam.epoch, nearest };
  }
  if (copy.replica !== elected.replica) return { kind: 'standby', elected: elected.replica, epoch, nearest };
  if (same !== undefined && !isMadeByDedup(same))
    return { kind: 'repeat', of: same.sourceOffset, deduped: same.offset };
  const isEnded = copy.kind === 'stale' && before?.kind === 'stale';
  const isNewest = same === undefined && after === undefined && !hasMoreDeduped;
  if (isNewest && before !== undefined && !isEnded) return { kind: 'waiting', epoch, nearest };
  const filler = [nearest?.output, before, after].find(
    (output) => output?.epoch === epoch && output.replica !== copy.replica,
  );
  if (filler !== undefined) return { kind: 'held-in-fill', epoch, standby: filler.replica ?? '', nearest };
  return overtaken(copy, epoch, outputs) ?? { kind: 'unknown', detail: unknownDetail(epoch, hasMoreDeduped), nearest };
}

function nearestTo(copy: SampleCopy, { outputs }: Evidence): Nearest | undefined {
  const output = closest(copy, outputs);
  return output && { output, distanceMs: output.timestampMs - copy.timestampMs };
}

/** Of two outputs that are equally close, the first wins. */
function closest(
  copy: SampleCopy,
  outputs: readonly SampleOutput[],
  isWanted: (distanceMs: number) => boolean = () => true,
): SampleOutput | undefined {
  const distanceMs = ({ timestampMs }: SampleOutput): number => timestampMs - copy.timestampMs;
  const wanted = outputs.filter((output) => isWanted(distanceMs(output)));
  return wanted.toSorted((a, b) => Math.abs(distanceMs(a)) - Math.abs(distanceMs(b)))[0];
}

/** Returns a verdict if a newer sample had been emitted already. Dedup's own series table classifies the copy. */
function overtaken(copy: SampleCopy, epoch: number, outputs: readonly SampleOutput[]): Superseded | undefined {
  // Output of earlier epochs always comes first, because a seam rereads older offsets of `samples`.
  const earlier = outputs.filter((output) =>
    (output.epoch ?? epoch) === epoch ? output.sourceOffset <= copy.offset : (output.epoch ?? epoch) < epoch,
  );
  const newest = earlier.toSorted((a, b) => b.timestampMs - a.timestampMs)[0];
  if (newest === undefined || newest.timestampMs <= copy.timestampMs) return undefined;
  const table = new SeriesTable({ capacity: 1 });
  const row = table.rowOf(0, 0);
  for (const output of earlier) {
    table.setSource(output.epoch ?? 0);
    table.record(row, output.timestampMs);
  }
  table.setSource(epoch);
  const kind = table.orderOf(row, copy.timestampMs) === 'out-of-order' ? 'out-of-order' : 'older';
  return { kind, newestMs: newest.timestampMs, of: newest.sourceOffset, deduped: newest.offset };
}

function unknownDetail(epoch: number, hasMoreDeduped: boolean): string {
  const where = hasMoreDeduped ? ' in the searched range of deduped (try a longer --search)' : '';
  return `no copy was emitted${where} though its replica was elected (epoch ${epoch}): the reason is unknown`;
}
