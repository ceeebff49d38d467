import type { LogRecord } from '@tandem/log';
import type { DedupedHeaders, SamplesHeaders } from '@tandem/records';
import { compress, inflate, staleMarkers, throwIfNoMemory } from '@tandem/remote-write';

import { keyText } from '../core/records.ts';
import type { Transaction } from '../core/transaction.ts';
import type { Part } from '../filter/body-rewriter.ts';
import type { HistoryRecord } from '../filter/deduped-history.ts';
import { writeDeduped } from '../filter/deduped-output.ts';
import { tallyKeyOf } from '../ledger/tally.ts';
import type { CatchUpOptions } from './catch-up.ts';
import type { Orphan } from './orphans.ts';

/** Series to be marked as ended. */
export interface Marking {
  readonly orphans: readonly Orphan[];
  readonly epoch: number;
  /** Labels are looked up in the output of epochs below this one. */
  readonly beforeEpoch: number;
  /** The offset at which the fill's term began, if a fill ends the series. */
  readonly fill?: number;
  /** Their last samples are not older than this, Unix ms. */
  readonly sinceMs: number;
  /** The record that showed that the successor does not have them. */
  readonly cause: {
    readonly record: Pick<LogRecord, 'offset' | 'timestampMs' | 'key'>;
    readonly headers: SamplesHeaders;
  };
}

/** Writes the stale markers that a dead Prometheus could not write, taking the labels from earlier output. */
export class OrphanMarker {
  readonly #options: CatchUpOptions;

  constructor(options: CatchUpOptions) {
    this.#options = options;
  }

  async mark(marking: Marking, transaction: Transaction): Promise<void> {
    const { orphans, epoch, beforeEpoch, sinceMs, cause, fill } = marking;
    const { state, unwritten, key } = this.#options;
    state.index.table(keyText(key)).setEpoch(epoch);
    const waiting = new Map(orphans.map(({ high, low, timestampMs }) => [seriesKey(high, low), timestampMs]));
    const range = { key: keyText(key), sinceMs, unwritten: unwritten().flatMap(({ outputs }) => outputs) };
    await state.history.forEach(range, (record, headers) => {
      if (waiting.size === 0) return 'enough';
      const { span } = headers;
      if (span === undefined || span.maxTimestampMs < sinceMs || (headers.epoch ?? 0) >= beforeEpoch) return undefined;
      const part = this.#buildMarkers(record, headers, waiting);
      if (part === undefined) return undefined;
      writeDeduped(this.#options, transaction, cause.record, {
        headers: { ...cause.headers, protocol: headers.protocol },
        epoch,
        part,
        fill,
      });
      const { samples: markers } = part;
      transaction.tally.count(tallyKeyOf(cause.record, cause.headers, epoch), { emitted: markers, markers });
      transaction.afterCommit(() => this.#count(markers, fill));
      return undefined;
    });
  }

  #count(markers: number, fill: number | undefined): void {
    const { metrics } = this.#options;
    if (fill === undefined) metrics.orphans.inc(markers);
    else metrics.fillMarkers.inc({ verdict: 'released' }, markers);
  }

  /** Builds a body with stale markers for the waiting series that occur in a record. */
  #buildMarkers(record: HistoryRecord, headers: DedupedHeaders, waiting: Map<string, number>): Part | undefined {
    const { state, settings, key } = this.#options;
    if (record.value === null) return undefined;
    const table = state.index.table(keyText(key));
    const protocol = headers.protocol === '1.0' ? 'v1' : 'v2';
    const options = {
      replicaLabel: null,
      markerOf: (high: number, low: number): number | undefined => {
        const name = seriesKey(high, low);
        const timestampMs = waiting.get(name);
        if (timestampMs === undefined) return undefined;
        waiting.delete(name);
        // After a crash, the marker may already have been written.
        return table.advance(high, low, timestampMs) ? timestampMs : undefined;
      },
    };
    const inflated = inflate(record.value, settings.maxDecodedBytes, (data) => staleMarkers(protocol, data, options));
    const result = inflated.ok ? inflated.value : inflated;
    if (!result.ok) throwIfNoMemory(result.problem);
    if (!result.ok || result.markers === 0) return undefined;
    const { markers, minTimestampMs, maxTimestampMs } = result;
    return { value: compress(result.body), samples: markers, minTimestampMs, maxTimestampMs };
  }
}

function seriesKey(high: number, low: number): string {
  return `${high | 0}/${low | 0}`;
}
