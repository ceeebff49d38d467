import { CLOCK_MARGIN_MS, readTopic } from '@tandem/admin/read-topic';
import { compareText, unreadableNote } from '@tandem/admin/text/words';
import { type OpenLedger, readOpenLedger, Tally, type TallyRow } from '@tandem/dedup';
import type { LogRecord, RecordReader } from '@tandem/log';
import { type Election, ledgerRowRecord } from '@tandem/records';

import { type ClusterName, type ClusterQuery, findCluster } from '../clusters/cluster-name.ts';
import { readClusters } from '../clusters/read-clusters.ts';
import { readElections } from '../clusters/read-elections.ts';
import type { HaTopics } from '../topics.ts';

export type LedgerBy = 'minute' | 'replica';

export interface ClusterLedger {
  readonly name: ClusterName;
  /** The range, log time in Unix ms. */
  readonly fromMs: number;
  readonly untilMs: number;
  readonly by: LedgerBy;
  readonly rows: readonly TallyRow[];
  /** One row for each replica. */
  readonly total: readonly TallyRow[];
  readonly switches: readonly LedgerSwitch[];
}

/** The counts at one failover. */
export interface LedgerSwitch {
  readonly election: Election;
  /** The new replica's samples that closed the gap, before the election or after it. */
  readonly caughtUp: number;
  /** Stale markers of series that the new replica does not have. */
  readonly markers: number;
}

export interface LedgerQuery extends ClusterQuery {
  /** The lookback in ms. */
  readonly rangeMs: number;
  /** Unix ms. */
  readonly nowMs: number;
  readonly by: LedgerBy;
}

const MINUTE_MS = 60_000;

/**
 * Reports how many samples each replica sent, and how many were emitted or dropped.
 *
 * @throws {CommandExit} 1 if the cluster is unknown, 2 if several tenants have it
 * @throws {LogError} `unknown-topic`
 */
export async function summariseLedger(
  reader: RecordReader,
  topics: HaTopics,
  query: LedgerQuery,
): Promise<{ readonly ledger: ClusterLedger; readonly notes: readonly string[] }> {
  const { nowMs, rangeMs, by } = query;
  const state = await readClusters(reader, topics.clusters);
  const name = findCluster(state.clusters, query);
  const fromMs = Math.max(0, Math.floor((nowMs - rangeMs) / MINUTE_MS) * MINUTE_MS);
  const counts = await readLedger(reader, topics, { ...name, fromMs });
  const elections = await readElections(reader, topics.elections, { ...name, sinceMs: fromMs });
  const ledger = {
    name,
    fromMs,
    untilMs: nowMs,
    by,
    rows: sumRows(counts.rows, by),
    total: sumRows(counts.rows, 'replica'),
    switches: switchesOf(elections.elections, counts.rows),
  };
  const notes = [
    ...(counts.rows.length === 0 ? ['nothing was counted in this range: try a longer --range'] : []),
    ...unreadableNote(topics.clusters, state.unreadable),
    ...unreadableNote(topics.elections, elections.unreadable),
    ...unreadableNote(topics.ledger, counts.unreadable),
  ];
  return { ledger, notes };
}

/** Sums the rows across epochs, and across minutes unless they are grouped by minute. */
export function sumRows(rows: readonly TallyRow[], by: LedgerBy): readonly TallyRow[] {
  const sum = new Tally();
  for (const row of rows) sum.addRow({ ...row, epoch: null, minuteMs: by === 'minute' ? row.minuteMs : 0 });
  return sum.rows.toSorted((a, b) => a.minuteMs - b.minuteMs || compareText(a.replica ?? '', b.replica ?? ''));
}

/** A seam's counts are in the rows of the epoch that it starts, and in those of the standby that went ahead of it. */
export function switchesOf(elections: readonly Election[], rows: readonly TallyRow[]): readonly LedgerSwitch[] {
  const switches = elections.filter(({ previousReplica }) => previousReplica !== null);
  const epochs = rows.map((row) => switches.find((election) => isAheadOf(election, row))?.epoch ?? row.epoch);
  return switches.map((election) => {
    const seamRows = rows.filter((_, at) => epochs[at] === election.epoch);
    return {
      election,
      caughtUp: sumBy(seamRows, ({ caughtUp, filled }) => caughtUp + filled),
      markers: sumBy(seamRows, ({ markers }) => markers),
    };
  });
}

/** Checks whether a row is from the minutes in which the new replica stood in for the silent one, as a standby. */
function isAheadOf({ replica, epoch, previousReceivedAtMs, electedAtMs }: Election, row: TallyRow): boolean {
  const isDuringSilence = row.minuteMs + MINUTE_MS > (previousReceivedAtMs ?? Infinity) && row.minuteMs <= electedAtMs;
  return isDuringSilence && row.replica === replica && (row.epoch === null || row.epoch === epoch - 1);
}

function sumBy(rows: readonly TallyRow[], valueOf: (row: TallyRow) => number): number {
  return rows.reduce((sum, row) => sum + valueOf(row), 0);
}

interface LedgerRequest extends ClusterName {
  /** The first minute to include, Unix ms. */
  readonly fromMs: number;
}

/** Holds one summed row per minute, replica and epoch. */
interface LedgerCounts {
  readonly rows: readonly TallyRow[];
  readonly unreadable: number;
}

/**
 * Reads a cluster's committed counts from the ledger and from the tallies that are not in it yet. To avoid counting
 * twice, tallies are read first and ignored if the ledger has been written since.
 *
 * @throws {LogError} `unknown-topic`
 */
export async function readLedger(
  reader: RecordReader,
  topics: Pick<HaTopics, 'ledger' | 'tallies'>,
  { tenant, cluster, fromMs }: LedgerRequest,
): Promise<LedgerCounts> {
  let unreadable = 0;
  const open = await readTallies(reader, topics.tallies, () => unreadable++);
  const writtenOffsets = new Map<number, number>();
  const total = new Tally();
  const add = (row: TallyRow): void => {
    if (row.tenant === tenant && row.cluster === cluster && row.minuteMs >= fromMs) total.addRow(row);
  };
  const apply = (record: LogRecord, partition: number): void => {
    const decoded = ledgerRowRecord.decode(record);
    if (!decoded.ok) {
      unreadable++;
      return;
    }
    writtenOffsets.set(partition, Math.max(writtenOffsets.get(partition) ?? 0, decoded.value.throughOffset));
    add(decoded.value);
  };
  await readTopic(reader, { topic: topics.ledger, fromMs: Math.max(0, fromMs - CLOCK_MARGIN_MS), apply });
  for (const [partition, { generation, tally }] of open.entries()) {
    if (generation >= (writtenOffsets.get(partition) ?? 0)) tally.rows.forEach(add);
  }
  return { rows: total.rows, unreadable };
}

async function readTallies(
  reader: RecordReader,
  topic: string,
  onUnreadable: () => void,
): Promise<readonly OpenLedger[]> {
  const partitions = await reader.partitions(topic);
  const { signal } = new AbortController();
  return Promise.all(
    Array.from({ length: partitions }, (_, partition) =>
      readOpenLedger(reader, { topic, partition, signal }, 0, onUnreadable),
    ),
  );
}
