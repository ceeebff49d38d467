import { clusterKey, ledgerRowRecord, tallyRecord } from '@tandem/records';
import { type LogRecord, type OutgoingRecord } from '@tandem/log';

import { type DedupTopics } from '../settings.ts';
import { type LaneProgress, type TallyRow } from './tally.ts';

/** One record of `tallies`. */
export interface StoredTally {
  /** Everything below this offset of `samples` is in the ledger. */
  readonly generation: number;
  /** The record's index within its generation. */
  readonly index: number;
  readonly rows: readonly TallyRow[];
  readonly lanes: readonly LaneProgress[];
}

/** Encodes a row for `ledger`. The rows up to this one cover all input below `throughOffset`. */
export function ledgerOutput(
  topics: Pick<DedupTopics, 'ledger'>,
  row: TallyRow,
  source: { readonly partition: number; readonly throughOffset: number },
): OutgoingRecord {
  const { partition, throughOffset } = source;
  const record = ledgerRowRecord.encode({ ...row, sourcePartition: partition, throughOffset });
  return { topic: topics.ledger, partition, key: clusterKey(row.tenant, row.cluster ?? ''), ...record };
}

/** Encodes a transaction's counts for `tallies`. */
export function tallyOutput(
  topics: Pick<DedupTopics, 'tallies'>,
  partition: number,
  tally: StoredTally,
): OutgoingRecord {
  return { topic: topics.tallies, partition, key: null, ...tallyRecord.encode(tally) };
}

/** Decodes a record of `tallies`, or returns an error message. */
export function readTally(record: Pick<LogRecord, 'value' | 'headers'>): StoredTally | string {
  const decoded = tallyRecord.decode(record);
  return decoded.ok ? decoded.value : decoded.problem;
}
