import type { OutgoingRecord } from '@tandem/log';

import type { DedupTopics } from '../settings/settings.ts';
import { ledgerOutput, type OpenLedger, tallyOutput } from './ledger-records.ts';
import { Tally, type TallyRow } from './tally.ts';

interface PartitionLedgerOptions {
  readonly topics: Pick<DedupTopics, 'ledger' | 'tallies'>;
  readonly partition: number;
  readonly open: OpenLedger;
}

/** With more rows than this, the ledger is written early. Readers add up the parts of a minute. */
const MAX_ROWS = 5000;
const MINUTE_MS = 60_000;

/**
 * Keeps a partition's ledger. Each transaction writes its counts to `tallies`, and the first one in each minute of log
 * time moves the totals to `ledger`. Every committed sample is therefore counted exactly once.
 */
export class PartitionLedger {
  readonly #options: PartitionLedgerOptions;
  #tally: Tally;
  #generation: number;
  #index: number;
  #minute: number | undefined;

  constructor(options: PartitionLedgerOptions) {
    this.#options = options;
    const { tally, generation, index } = options.open;
    this.#tally = tally;
    this.#generation = generation;
    this.#index = index;
    const minutes = tally.rows.map(({ minuteMs }) => minuteMs / MINUTE_MS);
    this.#minute = minutes.length === 0 ? undefined : Math.max(...minutes);
  }

  /** Returns the records to commit with a transaction that ends before offset `next`, at log time `nowMs`. */
  settle(counted: Tally, next: number, nowMs: number): readonly OutgoingRecord[] {
    this.#tally.add(counted);
    const minute = Math.floor(nowMs / MINUTE_MS);
    this.#minute ??= minute;
    if (this.#tally.size > 0 && (minute !== this.#minute || this.#tally.size > MAX_ROWS))
      return this.#write(next, minute);
    if (counted.isEmpty) return [];
    return this.#notes(counted.rows);
  }

  #write(next: number, minute: number): readonly OutgoingRecord[] {
    const { topics, partition } = this.#options;
    const before = this.#tally;
    this.#tally = new Tally();
    this.#generation = next;
    this.#index = 0;
    this.#minute = minute;
    const rows = before.rows.map((row) => ledgerOutput(topics, row, partition, next));
    return [...rows, ...this.#notes([])];
  }

  /** Splits the counts into one or more records, because names can be long and records have a size limit. */
  #notes(rows: readonly TallyRow[]): readonly OutgoingRecord[] {
    const { topics, partition } = this.#options;
    const rowParts = chunked(
      rows,
      ({ tenant, cluster, replica }) => tenant.length + (cluster ?? '').length + (replica ?? '').length,
    );
    const count = Math.max(1, rowParts.length);
    return Array.from({ length: count }, (_, part) =>
      tallyOutput(topics, partition, {
        generation: this.#generation,
        index: this.#index++,
        rows: rowParts[part] ?? [],
      }),
    );
  }
}

/** The character budget per `tallies` record. It is far below the record size limit in any encoding. */
const NAMES_AT_ONCE = 65_536;
/** The size of an entry without its names. */
const ENTRY_SIZE = 256;

/** Splits a list into parts that each fit into one record. */
function chunked<T>(items: readonly T[], sizeOf: (item: T) => number): readonly (readonly T[])[] {
  const parts: T[][] = [];
  let room = 0;
  for (const item of items) {
    const size = sizeOf(item) + ENTRY_SIZE;
    if (size > room) {
      parts.push([]);
      room = NAMES_AT_ONCE;
    }
    parts.at(-1)?.push(item);
    room -= size;
  }
  return parts;
}
