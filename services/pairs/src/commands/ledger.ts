import type { Answer } from '@tandem/admin/operation/operation';
import { formatFields, formatTable } from '@tandem/admin/terminal/output';
import { formatSpan, formatTime, NOTHING, rfc3339 } from '@tandem/admin/text/times';
import type { TallyRow } from '@tandem/dedup';
import type { RecordReader } from '@tandem/log';

import { type ClusterLedger, type LedgerQuery, type LedgerSwitch, summariseLedger } from '../ledger/ledger.ts';
import type { HaTopics } from '../topics.ts';
import { onTopics } from './on-topics.ts';

export const haLedger = onTopics(clusterLedger);

export async function clusterLedger(reader: RecordReader, topics: HaTopics, query: LedgerQuery): Promise<Answer> {
  const { ledger, notes } = await summariseLedger(reader, topics, query);
  return { result: ledgerJson(ledger), text: ledgerText(ledger), notes };
}

const HEAD = ['REPLICA', 'RECORDS', 'SAMPLES', 'EMITTED', 'CAUGHT-UP', 'FILLED', 'MARKERS', 'DROPPED'];
const SWITCH_HEAD = ['EPOCH', 'TIME', 'FROM', 'TO', 'REASON', 'FILLED-IN', 'MARKERS'];

function ledgerText({ name, fromMs, untilMs, by, rows, total, switches }: ClusterLedger): string {
  const fields = formatFields([
    ['cluster', name.cluster],
    ['tenant', name.tenant],
    ['range', `${formatTime(fromMs)} to ${formatTime(untilMs)} (${formatSpan(untilMs - fromMs)})`],
  ]);
  if (rows.length === 0) return fields;
  const parts = [fields];
  if (by === 'minute') {
    const minutes = rows.map((row) => [formatTime(row.minuteMs), ...rowCells(row)]);
    parts.push(formatTable(['MINUTE', ...HEAD], minutes), 'Total:');
  }
  parts.push(formatTable(HEAD, total.map(rowCells)));
  if (switches.length > 0) parts.push('Switches:', formatTable(SWITCH_HEAD, switches.map(switchCells)));
  return parts.join('\n\n');
}

function rowCells(row: TallyRow): readonly string[] {
  const { replica, records, samples, emitted, caughtUp, filled, markers, dropped } = row;
  const drops = sortedReasons(dropped).map(([reason, count]) => `${reason} ${count}`);
  const counts = [records, samples, emitted, caughtUp, filled, markers].map(String);
  return [replica ?? NOTHING, ...counts, drops.length === 0 ? NOTHING : drops.join(', ')];
}

function switchCells({ election, caughtUp, markers }: LedgerSwitch): readonly string[] {
  const { epoch, electedAtMs, previousReplica, replica, reason } = election;
  const counts = [caughtUp, markers].map(String);
  return [String(epoch), formatTime(electedAtMs), previousReplica ?? NOTHING, replica, reason, ...counts];
}

function ledgerJson({ name, fromMs, untilMs, by, rows, switches }: ClusterLedger): object {
  return {
    tenant: name.tenant,
    cluster: name.cluster,
    from: rfc3339(fromMs),
    until: rfc3339(untilMs),
    by,
    rows: rows.map((row) => ({
      ...(by === 'minute' ? { minute: rfc3339(row.minuteMs) } : {}),
      replica: row.replica,
      records: row.records,
      samples: row.samples,
      emitted: row.emitted,
      caught_up: row.caughtUp,
      filled: row.filled,
      stale_markers: row.markers,
      dropped: Object.fromEntries(sortedReasons(row.dropped)),
    })),
    switches: switches.map(({ election, caughtUp, markers }) => ({
      epoch: election.epoch,
      time: rfc3339(election.electedAtMs),
      from: election.previousReplica,
      to: election.replica,
      reason: election.reason,
      caught_up: caughtUp,
      stale_markers: markers,
    })),
  };
}

function sortedReasons(dropped: Readonly<Record<string, number>>): readonly (readonly [string, number])[] {
  return Object.entries(dropped).toSorted(([a], [b]) => (a < b ? -1 : 1));
}
