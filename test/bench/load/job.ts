import { type Protocol } from '@tandem/remote-write';
import { type Percentiles } from '../measure/statistics.ts';

/** When requests are sent, and how many. */
export interface Pace {
  /** It ends after so many requests, or sends none any more after so many seconds. */
  readonly until: { readonly requests: number } | { readonly seconds: number };
  /**
   * Requests that become due each second, answered or not those before (open loop). Without it each connection sends when
   * it was answered (closed loop).
   */
  readonly requestsPerSecond?: number;
}

/** What a load generator is to do; travels as JSON on its command line. */
export interface LoadJob {
  /** Where remote write goes: `http://127.0.0.1:9461/api/v1/write`. The connections are shared out among several. */
  readonly urls: readonly string[];
  readonly protocol: Protocol;
  /** File of the bodies, sent in turn again and again. */
  readonly bodyFile: string;
  /** Samples of each of them. */
  readonly samplesPerBody: number;
  readonly pace: Pace;
  /** Connections kept open, each with one request under way. */
  readonly connections: number;
}

/** What it saw; every request was answered 2xx, or there is no result. */
export interface LoadResult {
  readonly requests: number;
  readonly samples: number;
  /** Bytes of bodies. */
  readonly bytes: number;
  readonly wallSeconds: number;
  /** From when a request was due, in a closed loop from when it was sent, to its answer. */
  readonly latencyMs: Percentiles;
  /** By how much requests were sent too late though a connection was free; of an open loop. */
  readonly lateMs?: Percentiles;
}
