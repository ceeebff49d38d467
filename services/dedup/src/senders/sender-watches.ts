import type { LogRecord } from '@tandem/log';
import type { SeriesTable } from '@tandem/prometheus/series';
import type { SamplesHeaders } from '@tandem/records';

import { type SenderReport, SenderWatch } from './sender-watch.ts';

export type WatchedHeaders = Pick<SamplesHeaders, 'receivedAtMs' | 'samples' | 'span' | 'pair' | 'snappyBytes'>;

/** The number of series whose spacing is checked, once per replica and minute of log time. */
const SAMPLED_SERIES = 64;

/** Watches the senders of a partition's clusters. Its state is informational and does not survive a takeover. */
export class SenderWatches {
  readonly #watched = new Map<string, SenderWatch>();

  observe(clusterId: string, record: LogRecord, headers: WatchedHeaders): void {
    const watch = this.#watched.get(clusterId) ?? this.#create(clusterId);
    const { receivedAtMs, samples, span, pair } = headers;
    watch.observe({
      replica: pair?.replica ?? '',
      timestampMs: record.timestampMs,
      receivedAtMs,
      samples,
      sizeBytes: headers.snappyBytes ?? record.value?.length ?? 0,
      ...span,
    });
  }

  repeated(clusterId: string, replica: string, samples: number): void {
    this.#watched.get(clusterId)?.repeated(replica, samples);
  }

  /** Checks the sample spacing after an emitted record, if a check is due. */
  checkSpacing(clusterId: string, replica: string, timestampMs: number, table: Pick<SeriesTable, 'distances'>): void {
    const watch = this.#watched.get(clusterId);
    if (watch?.isCheckDue(replica, timestampMs) !== true) return;
    watch.recordSpacing(replica, timestampMs, table.distances(SAMPLED_SERIES));
  }

  foundOtherTargets(clusterId: string, replica: string): void {
    this.#watched.get(clusterId)?.foundOtherTargets(replica);
  }

  forget(clusterId: string): void {
    this.#watched.delete(clusterId);
  }

  reports(clusterId: string): readonly SenderReport[] {
    return this.#watched.get(clusterId)?.reports() ?? [];
  }

  #create(clusterId: string): SenderWatch {
    const watch = new SenderWatch();
    this.#watched.set(clusterId, watch);
    return watch;
  }
}
