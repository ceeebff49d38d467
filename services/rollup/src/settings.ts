import { type Patience } from './engine/merge/pending-evaluations.ts';

/** What roll-ups are told about their work. */
export interface RollupSettings {
  /** Full names of the topics. */
  readonly topics: {
    readonly samples: string;
    readonly deduped: string;
    readonly partials: string;
    readonly rollups: string;
  };
  /** The consumer group of dedup, by which a silent partition is told from one that nobody reads. */
  readonly dedupGroup: string;
  /** By how much dedup's watermarks are behind the clock, ms. */
  readonly watermarkDelayMs: number;
  /** How long a partition is silent before the clock takes its watermark further, ms. */
  readonly idleAfterMs: number;
  /** The same for one that has been heard: dedup's `watermark_patience`. */
  readonly patienceMs: number;
  /** How often silent partitions are looked at, and positions committed where nothing was recorded, ms. */
  readonly lookAroundMs: number;
  /** How long, and how many, evaluations of a group wait for parts of a source. */
  readonly pending: Patience;
  /** Largest body once inflated, bytes. */
  readonly maxDecodedBytes: number;
}
