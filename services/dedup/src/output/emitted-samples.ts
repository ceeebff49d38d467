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
  /** It is over an hour behind its series. Such samples can span years, so their look-up is given up for lack of memory. */
  readonly isFarBehind?: boolean;
  /** Another replica has supplied the newest sample of its series. */
  readonly isWithOtherReplica?: boolean;
}

/** A record key, and the records that may not be in the log yet. */
interface History {
  readonly key: string;
  readonly unwritten: readonly OutgoingRecord[];
}

/** The replica whose late samples are looked up. */
interface LateSender extends SupplyingReplica {
  /** Its newest sample, Unix ms. While that lies before the end of another epoch, it sends a backlog of that epoch's time. */
  readonly reachedMs: number;
}

/** Everything that a key has emitted for one minute of sample time. */
interface Minute {
  /** By replica. */
  readonly samples: Map<string, SampleSet>;
  /** Log time, Unix ms. */
  usedAtMs: number;
}

/** What passes over `deduped` have shown of one key. */
interface KeyCache {
  /** By their start, Unix ms. */
  readonly minutes: Map<number, Minute>;
  /** The newest sample of each epoch, Unix ms. */
  readonly epochEnds: Map<number, number>;
  /** The starts of all minutes after `floorMs` that may have samples. Any other minute needs no pass over the log. */
  readonly occupied: Set<number>;
  floorMs: number;
}

/** The starts of the minutes that a record needs. Those that are `optional` are loaded only within `MAX_BYTES`. */
interface Wanted {
  readonly required: ReadonlySet<number>;
  readonly optional: ReadonlySet<number>;
}

const MINUTE_MS = 60_000;
const MINUTES_AHEAD = 60;
const KEPT_MS = 120_000;
/** Above this size, the cache keeps only the minutes that the current record needs. */
const MAX_BYTES = 64 * 1_048_576;
/** The approximate size of a `Minute` without its samples, and of an entry in `occupied`. */
const MINUTE_BYTES = 400;
const OCCUPIED_BYTES = 40;
/** The samples of a record with a wider span are read, to learn which of its minutes are occupied. */
const WIDE_SPAN_MS = 3_600_000;

/**
 * Determines whether a sample has been emitted. It loads minutes from `deduped` on demand and keeps them current while
 * they are in use, so in-order senders cost nothing. The answer is exact, except for a sample that `isFarBehind` when
 * the minutes of its key exceed `MAX_BYTES`.
 */
export class EmittedSamples {
  readonly #history: DedupedHistory;
  readonly #byKey = new Map<string, KeyCache>();
  /** For each key whose optional minutes have not fitted, the log time at which it last wanted some, Unix ms. */
  readonly #overBudgetAtMs = new Map<string, number>();
  #nowMs = 0;

  constructor(history: DedupedHistory) {
    this.#history = history;
  }

  /** Moves the clock and evicts unused minutes. A clock that is set back takes samples back, so it evicts all. */
  advance(nowMs: number): void {
    if (nowMs < this.#nowMs) this.#byKey.clear();
    const isNewMinute = minuteOf(nowMs) > minuteOf(this.#nowMs);
    this.#nowMs = nowMs;
    if (!isNewMinute) return;
    for (const [key, { minutes }] of this.#byKey) {
      for (const [start, { usedAtMs }] of minutes) if (usedAtMs < nowMs - KEPT_MS) minutes.delete(start);
      if (minutes.size === 0) this.#byKey.delete(key);
    }
    for (const [key, atMs] of this.#overBudgetAtMs) if (atMs < nowMs - KEPT_MS) this.#overBudgetAtMs.delete(key);
  }

  /** Adds a record that is being written to `deduped`. */
  written(key: string, record: HistoryRecord, headers: DedupedHeaders): void {
    const cache = this.#byKey.get(key);
    if (cache !== undefined) this.#enter(cache, cache.minutes, record, headers);
  }

  /**
   * Finds the samples of which no copy is known to have been emitted. Those whose time is no other epoch's or replica's
   * are taken, and marked as emitted if `passes` says so.
   */
  async takeNew<Sample extends PossibleRepeat>(
    possibleRepeats: readonly Sample[],
    { epoch, replica, reachedMs, ...range }: History & LateSender,
    passes: (sample: Sample) => boolean,
  ): Promise<{ readonly taken: readonly Sample[]; readonly ofOthers: readonly Sample[] }> {
    const { minutes, epochEnds } = await this.#load(wantedBy(possibleRepeats), range);
    const othersEndsMs = [...epochEnds].flatMap(([other, endMs]) =>
      other !== epoch && reachedMs < endMs ? endMs : [],
    );
    const othersEndMs = Math.max(...othersEndsMs);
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
      // Without the minute, a sample counts as a copy only if the output has its series from another replica.
      if (hasWithin(twinMs) || (minute === undefined && sample.isWithOtherReplica === true)) continue;
      // Beside another replica's samples, a counter could seem to reset.
      const isOthers = timestampMs <= othersEndMs || hasWithin(reachOf(sample));
      if (isOthers && !isBehindWrongClock) ofOthers.push(sample);
      else if (minute === undefined || !passes(sample) || add(minute, replica, high, low, timestampMs))
        taken.push(sample);
    }
    return { taken, ofOthers };
  }

  /** Forgets a key, after samples were taken that could not be written. */
  invalidate(key: string): void {
    this.#byKey.delete(key);
  }

  async #load({ required, optional }: Wanted, range: History): Promise<KeyCache> {
    const { key } = range;
    const isRepeated = this.#byKey.has(key);
    if (optional.size > 0) this.#checkBudget(key);
    const requested = this.#overBudgetAtMs.has(key) ? required : required.union(optional);
    let cache = this.#open(key);
    let missing = this.#use(cache, requested);
    if (missing.size === 0) return cache;
    if (this.#memoryBytes > MAX_BYTES) {
      const kept = [...cache.minutes].filter(([start]) => requested.has(start));
      this.#byKey.clear();
      cache = { ...cache, minutes: new Map(kept), occupied: new Set(), floorMs: Infinity };
      this.#byKey.set(key, cache);
    }
    const sinceMs = [...missing.keys()].reduce((a, b) => Math.min(a, b));
    // A sender that repeats its past asks for minute after minute, and the partition waits for each pass over the log.
    const ahead = Array.from({ length: isRepeated ? MINUTES_AHEAD : 0 }, (_, at) => sinceMs + at * MINUTE_MS).filter(
      (start) => !requested.has(start),
    );
    for (const start of ahead) missing.set(start, this.#emptyMinute());
    const floorMs = await this.#history.forEach(sinceMs, range.unwritten, (record, headers, recordKey) => {
      if (recordKey !== key || !this.#enter(cache, missing, record, headers)) return;
      while (ahead.length > 0 && bytesOf(missing.values()) > MAX_BYTES / 2) missing.delete(ahead.pop() ?? NaN);
      if (optional.size === 0 || bytesOf(missing.values()) <= MAX_BYTES) return;
      missing = new Map([...missing].filter(([start]) => required.has(start)));
      this.#overBudgetAtMs.set(key, this.#nowMs);
    });
    cache.floorMs = Math.min(cache.floorMs, floorMs);
    for (const [start, minute] of missing) cache.minutes.set(start, minute);
    return cache;
  }

  /** A backfill makes minutes grow that it has already loaded, so the size is checked even if none is missing. */
  #checkBudget(key: string): void {
    if (this.#overBudgetAtMs.has(key)) this.#overBudgetAtMs.set(key, this.#nowMs);
    else if (this.#memoryBytes > MAX_BYTES) {
      if (bytesOf(this.#open(key).minutes.values()) > MAX_BYTES / 2) this.#overBudgetAtMs.set(key, this.#nowMs);
      this.#byKey.clear();
    }
  }

  #open(key: string): KeyCache {
    return this.#byKey.getOrInsertComputed(key, () => ({
      minutes: new Map(),
      epochEnds: new Map(),
      occupied: new Set(),
      floorMs: Infinity,
    }));
  }

  /** Marks minutes as used. Returns empty ones for those that have to be read from the log. */
  #use(cache: KeyCache, requested: ReadonlySet<number>): Map<number, Minute> {
    const missing = new Map<number, Minute>();
    for (const start of requested) {
      const cached = cache.minutes.get(start);
      if (cached !== undefined) cached.usedAtMs = this.#nowMs;
      else if (start > cache.floorMs && !cache.occupied.has(start)) cache.minutes.set(start, this.#emptyMinute());
      else missing.set(start, this.#emptyMinute());
    }
    return missing;
  }

  #emptyMinute(): Minute {
    return { samples: new Map(), usedAtMs: this.#nowMs };
  }

  /** Notes a record in its key's cache, and adds its samples to `minutes`. Returns false if it has none of those. */
  #enter(
    { epochEnds, occupied }: KeyCache,
    minutes: ReadonlyMap<number, Minute>,
    record: HistoryRecord,
    headers: DedupedHeaders,
  ): boolean {
    const { span, epoch = 0, receivedAtMs } = headers;
    if (span === undefined) return false;
    const endMs = isFarAhead(span.maxTimestampMs, receivedAtMs) ? receivedAtMs : span.maxTimestampMs;
    epochEnds.set(epoch, Math.max(endMs, epochEnds.get(epoch) ?? endMs));
    if (span.maxTimestampMs - span.minTimestampMs <= WIDE_SPAN_MS) {
      const starts = minutesBetween(span.minTimestampMs, span.maxTimestampMs);
      for (const start of starts) occupied.add(start);
      if (!starts.some((start) => minutes.has(start))) return false;
    }
    let hasAdded = false;
    this.#history.observe(record, headers, {
      advance: (high, low, timestampMs) => {
        const start = minuteOf(timestampMs);
        const minute = minutes.get(start);
        occupied.add(start);
        hasAdded ||= minute !== undefined;
        return minute === undefined || add(minute, headers.pair?.replica ?? '', high, low, timestampMs);
      },
    });
    return hasAdded;
  }

  get #memoryBytes(): number {
    let bytes = 0;
    for (const { minutes, occupied } of this.#byKey.values())
      bytes += bytesOf(minutes.values()) + occupied.size * OCCUPIED_BYTES;
    return bytes;
  }
}

function wantedBy(samples: readonly PossibleRepeat[]): Wanted {
  const required = new Set<number>();
  const optional = new Set<number>();
  for (const sample of samples) {
    for (const start of minutesAround(sample)) (sample.isFarBehind === true ? optional : required).add(start);
  }
  return { required, optional: optional.difference(required) };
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
  return minutesBetween(sample.timestampMs - reachOf(sample), sample.timestampMs + reachOf(sample));
}

function minutesBetween(fromMs: number, untilMs: number): number[] {
  const first = minuteOf(fromMs);
  const last = minuteOf(untilMs);
  return Array.from({ length: (last - first) / MINUTE_MS + 1 }, (_, at) => first + at * MINUTE_MS);
}

function bytesOf(minutes: Iterable<Minute>): number {
  let bytes = 0;
  for (const { samples } of minutes) {
    bytes += MINUTE_BYTES;
    for (const set of samples.values()) bytes += set.memoryBytes;
  }
  return bytes;
}

function minuteOf(timestampMs: number): number {
  return Math.floor(timestampMs / MINUTE_MS) * MINUTE_MS;
}
