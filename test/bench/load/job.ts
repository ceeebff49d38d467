import { type Protocol } from '@tandem/remote-write';
import { type Percentiles } from '../measure/statistics.ts';

export interface Pace {
  readonly until: { readonly requests: number } | { readonly seconds: number };
  /**
   * In an open loop, requests become due at this rate regardless of responses. Without it the loop is closed, and each
   * connection sends after its last response.
   */
  readonly requestsPerSecond?: number;
}

/** A load generator's job, passed as JSON on its command line. */
export interface LoadJob {
  /** The connections are divided among these remote-write URLs. */
  readonly urls: readonly string[];
  readonly protocol: Protocol;
  /** The bodies in this file are sent round-robin. */
  readonly bodyFile: string;
  readonly samplesPerBody: number;
  readonly pace: Pace;
  /** Each connection has one request in flight. */
  readonly connections: number;
}

export interface LoadResult {
  readonly requests: number;
  readonly samples: number;
  /** The total size of the bodies. */
  readonly bytes: number;
  readonly wallSeconds: number;
  /** Latency counts from the due time in an open loop, and from sending in a closed one. */
  readonly latencyMs: Percentiles;
  /** The generator's own delay while a connection was free. Only an open loop has it. */
  readonly lateMs?: Percentiles;
}
