// This is the entry point of the remote-write parser, which `walker.ts` calls.
import * as block from './block';
import * as cursor from './cursor';
import { CHECK_SERIES, DATA, FILTERS_METRICS, FLOAT, ITEM, LISTED, offset, REQUEST, sameBytes, SLACK, TIMES, UP } from './memory';
import * as batch from './batch';
import * as capacity from './capacity';
import * as fastBatch from './fast-batch';
import * as metricFilter from './metric-filter';
import * as packed from './packed-refs';
import * as pairs from './label-pairs';
import * as recode from './recode';
import * as rewriter from './rewriter';
import * as series from './series';
import * as fastScan from './fast-scan';
import * as targetRuns from './target-runs';
import * as text from './text';
import * as v1 from './v1';
import * as v2 from './v2';

export { downgrade } from './downgrade';
export { addToMerge, beginMerge, finishMerge } from './merge';
export { removeBlanked } from './remove-blanked';

/** Values of `position`. The value 2 means a metadata record. */
const NOTHING: i32 = 0;
const ON_SERIES: i32 = 1;

let isV2: bool = false;
let stop: u32 = 0;
let position: i32 = NOTHING;
let isRecoding: bool = false;
let filtersMetrics: bool = false;

/** Address of a copy of the request. It is needed if symbols follow a series, because a rewrite would move them. */
let copyAt: u32 = 0;
/** Address and target size of the tracker's batch. */
const BATCH_SIZE: u32 = 1024;

/** Returns an upper bound on the memory that any walk over the request needs. */
export function estimatedBytes(protocol: i32, length: i32): f64 {
  capacity.estimate(protocol, length);
  return <f64>layOut(protocol, length);
}

/** Counts the exact needs for `countedBytes`. After a trap, the counts cover the input up to the problem. */
export function count(protocol: i32, length: i32): void {
  capacity.count(protocol, length);
}

/** Works like `estimatedBytes`, but uses the results of `count`. */
export function countedBytes(protocol: i32, length: i32): f64 {
  return <f64>layOut(protocol, length);
}

/** Allocates the optional copy and all lists after the request, and returns their end. */
function layOut(protocol: i32, length: i32): u64 {
  let free: u64 = align(<u64>DATA + <u32>length + SLACK);
  copyAt = 0;
  if (capacity.hasLateSymbols) {
    copyAt = <u32>free;
    free = align(free + <u32>length + SLACK);
  }
  const spans = protocol == 2 ? capacity.references : capacity.labels;
  free = align(series.allocate(free, capacity.items, spans));
  free = align(rewriter.allocate(free, <u64>capacity.items + spans + capacity.runs));
  free = align(
    protocol == 2
      ? v2.allocate(free, capacity.symbols, capacity.references, capacity.runs)
      : v1.allocate(free, capacity.labels),
  );
  return batch.allocate(free, <u64>BATCH_SIZE + capacity.items);
}

function align(address: u64): u64 {
  return (address + 15) & ~15;
}

/** Starts a walk over a request or its rewritten form. The memory must already be large enough. */
export function begin(
  protocol: i32,
  length: i32,
  flags: i32,
  clusterLength: i32,
  replicaLength: i32,
  watchedLength: i32,
): void {
  isV2 = protocol == 2;
  stop = DATA + length;
  position = NOTHING;
  isRecoding = false;
  filtersMetrics = (flags & FILTERS_METRICS) != 0;
  metricFilter.reset();
  text.setNames(clusterLength, replicaLength, watchedLength);
  for (let i: u32 = 0; i < SLACK; i += 16) v128.store(stop + i, i64x2.splat(0));
  if (copyAt != 0) memory.copy(copyAt, DATA, length);
  const copied = copyAt == 0 ? 0 : copyAt - DATA;
  store<i32>(REQUEST, 0);
  store<i32>(REQUEST, <i32>(DATA + copied), 12);
  store<i32>(REQUEST, <i32>series.firstItem(), 76);
  store<i32>(REQUEST, <i32>batch.listAt, 80);
  store<i32>(REQUEST, <i32>batch.valuesAt, 96);
  cursor.moveTo(DATA);
  cursor.setBudget((flags & CHECK_SERIES) != 0);
  series.begin(flags);
  rewriter.begin(protocol, flags);
  if (isV2) v2.begin(flags, stop, copied);
  else v1.begin(flags);
}

function step(): i32 {
  position = isV2 ? v2.next(stop) : v1.next(stop);
  return position;
}

/** Moves to the next series (1) or, in 1.0, record of metadata (2); 0 at the end. */
export function next(): i32 {
  if (filtersMetrics) metricFilter.skip(isV2, stop);
  const found = step();
  if (found != NOTHING) publish();
  return found;
}

function publish(): void {
  series.publish();
  if (isV2) v2.publish();
  else v1.publish();
}

/** Rewrites the current series, which has `dropped` marked items, and moves to the next. */
export function rewriteNext(dropped: i32): i32 {
  if (position == ON_SERIES) write(dropped);
  return next();
}

function write(dropped: i32): void {
  if (isV2) pairs.saveBytes();
  rewriter.write(dropped);
}

/**
 * Fills the tracker's batch and returns its length, or 0 at the end. With `writes`, it also rewrites each series as if
 * all items were kept.
 */
export function nextBatch(writes: i32): i32 {
  const enough = batch.listAt + BATCH_SIZE * LISTED;
  let list = batch.listAt;
  while (list < enough) {
    if (isV2 && !writes) list = fastBatch.run(list, enough, stop);
    else if (isRecoding && recode.isComplete) list = recode.run(list, enough, stop);
    if (list >= enough) break;
    const found = step();
    if (found == NOTHING) break;
    if (found == ON_SERIES) {
      if (series.isBare()) bare = true;
      list = series.list(list);
      if (writes) write(0);
    } else metadata++;
  }
  noteTimes(list);
  store<i32>(REQUEST, isV2 && !bare ? pairs.ownReplicaValue() : -2, 84);
  return <i32>((list - batch.listAt) / LISTED);
}

function noteTimes(to: u32): void {
  for (let listed = batch.listAt; listed < to; listed += LISTED) {
    const time = load<f64>(listed, 8);
    if (time < oldest) oldest = time;
    if (time > newest) newest = time;
  }
  store<i32>(REQUEST, metadata, 52);
  store<f64>(TIMES, oldest);
  store<f64>(TIMES, newest, 8);
}

/** Fills the batch with the next runs of one target or name, and returns their number, or 0 at the end. */
export function nextRuns(mode: i32): i32 {
  return targetRuns.list(isV2, stop, BATCH_SIZE, mode);
}

/** Makes `nextBatch` also write a 1.0 request as a snappy block. Returns false if it cannot. */
export function beginRecode(): bool {
  return (isRecoding = recode.begin(stop));
}

/** Returns the end of the block's elements, or 0 if the parser had to take over. */
export function finishRecode(): u32 {
  if (!recode.isComplete) return 0;
  block.flush();
  store<i32>(REQUEST, block.position, 92);
  return block.at;
}

/** Finishes a rewrite and returns the new length. */
export function finishRewrite(): i32 {
  store<i32>(REQUEST, rewriter.changed, 28);
  store<i32>(REQUEST, rewriter.keptSeries, 32);
  return rewriter.finish(stop);
}

let seriesCount: i32 = 0;
/** True if some series has only labels, so that a rewrite would remove it. */
let bare: bool = false;
let samples: i32 = 0;
let histograms: i32 = 0;
let exemplars: i32 = 0;
let metadata: i32 = 0;
let mixed: i32 = 0;
let suspectSeries: i32 = 0;
let oldest: f64 = Infinity;
let newest: f64 = -Infinity;
let clusterFrom: u32 = 0;
let clusterTo: u32 = 0;
let replicaFrom: u32 = 0;
let replicaTo: u32 = 0;

/** Resets the totals before `sum` or `nextBatch`. */
export function beginSum(): void {
  seriesCount = samples = histograms = exemplars = metadata = mixed = suspectSeries = 0;
  bare = false;
  fastScan.reset();
  // In 1.0, `recode` may already be using the same table.
  if (isV2) packed.reset();
  oldest = Infinity;
  newest = -Infinity;
}

/** Accumulates totals until the next `up` series (returns 1) or the end (returns 0). */
export function sum(): i32 {
  let found = step();
  for (; found != NOTHING; found = step()) {
    if (series.checks && series.isSuspect) suspectSeries++;
    if (found != ON_SERIES) {
      metadata++;
      continue;
    }
    sumSeries();
    if (seriesCount == 1) fastScan.begin(isV2, stop);
    if (series.metricTo - series.metricFrom == 2 && load<u16>(series.metricFrom) == UP) {
      publish();
      return 1;
    }
    // In a mixed request, most series would be read twice.
    if (!mixed) fastScan.run(isV2, stop);
  }
  publishSum();
  return 0;
}

function sumSeries(): void {
  exemplars += series.exemplars;
  metadata += series.metadata;
  for (let item = series.firstItem(); item < series.items; item += ITEM) {
    if (load<i32>(item) == FLOAT) samples++;
    else histograms++;
    const time = load<f64>(item, 16);
    if (time < oldest) oldest = time;
    if (time > newest) newest = time;
  }
  if (seriesCount++ == 0) {
    clusterFrom = series.clusterFrom;
    clusterTo = series.clusterTo;
    replicaFrom = series.replicaFrom;
    replicaTo = series.replicaTo;
  } else if (
    !isSame(clusterFrom, clusterTo, series.clusterFrom, series.clusterTo) ||
    !isSame(replicaFrom, replicaTo, series.replicaFrom, series.replicaTo)
  ) {
    mixed = 1;
  }
}

/** Longer values are not valid cluster or replica names, so they count as different without being compared. */
const MAX_COMPARED: u32 = 4096;

@inline
function isSame(from: u32, to: u32, otherFrom: u32, otherTo: u32): bool {
  if (from == otherFrom && to == otherTo) return true;
  if (to - from > MAX_COMPARED) return false;
  return to - from == otherTo - otherFrom && sameBytes(from, otherFrom, to - from);
}

function publishSum(): void {
  store<i32>(REQUEST, seriesCount + fastScan.seriesCount, 36);
  store<i32>(REQUEST, samples + fastScan.samples, 40);
  store<i32>(REQUEST, histograms, 44);
  store<i32>(REQUEST, exemplars, 48);
  store<i32>(REQUEST, metadata + fastScan.metadata, 52);
  store<i32>(REQUEST, mixed, 56);
  store<i32>(REQUEST, suspectSeries, 88);
  store<i32>(REQUEST, seriesCount == 0 ? -1 : offset(clusterFrom), 60);
  store<i32>(REQUEST, seriesCount == 0 ? -1 : offset(clusterTo), 64);
  store<i32>(REQUEST, seriesCount == 0 ? -1 : offset(replicaFrom), 68);
  store<i32>(REQUEST, seriesCount == 0 ? -1 : offset(replicaTo), 72);
  store<f64>(TIMES, min<f64>(oldest, fastScan.oldest));
  store<f64>(TIMES, max<f64>(newest, fastScan.newest), 8);
}
