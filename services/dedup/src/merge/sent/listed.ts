import type { LogRecord } from '@tandem/log';
import { readHeader, type SamplesHeaders } from '@tandem/records';
import { parseScrapes, type RunScrape, type RunScrapes, type TargetRuns } from '@tandem/remote-write';

import { arrivalMs } from '../../log-time.ts';

const CONTENTS: readonly RunScrape['content'][] = ['markers', 'zeros', 'values'];
const UNKNOWN = -1;

/** A record of `samples`, with what its headers say of its samples. Times are Unix ms. */
export class Listed {
  readonly offset: number;
  readonly replica: string;
  /** Log time, and the time on ingest's clock. */
  readonly arrivedMs: number;
  readonly receivedAtMs: number;
  /** Whether the sender of another cluster has sent it under this replica's name. */
  readonly isGuest: boolean;
  /** Whether ingest has seen that none of its stale markers is from a failed scrape. */
  readonly hasTrueEnds: boolean;
  /** Whether it has an `up` of 0. */
  readonly hasFailures: boolean;
  readonly runs: TargetRuns;
  /** Its oldest and its newest timestamp. */
  readonly oldestMs: number;
  readonly newestMs: number;
  readonly samples: number;
  readonly valueBytes: number;
  /** Whether it is known that none of its samples waits. That only spares a look at them. */
  hasPassed = false;
  /** The text of the header until it is needed. */
  #scrapes: string | readonly number[];

  /** @param clockMs the partition's clock at the record */
  constructor(
    { record, headers }: { readonly record: LogRecord; readonly headers: SamplesHeaders },
    runs: TargetRuns & { scrapes?: RunScrapes },
    clockMs: number,
    valueBytes = record.value?.length ?? 0,
  ) {
    this.offset = record.offset;
    this.replica = headers.pair?.replica ?? '';
    this.arrivedMs = arrivalMs(record, clockMs);
    this.receivedAtMs = headers.receivedAtMs;
    this.isGuest = readHeader(record.headers, 'guest') === true;
    this.hasTrueEnds = headers.trueEnds === true;
    this.hasFailures = headers.downTargets.length > 0;
    // A list that has grown keeps spare room, and its copy does not.
    this.runs = { keys: runs.keys.slice(), counts: runs.counts.slice() };
    this.samples = headers.samples;
    this.valueBytes = valueBytes;
    this.oldestMs = headers.span?.minTimestampMs ?? Infinity;
    this.newestMs = headers.span?.maxTimestampMs ?? Infinity;
    this.#scrapes = runs.scrapes === undefined ? (headers.scrapes ?? '') : pack(runs.scrapes, this.oldestMs);
  }

  /** Returns the timestamp and the content of a run that has only one timestamp. */
  scrapeOf(run: number): RunScrape | undefined {
    const packed = this.#packed[run] ?? UNKNOWN;
    const content = packed === UNKNOWN ? undefined : CONTENTS[packed % CONTENTS.length];
    return content && { timestampMs: this.oldestMs + Math.floor(packed / CONTENTS.length), content };
  }

  /** Returns those of a target's runs that have only one timestamp. */
  scrapesOf(key: number): readonly RunScrape[] {
    const { keys } = this.runs;
    return keys.includes(key) ? keys.flatMap((other, run) => (other === key ? (this.scrapeOf(run) ?? []) : [])) : [];
  }

  /** Whether the headers have the timestamp of every sample. */
  get isDescribed(): boolean {
    return this.#packed.length > 0 && !this.#packed.includes(UNKNOWN);
  }

  /** Whether some run may consist of stale markers. */
  get mayHaveEnds(): boolean {
    return this.#packed.some((_, run) => (this.scrapeOf(run)?.content ?? 'markers') === 'markers');
  }

  /** Returns the keys of its runs that have a timestamp. */
  keysAt(timestampMs: number): readonly number[] {
    return this.runs.keys.filter((_, run) => this.scrapeOf(run)?.timestampMs === timestampMs);
  }

  get #packed(): readonly number[] {
    if (typeof this.#scrapes === 'string')
      this.#scrapes = pack(parseScrapes(this.#scrapes, this.runs, this.oldestMs), this.oldestMs);
    return this.#scrapes;
  }
}

/** A large pair has millions of listed runs, so each takes one number in place of an object. */
function pack(scrapes: RunScrapes, oldestMs: number): readonly number[] {
  return scrapes.map((scrape) => {
    const packed = scrape && (scrape.timestampMs - oldestMs) * CONTENTS.length + CONTENTS.indexOf(scrape.content);
    return packed !== undefined && packed >= 0 && Number.isSafeInteger(packed) ? packed : UNKNOWN;
  });
}

/** Where a sample is: its record, and its position in the body. */
export interface SamplePlace {
  readonly sent: Listed;
  readonly position: number;
}

/** Tells whether the sample at a position of a record is declared a counter. */
export type CounterFlags = (sent: Listed, position: number) => boolean;
