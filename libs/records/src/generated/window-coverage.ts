/* Generated from proto/avro/window-coverage.avsc by tools/generate/avro.mjs. Do not edit. */

/**
 * Says that the parts of the long windows have all samples of a selector in a time range. It is a record of
 * window-index.
 */
export interface WindowCoverage {
  /** source for series of the stream, or history for recorded series. */
  readonly stage: string;
  /** The selector's matchers, sorted. */
  readonly matchers: readonly string[];
  /** It is null for all tenants. */
  readonly tenant: string | null;
  /** The exclusive start of the range, Unix ms. */
  readonly fromMs: number;
  /** Its end, or null while a rule selects the series. */
  readonly toMs: number | null;
  /** The parts are kept at least this long after their end. */
  readonly keepMs: number;
  /** Evaluations from this time on have read the parts, Unix ms. */
  readonly atMs: number;
}

/** The schema of {@link WindowCoverage}, without its comments. */
export const WINDOW_COVERAGE_SCHEMA = {
  type: 'record',
  name: 'WindowCoverage',
  namespace: 'tandem',
  fields: [
    { name: 'stage', type: 'string' },
    { name: 'matchers', type: { type: 'array', items: 'string' } },
    { name: 'tenant', type: ['null', 'string'] },
    { name: 'fromMs', type: 'long' },
    { name: 'toMs', type: ['null', 'long'] },
    { name: 'keepMs', type: 'long' },
    { name: 'atMs', type: 'long' },
  ],
} as const;

/** CRC-64-AVRO of the schema's canonical form, hexadecimal. */
export const WINDOW_COVERAGE_FINGERPRINT = 'b8a4b5a3374f1140';
