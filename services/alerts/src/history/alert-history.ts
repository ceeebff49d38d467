import { isFarAhead, type LabelSet } from '@tandem/alertmanager';
import type { Episode } from '@tandem/records';

import type { FactTable, SharedFacts } from './facts.ts';

/** One episode of an alert, or several if the alert has flapped. Times are Unix ms. */
export interface Entry {
  readonly startsAtMs: number;
  /** The start of the last episode that it stands for. */
  readonly lastStartsAtMs: number;
  /** NaN while no end is recorded. */
  readonly endsAtMs: number;
  readonly seenAtMs: number;
  readonly count: number;
  readonly facts: SharedFacts;
}

/** An alert's further episodes of a UTC day are counted in the last of these entries. */
export const MAX_ENTRIES_A_DAY = 50;
const DAY_MS = 86_400_000;

/** Each instance gives its own time to a post that has no start, and a script may post to one after the other. */
const SAME_POST_MS = 3000;

const NUMBERS_OF_ENTRY = 5;
const ENTRY_BYTES = 8 * (NUMBERS_OF_ENTRY + 1);
const ALERT_BYTES = 350;

/** The episodes of one alert, by their start. They are kept as plain numbers, because objects take three times the memory. */
export class AlertHistory {
  readonly fingerprint: string;
  summary = '';
  readonly #labelsJson: string;
  #numbers: number[] = [];
  #facts: SharedFacts[] = [];

  constructor(fingerprint: string, labels: Episode['labels']) {
    this.fingerprint = fingerprint;
    this.#labelsJson = JSON.stringify(Object.entries(labels));
  }

  get labels(): LabelSet {
    return new Map(JSON.parse(this.#labelsJson) as [string, string][]);
  }

  get size(): number {
    return this.#facts.length;
  }

  /** Estimated memory, without the facts. */
  get bytes(): number {
    return (
      ALERT_BYTES + Buffer.byteLength(this.#labelsJson) + Buffer.byteLength(this.summary) + this.size * ENTRY_BYTES
    );
  }

  at(index: number): Entry | undefined {
    const facts = this.#facts[index];
    if (facts === undefined) return undefined;
    const number = (column: number): number => this.#numbers[index * NUMBERS_OF_ENTRY + column] ?? NaN;
    return {
      startsAtMs: number(0),
      lastStartsAtMs: number(1),
      endsAtMs: number(2),
      seenAtMs: number(3),
      count: number(4),
      facts,
    };
  }

  /** Adds what a record says to its episode. Several instances may write the same record, and only the first counts. */
  add(record: Episode, appendedAtMs: number, table: FactTable): void {
    const { startsAtMs, seenAtMs } = record;
    const endsAtMs = record.endsAtMs ?? NaN;
    this.summary = record.summary;
    let before = this.size - 1;
    while ((this.at(before)?.startsAtMs ?? -Infinity) > startsAtMs) before--;
    const index = this.#indexOf(record, before);
    const old = index === undefined ? undefined : this.at(index);
    const facts = table.extend(old?.facts, record.facts);
    if (index === undefined || old === undefined) {
      this.#splice(before + 1, 0, { startsAtMs, lastStartsAtMs: startsAtMs, endsAtMs, seenAtMs, count: 1, facts });
      return;
    }
    const isFurther = startsAtMs > old.lastStartsAtMs && !continues(old, record);
    const isLatest = seenAtMs >= old.seenAtMs || isFarAhead(old.seenAtMs, appendedAtMs);
    this.#splice(index, 1, {
      startsAtMs: Math.min(old.startsAtMs, startsAtMs),
      lastStartsAtMs: isFurther ? startsAtMs : old.lastStartsAtMs,
      endsAtMs: isLatest ? endsAtMs : old.endsAtMs,
      seenAtMs: isLatest ? seenAtMs : old.seenAtMs,
      count: old.count + Number(isFurther),
      facts,
    });
  }

  /** Removes the first entries, as long as they were last seen before a time. */
  dropBefore(timeMs: number, table: FactTable): void {
    let count = 0;
    while ((this.at(count)?.seenAtMs ?? Infinity) < timeMs) count++;
    if (count === 0) return;
    for (const facts of this.#facts.slice(0, count)) table.release(facts);
    this.#facts = this.#facts.slice(count);
    this.#numbers = this.#numbers.slice(count * NUMBERS_OF_ENTRY);
  }

  /**
   * Finds the entry that a record belongs to. The replicas of a pair give one episode different starts, so an overlap
   * counts too.
   *
   * @param before the last entry that does not start later than the record
   */
  #indexOf(record: Episode, before: number): number | undefined {
    const { startsAtMs, endsAtMs, seenAtMs } = record;
    const earlier = this.at(before);
    if (earlier !== undefined && (startsAtMs <= earlier.lastStartsAtMs || continues(earlier, record))) {
      return before;
    }
    const later = this.at(before + 1);
    if (later !== undefined && continues({ endsAtMs: endsAtMs ?? NaN, seenAtMs }, later)) return before + 1;
    const firstOfDayMs = this.at(before + 1 - MAX_ENTRIES_A_DAY)?.startsAtMs ?? NaN;
    return Math.floor(firstOfDayMs / DAY_MS) === Math.floor(startsAtMs / DAY_MS) ? before : undefined;
  }

  /** A copy has no spare capacity, unlike an array that has grown. */
  #splice(index: number, replaced: 0 | 1, { facts, ...entry }: Entry): void {
    const numbers = [entry.startsAtMs, entry.lastStartsAtMs, entry.endsAtMs, entry.seenAtMs, entry.count];
    const from = index * NUMBERS_OF_ENTRY;
    if (replaced === 1) {
      this.#numbers.splice(from, NUMBERS_OF_ENTRY, ...numbers);
      this.#facts[index] = facts;
      return;
    }
    this.#numbers = this.#numbers.slice(0, from).concat(numbers, this.#numbers.slice(from));
    this.#facts = this.#facts.toSpliced(index, 0, facts);
  }
}

/** Returns an entry's end, or else the last time at which it was seen to fire. */
export function lastKnownMs({ endsAtMs, seenAtMs }: Entry): number {
  return Number.isNaN(endsAtMs) ? seenAtMs : endsAtMs;
}

/** Checks whether something that starts later belongs to the same episode as an earlier entry or record. */
function continues(
  earlier: Pick<Entry, 'endsAtMs' | 'seenAtMs'>,
  { startsAtMs, seenAtMs }: Pick<Entry, 'startsAtMs' | 'seenAtMs'>,
): boolean {
  if (!Number.isNaN(earlier.endsAtMs)) return startsAtMs < earlier.endsAtMs;
  // An instance never gives a start that lies ahead.
  return startsAtMs < earlier.seenAtMs + (startsAtMs <= seenAtMs ? SAME_POST_MS : 0);
}
