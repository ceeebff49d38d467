/* Made from proto/avro/rollup-progress.avsc by tools/generate-avro.mjs. Do not edit. */

/** How far the groups of rules are recorded in a partition. Topic rollups, the last record of each transaction, header kind progress. */
export interface RollupProgress {
  /** Time of the last evaluation of each group, Unix ms, by its identity. */
  readonly groups: Readonly<Record<string, number>>;
}

/** The schema of {@link RollupProgress}, without its comments. */
export const ROLLUP_PROGRESS_SCHEMA = {
  type: 'record',
  name: 'RollupProgress',
  namespace: 'tandem',
  fields: [{ name: 'groups', type: { type: 'map', values: 'long' } }],
} as const;

/** CRC-64-AVRO of the schema's canonical form, hexadecimal. */
export const ROLLUP_PROGRESS_FINGERPRINT = '8659a862930d355a';
