/** Tags (field number << 3 | wire type) of the two messages; see `proto/`. */
export const V1 = {
  request: { series: 0x0a, metadata: 0x1a },
  series: { label: 0x0a, sample: 0x12, exemplar: 0x1a, histogram: 0x22 },
  label: { name: 0x0a, value: 0x12 },
  metadata: { type: 0x08, family: 0x12, help: 0x22, unit: 0x2a },
} as const;

export const V2 = {
  request: { symbol: 0x22, series: 0x2a },
  series: { refs: 0x0a, unpackedRef: 0x08, sample: 0x12, histogram: 0x1a, exemplar: 0x22, metadata: 0x2a },
  exemplar: { refs: 0x0a, unpackedRef: 0x08, value: 0x11, timestamp: 0x18 },
  metadata: { type: 0x08, help: 0x18, unit: 0x20 },
} as const;

/** These fields are the same in both protocols, but only 2.0 has `start`. */
export const SAMPLE = { value: 0x09, timestamp: 0x10, start: 0x18 } as const;
export const HISTOGRAM = {
  countInt: 0x08,
  countFloat: 0x11,
  sum: 0x19,
  schema: 0x20,
  zeroThreshold: 0x29,
  zeroCountInt: 0x30,
  negativeSpan: 0x42,
  negativeDeltas: 0x4a,
  positiveSpan: 0x5a,
  positiveDeltas: 0x62,
  resetHint: 0x70,
  timestamp: 0x78,
  customValues: 0x82,
  /** Start timestamp (field 17, only in 2.0). */
  start: 0x88,
  /** The zigzag varint of schema −53, custom buckets: one byte. */
  customBuckets: 0x69,
} as const;

export const BUCKET_SPAN = { offset: 0x08, length: 0x10 } as const;

export const RESET_HINT_GAUGE = 3;

/** The types of metadata, which have the same numbers in both protocols. */
export const METRIC_TYPE = {
  unspecified: 0,
  counter: 1,
  gauge: 2,
  histogram: 3,
  gaugeHistogram: 4,
  summary: 5,
  info: 6,
  stateSet: 7,
} as const;
