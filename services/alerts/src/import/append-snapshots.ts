import { silenceForgottenAtMs, type NotificationEntry, type Silence } from '@tandem/alertmanager';
import { type Metrics } from '@tandem/runtime/telemetry';

import { type ImportTopic, type ImportTopics } from '../alerts-options.ts';
import { IMPORT_METRICS } from '../metrics/import.ts';

export interface Snapshots {
  readonly silences: readonly Silence[];
  readonly entries: readonly NotificationEntry[];
}

export interface AppendSnapshotsOptions extends ImportTopics {
  /** `--data.retention`, ms. */
  readonly retentionMs: number;
  readonly metrics: Metrics;
}

/** Records per append, because the log limits the size of a batch. */
const BATCH = 500;

/**
 * Appends the unexpired records. The topics must have been read to the end, so that newer records are kept. Returns
 * false if the log is unavailable. Repeating a partial import is harmless.
 */
export async function appendSnapshots(snapshots: Snapshots, options: AppendSnapshotsOptions): Promise<boolean> {
  const { silences, nflog, nowMs, retentionMs, metrics } = options;
  const { records } = metrics.instruments(IMPORT_METRICS);
  const kept = snapshots.silences.filter((silence) => silenceForgottenAtMs(silence, retentionMs) > nowMs);
  const live = snapshots.entries.filter(({ expiresAtMs }) => expiresAtMs > nowMs);
  if (!(await inBatches(kept, silences)) || !(await inBatches(live, nflog))) return false;
  records.inc({ file: 'silences', outcome: 'taken' }, kept.length);
  records.inc({ file: 'silences', outcome: 'expired' }, snapshots.silences.length - kept.length);
  records.inc({ file: 'nflog', outcome: 'taken' }, live.length);
  records.inc({ file: 'nflog', outcome: 'expired' }, snapshots.entries.length - live.length);
  return true;
}

async function inBatches<T>(records: readonly T[], topic: ImportTopic<T>): Promise<boolean> {
  for (let from = 0; from < records.length; from += BATCH) {
    if (!(await topic.import(records.slice(from, from + BATCH)))) return false;
  }
  return true;
}
