export interface SinkCounts {
  readonly requests: number;
  readonly bytes: number;
  /** Samples are counted only in snappy bodies. */
  readonly samples: number;
  /** Requests in other encodings. */
  readonly opaqueRequests: number;
}
