import type { TimeRange } from '@tandem/promql/window';

/** The time that a part of samples covers. */
export const SPAN_MS = 1_800_000;
/** A span is written to the log this long after its end, so that it includes late samples. */
export const SEAL_DELAY_MS = 1_800_000;
/** Samples this recent may not be in a part yet. */
export const UNSEALED_MS = SPAN_MS + SEAL_DELAY_MS;

/** A part of summaries covers this many spans of the level below. */
const FAN_OUT = 8;
/** Level 0 holds samples. The others summarise 4 hours, 32 hours and 256 hours. */
export const TOP_LEVEL = 3;

/** The left-open time range of a part. It starts at a multiple of its length. */
export interface Span extends TimeRange {
  readonly level: number;
}

/** Returns the span of a level that starts at a time (Unix ms), or is under way then. */
export function spanAt(level: number, timeMs: number): Span {
  const lengthMs = SPAN_MS * FAN_OUT ** level;
  const fromMs = Math.floor(timeMs / lengthMs) * lengthMs;
  return { level, fromMs, toMs: fromMs + lengthMs };
}

/** Covers a range, whose ends are multiples of {@link SPAN_MS}, with the fewest spans up to a level. */
export function spansOf({ fromMs, toMs }: TimeRange, maxLevel: number): readonly Span[] {
  const spans: Span[] = [];
  for (let atMs = fromMs; atMs < toMs;) {
    let span = spanAt(maxLevel, atMs);
    while (span.level > 0 && (span.fromMs < atMs || span.toMs > toMs)) span = spanAt(span.level - 1, atMs);
    spans.push(span);
    atMs = span.toMs;
  }
  return spans;
}

/** Returns the time up to which samples are moved into parts before an evaluation, once no lane is earlier. */
export function sealedUntil(evaluationMs: number): number {
  return spanAt(0, evaluationMs - SEAL_DELAY_MS).fromMs;
}

/** A window that reaches further back than the samples in memory. */
export interface LongWindow {
  readonly rangeMs: number;
  readonly offsetMs: number;
  /** Whether a summary may stand in for the samples between its ends. */
  readonly isSummarised: boolean;
}

/** The parts that a long window reads. They stay the same for up to {@link SPAN_MS}. */
export interface Cover extends TimeRange {
  readonly window: LongWindow;
  /** The range that is read as summaries. The rest is read as samples. */
  readonly middle: TimeRange;
  /** Equal covers have the same key. */
  readonly key: string;
}

/** @param partsUntilMs later samples are read from memory, because a lane that is behind has kept them there */
export function coverOf(window: LongWindow, evaluationMs: number, partsUntilMs = Infinity): Cover {
  const { rangeMs, offsetMs, isSummarised } = window;
  const sealedMs = Math.min(sealedUntil(evaluationMs), partsUntilMs);
  const first = spanAt(0, evaluationMs - offsetMs - rangeMs);
  const last = spanAt(0, evaluationMs - offsetMs);
  const toMs = Math.min(last.toMs, sealedMs);
  const middleToMs = isSummarised ? Math.min(last.fromMs, sealedMs) : toMs;
  const middle = { fromMs: isSummarised ? Math.min(first.toMs, middleToMs) : toMs, toMs: middleToMs };
  const key = [keyOfWindow(window), first.fromMs, middle.toMs, toMs].join();
  return { window, fromMs: first.fromMs, toMs, middle, key };
}

export function keyOfWindow({ rangeMs, offsetMs, isSummarised }: LongWindow): string {
  return [rangeMs, offsetMs, isSummarised].join();
}

/** Returns the spans that a cover reads as samples, oldest first. */
export function sampleSpansOf({ fromMs, toMs, middle }: Cover): readonly Span[] {
  const ends = [
    { fromMs, toMs: middle.fromMs },
    { fromMs: Math.max(fromMs, middle.toMs), toMs },
  ];
  return ends.flatMap((range) => spansOf(range, 0));
}

/** Whether no evaluation from a time on reads this cover. */
export function isOutdated(cover: Cover, evaluationMs: number): boolean {
  const current = coverOf(cover.window, evaluationMs);
  return current.fromMs > cover.fromMs || current.toMs > cover.toMs || current.middle.toMs > cover.middle.toMs;
}
