import type { LogRecord } from '@tandem/log';
import { readHeader, type SamplesHeaders } from '@tandem/records';
import { parseScrapes, type RunScrapes, type TargetRuns } from '@tandem/remote-write';

import { arrivalMs } from '../../log-time.ts';

/** A record of `samples`, with what its headers say of its samples. Times are Unix ms. */
export class Listed {
  readonly offset: number;
  readonly replica: string;
  /** Log time, and the time on ingest's clock. */
  arrivedMs: number;
  readonly receivedAtMs: number;
  readonly isUnordered: boolean;
  /** Whether the sender of another cluster has sent it under this replica's name. */
  readonly isGuest: boolean;
  readonly runs: TargetRuns;
  /** Its oldest and its newest timestamp. */
  readonly oldestMs: number;
  readonly newestMs: number;
  readonly samples: number;
  readonly valueBytes: number;
  /** Whether it is known that none of its samples waits. That only spares a look at them. */
  hasPassed = false;
  /** The text of the header until it is needed. */
  #scrapes: string | RunScrapes;

  /** @param clockMs the partition's clock at the record */
  constructor(
    { record, headers }: { readonly record: LogRecord; readonly headers: SamplesHeaders },
    runs: TargetRuns & { scrapes?: RunScrapes },
    clockMs: number,
  ) {
    this.offset = record.offset;
    this.replica = headers.pair?.replica ?? '';
    this.arrivedMs = arrivalMs(record, clockMs);
    this.receivedAtMs = headers.receivedAtMs;
    this.isUnordered = headers.unordered === true;
    this.isGuest = readHeader(record.headers, 'guest') === true;
    this.runs = runs;
    this.samples = headers.samples;
    this.valueBytes = record.value?.length ?? 0;
    this.oldestMs = headers.span?.minTimestampMs ?? Infinity;
    this.newestMs = headers.span?.maxTimestampMs ?? Infinity;
    this.#scrapes = runs.scrapes ?? headers.scrapes ?? '';
  }

  /** The timestamp and the content of each run that has only one timestamp. */
  get scrapes(): RunScrapes {
    if (typeof this.#scrapes === 'string') this.#scrapes = parseScrapes(this.#scrapes, this.runs, this.oldestMs);
    return this.#scrapes;
  }

  /** Whether the headers have the timestamp of every sample. */
  get isDescribed(): boolean {
    return this.scrapes.length > 0 && !this.scrapes.includes(undefined);
  }

  hasAnyOf(wanted: readonly number[]): boolean {
    for (const key of this.runs.keys) for (const other of wanted) if (key === other) return true;
    return false;
  }

  /** Returns the keys of its runs that have a timestamp. */
  keysAt(timestampMs: number): readonly number[] {
    const { scrapes } = this;
    return this.runs.keys.filter((_, run) => scrapes[run]?.timestampMs === timestampMs);
  }
}
