import type { Decision } from '../../src/election/decide.ts';
import type { ElectionTable, JudgedRecord } from '../../src/election/election-table.ts';

/** A simulated sender. Its functions take the time in seconds. */
export interface Sender {
  readonly replica: string;
  /** Seconds between records. */
  readonly every: number;
  readonly from?: number;
  readonly until?: number;
  /** Seconds by which the newest sample trails log time. Default: 1. */
  readonly lag?: (at: number) => number;
  /** Samples per record. Default: 100. */
  readonly samples?: (at: number) => number;
  /** The number of `up` samples and how many of them are 0. Default: 10 and 0. */
  readonly up?: (at: number) => readonly [samples: number, down: number];
  /** Seconds by which a record is late. Default: 0. */
  readonly jitter?: (at: number) => number;
}

/** The log time at which senders start. */
export const START_MS = 1_700_000_000_000;

/** Returns the records of one cluster's senders in log order. */
export function recordsOf(senders: readonly Sender[], seconds: number): readonly JudgedRecord[] {
  return senders
    .flatMap((sender) => recordsOfOne(sender, seconds))
    .sort((one, other) => one.timestampMs - other.timestampMs);
}

function recordsOfOne(sender: Sender, seconds: number): readonly JudgedRecord[] {
  const { replica, every, from = 0, until = Infinity, jitter = () => 0 } = sender;
  const { lag = () => 1, samples = () => 100, up = () => [10, 0] as const } = sender;
  const records: JudgedRecord[] = [];
  for (let at = from; at < Math.min(seconds, until); at += every) {
    const [upSamples, downSamples] = up(at);
    const maxTimestampMs = Math.round(START_MS + (at - lag(at)) * 1000);
    records.push({
      tenant: 'user',
      clusterId: 'user/c',
      replica,
      timestampMs: Math.round(START_MS + (at + Math.max(0, jitter(at))) * 1000),
      minTimestampMs: maxTimestampMs,
      maxTimestampMs,
      samples: samples(at),
      upSamples,
      downSamples,
    });
  }
  return records;
}

/** Holds back a replica's records between two times, in seconds, and delivers them together at the end. */
export function outage(
  records: readonly JudgedRecord[],
  replica: string,
  from: number,
  until: number,
): readonly JudgedRecord[] {
  const fromMs = START_MS + from * 1000;
  const untilMs = START_MS + until * 1000;
  const isHeld = (record: JudgedRecord): boolean =>
    record.replica === replica && record.timestampMs >= fromMs && record.timestampMs < untilMs;
  return records
    .map((record) => (isHeld(record) ? { ...record, timestampMs: untilMs } : record))
    .sort((one, other) => one.timestampMs - other.timestampMs);
}

/** An election's time in seconds, its replica, and its reason with any detail. */
export type ElectionSummary = readonly [at: number, replica: string, why: string];

/** Feeds records to a table and returns the resulting elections. */
export function elections(table: ElectionTable, records: readonly JudgedRecord[]): readonly ElectionSummary[] {
  return records.flatMap((record) => {
    table.advance(record.timestampMs);
    return electionsIn(table.judge(record));
  });
}

function electionsIn({ effect }: Decision): readonly ElectionSummary[] {
  if (effect?.kind !== 'elect') return [];
  const { electedAtMs, replica, reason, detail } = effect.election;
  return [[(electedAtMs - START_MS) / 1000, replica, detail === undefined ? reason : `${reason} ${detail}`]];
}
