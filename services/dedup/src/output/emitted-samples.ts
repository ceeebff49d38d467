import type { OutgoingRecord } from '@tandem/log';
import { CLOCKS_APART_MS, isFarAhead, SampleSet } from '@tandem/prometheus/series';
import type { DedupedHeaders } from '@tandem/records';

import type { DedupedHistory, HistoryRecord } from './deduped-history.ts';
import type { SupplyingReplica } from './sources.ts';

/** A sample that the series index cannot distinguish from a repeat. */
export interface PossibleRepeat {
  readonly high: number;
  readonly low: number;
  readonly timestampMs: number;
  /** Its index among the samples of its body. */
  readonly position: number;
  /** Its timestamp is correct but older than a far-ahead one in its series. Earlier epochs do not block it. */
  readonly isBehindWrongClock: boolean;
  /** Another replica's sample within this distance is a copy of it. It is 0 if no other replica matters. */
  readonly twinMs: number;
}

/** A record key, and the records that may not be in the log yet. */
interface History {
  readonly key: string;
  readonly unwritten: readonly OutgoingRecord[];
}

/** Everything that a key has emitted for one minute of sample time. */
interface Minute {
  /** By replica. */
  readonly samples: Map<string, SampleSet>;
  /** The newest sample of each epoch that reaches into this minute or beyond. */
  readonly epochEnds: Map<number, number>;
  /** Log time, Unix ms. */
  usedAtMs: number;
}

const MINUTE_MS = 60_000;
const MINUTES_AHEAD = 60;
const KEPT_MS = 120_000;
/** Above this size, the cache keeps only the minutes that the current record needs. */
const MAX_BYTES = 64 * 1_048_576;

/**
 * Determines exactly whether a sample has been emitted. It loads minutes from `deduped` on demand and keeps them
 * current while they are in use. In-order senders therefore cost nothing, and eviction never changes an answer.
 */
export class EmittedSamples {
  readonly #history: DedupedHistory;
  readonly #byKey = new Map<string, Map<number, Minute>>();
  #nowMs = 0;

  constructor(history: DedupedHistory) {
    this.#history = history;
  }

  /** Moves the clock and evicts unused minutes. */
  advance(nowMs: number): void {
    const isNewMinute = minuteOf(nowMs) > minuteOf(this.#nowMs);
    this.#nowMs = nowMs;
    if (!isNewMinute) return;
    for (const [key, minutes] of this.#byKey) {
      for (const [start, { usedAtMs }] of minutes) if (usedAtMs < nowMs - KEPT_MS) minutes.delete(start);
      if (minutes.size === 0) this.#byKey.delete(key);
    }
  }

  /** Adds a record that is being written to `deduped`. */
  written(key: string, record: HistoryRecord, headers: DedupedHeaders): void {
    const minutes = this.#byKey.get(key);
    if (minutes !== undefined) this.#enter(minutes, record, headers);
  }

  /**
   * Finds the samples of which no copy was emitted. Those whose time is no other epoch's or replica's are taken, and
   * marked as emitted if `passes` says so.
   */
  async takeNew<Sample extends PossibleRepeat>(
    possibleRepeats: readonly Sample[],
    { epoch, replica, ...range }: History & SupplyingReplica,
    passes: (sample: Sample) => boolean,
  ): Promise<{ readonly taken: readonly Sample[]; readonly ofOthers: readonly Sample[] }> {
    const minutes = await this.#load(new Set(possibleRepeats.flatMap(minutesAround)), range);
    const taken: Sample[] = [];
    const ofOthers: Sample[] = [];
    for (const sample of possibleRepeats) {
      const { high, low, timestampMs, twinMs, isBehindWrongClock } = sample;
      const hasWithin = (othersMs: number): boolean =>
        minutesAround(sample).some((start) =>
          [...(minutes.get(start)?.samples ?? [])].some(([sender, set]) => {
            const withinMs = sender === replica ? 0 : othersMs;
            return set.hasBetween(high, low, timestampMs - withinMs, timestampMs + withinMs);
          }),
        );
      const minute = minutes.get(minuteOf(timestampMs));
      if (minute === undefined || hasWithin(twinMs)) continue;
      // Beside another replica's samples, a counter could seem to reset.
      const isOthers =
        [...minute.epochEnds].some(([other, endMs]) => other !== epoch && timestampMs <= endMs) ||
        hasWithin(reachOf(sample));
      if (isOthers && !isBehindWrongClock) ofOthers.push(sample);
      else if (!passes(sample) || add(minute, replica, high, low, timestampMs)) taken.push(sample);
    }
    return { taken, ofOthers };
  }

  /** Forgets a key, after samples were taken that could not be written. */
  invalidate(key: string): void {
    this.#byKey.delete(key);
  }

  async #load(requested: ReadonlySet<number>, range: History): Promise<Map<number, Minute>> {
    const needed = new Map<number, Minute>();
    const missing = new Map<number, Minute>();
    for (const start of requested) {
      const cached = this.#byKey.get(range.key)?.get(start);
      const minute = cached ?? this.#emptyMinute();
      minute.usedAtMs = this.#nowMs;
      needed.set(start, minute);
      if (cached === undefined) missing.set(start, minute);
    }
    if (missing.size === 0) return needed;
    const isRepeated = this.#byKey.has(range.key);
    if (this.#memoryBytes > MAX_BYTES) this.#byKey.clear();
    const sinceMs = [...missing.keys()].reduce((a, b) => Math.min(a, b));
    // A sender that repeats its past asks for minute after minute, and the partition waits for each pass over the log.
    const ahead = Array.from({ length: isRepeated ? MINUTES_AHEAD : 0 }, (_, at) => sinceMs + at * MINUTE_MS).filter(
      (start) => !needed.has(start),
    );
    for (const start of ahead) missing.set(start, this.#emptyMinute());
    await this.#history.forEach(sinceMs, range.unwritten, (record, headers, key) => {
      if (key !== range.key) return;
      this.#enter(missing, record, headers);
      while (ahead.length > 0 && bytesOf(missing.values()) > MAX_BYTES / 2) missing.delete(ahead.pop() ?? NaN);
    });
    this.#byKey.set(range.key, new Map([...(this.#byKey.get(range.key) ?? []), ...missing, ...needed]));
    return needed;
  }

  #emptyMinute(): Minute {
    return { samples: new Map(), epochEnds: new Map(), usedAtMs: this.#nowMs };
  }

  #enter(minutes: ReadonlyMap<number, Minute>, record: HistoryRecord, headers: DedupedHeaders): void {
    const { span, epoch = 0, receivedAtMs } = headers;
    if (span === undefined) return;
    const endMs = isFarAhead(span.maxTimestampMs, receivedAtMs) ? receivedAtMs : span.maxTimestampMs;
    let overlaps = false;
    for (const [start, { epochEnds }] of minutes) {
      if (endMs >= start) epochEnds.set(epoch, Math.max(endMs, epochEnds.get(epoch) ?? endMs));
      overlaps ||= span.maxTimestampMs >= start && span.minTimestampMs < start + MINUTE_MS;
    }
    if (!overlaps) return;
    this.#history.observe(record, headers, {
      advance: (high, low, timestampMs) => {
        const minute = minutes.get(minuteOf(timestampMs));
        return minute === undefined || add(minute, headers.pair?.replica ?? '', high, low, timestampMs);
      },
    });
  }

  get #memoryBytes(): number {
    return bytesOf([...this.#byKey.values()].flatMap((minutes) => [...minutes.values()]));
  }
}

/** Returns whether the replica's sample is new. */
function add({ samples }: Minute, replica: string, high: number, low: number, timestampMs: number): boolean {
  let set = samples.get(replica);
  if (set === undefined) samples.set(replica, (set = new SampleSet(minuteOf(timestampMs))));
  return set.add(high, low, timestampMs);
}

/** Returns the distance within which other replicas' samples matter. */
function reachOf({ twinMs }: PossibleRepeat): number {
  return twinMs === 0 ? 0 : Math.max(twinMs, CLOCKS_APART_MS);
}

function minutesAround(sample: PossibleRepeat): number[] {
  const first = minuteOf(sample.timestampMs - reachOf(sample));
  const last = minuteOf(sample.timestampMs + reachOf(sample));
  return Array.from({ length: (last - first) / MINUTE_MS + 1 }, (_, at) => first + at * MINUTE_MS);
}

function bytesOf(minutes: Iterable<Minute>): number {
  let bytes = 0;
  for (const { samples } of minutes) for (const set of samples.values()) bytes += set.memoryBytes;
  return bytes;
}

function minuteOf(timestampMs: number): number {
  return Math.floor(timestampMs / MINUTE_MS) * MINUTE_MS;
}
