import type { OutgoingRecord, PartitionSource, RecordReader } from '@tandem/log';
import { clusterKey, ledgerRowRecord, tallyRecord } from '@tandem/records';

import type { PartitionContext } from '../context.ts';
import { Tally, type TallyRow } from './tally.ts';

/** A partition's counts that are not in the ledger yet. */
export interface OpenLedger {
  readonly tally: Tally;
  /** Everything below this offset of `samples` is in the ledger. */
  readonly generation: number;
  /** The number of `tallies` records in this generation. */
  readonly index: number;
}

/** The number of offsets read at first. Each transaction leaves an offset gap after its records. */
const FIRST_SPAN = 64;

/**
 * Reads the counts that are not in the ledger yet by going back to the start of the newest generation of `tallies`.
 *
 * @param emptyGeneration the `samples` offset at which counting starts if there are no tallies
 * @param onUnreadable called for each unreadable record, which is then skipped
 */
export async function readOpenLedger(
  reader: Pick<RecordReader, 'read' | 'bounds'>,
  source: PartitionSource,
  emptyGeneration: number,
  onUnreadable: (offset: number, problem: string) => void,
): Promise<OpenLedger> {
  const { start, end } = await reader.bounds(source.topic, source.partition);
  for (let span = FIRST_SPAN; ; span *= 8) {
    const from = Math.max(start, end - span);
    let open = { tally: new Tally(), generation: emptyGeneration, index: 0 };
    let isWhole = from === start;
    for await (const { records } of reader.read({ ...source, from, until: end })) {
      for (const record of records) {
        const decoded = tallyRecord.decode(record);
        if (!decoded.ok) {
          onUnreadable(record.offset, decoded.problem);
          continue;
        }
        const { generation, index } = decoded.value;
        open = { tally: index === 0 ? new Tally() : open.tally, generation, index: index + 1 };
        open.tally.add(decoded.value);
        isWhole ||= index === 0;
      }
    }
    source.signal.throwIfAborted();
    if (isWhole) return open;
  }
}

/** With more rows than this, the ledger is written early. Readers add up the parts of a minute. */
const MAX_ROWS = 5000;
const MINUTE_MS = 60_000;
/** The character budget per `tallies` record. It is far below the record size limit in any encoding. */
const NAMES_AT_ONCE = 65_536;
/** The size of an entry without its names. */
const ENTRY_SIZE = 256;

/**
 * Keeps a partition's ledger. Each transaction writes its counts to `tallies`, and the first one in each minute of log
 * time moves the totals to `ledger`. Every committed sample is therefore counted exactly once.
 */
export class PartitionLedger {
  readonly #context: PartitionContext;
  #tally: Tally;
  #generation: number;
  #index: number;
  #minute: number | undefined;

  constructor(context: PartitionContext, { tally, generation, index }: OpenLedger) {
    this.#context = context;
    this.#tally = tally;
    this.#generation = generation;
    this.#index = index;
    const minutes = tally.rows.map(({ minuteMs }) => minuteMs / MINUTE_MS);
    this.#minute = minutes.length === 0 ? undefined : Math.max(...minutes);
  }

  /** Returns the records to commit with a transaction that ends before offset `next`, at log time `nowMs`. */
  settle(counted: Tally, next: number, nowMs: number): readonly OutgoingRecord[] {
    const { topics, partition } = this.#context;
    this.#tally.add(counted);
    const { rows } = this.#tally;
    const minute = Math.floor(nowMs / MINUTE_MS);
    this.#minute ??= minute;
    if (rows.length === 0 || (minute === this.#minute && rows.length <= MAX_ROWS)) {
      return chunked(counted.rows).map((some) => this.#tallyOutput(some));
    }
    this.#tally = new Tally();
    this.#generation = next;
    this.#index = 0;
    this.#minute = minute;
    const ledger = rows.map((row) => {
      const record = ledgerRowRecord.encode({ ...row, sourcePartition: partition, throughOffset: next });
      return { topic: topics.ledger, partition, key: clusterKey(row.tenant, row.cluster ?? ''), ...record };
    });
    return [...ledger, this.#tallyOutput([])];
  }

  #tallyOutput(rows: readonly TallyRow[]): OutgoingRecord {
    const { topics, partition } = this.#context;
    // Only earlier versions kept the progress of their seams in `lanes`.
    const record = tallyRecord.encode({ generation: this.#generation, index: this.#index++, rows, lanes: [] });
    return { topic: topics.tallies, partition, key: null, ...record };
  }
}

/** Splits rows into parts that each fit into one record, because names can be long. */
function chunked(rows: readonly TallyRow[]): readonly (readonly TallyRow[])[] {
  const parts: TallyRow[][] = [];
  let room = 0;
  for (const row of rows) {
    const size = row.tenant.length + (row.cluster ?? '').length + (row.replica ?? '').length + ENTRY_SIZE;
    if (size > room) {
      parts.push([]);
      room = NAMES_AT_ONCE;
    }
    parts.at(-1)?.push(row);
    room -= size;
  }
  return parts;
}
