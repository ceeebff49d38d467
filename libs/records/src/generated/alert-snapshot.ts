/* Generated from proto/avro/alert-snapshot.avsc by tools/generate/avro.mjs. Do not edit. */

/**
 * The alerts of one rule group and tenant after an evaluation, or a piece of them. It is a snappy-compressed
 * record of rollups (header kind: alerts).
 */
export interface AlertSnapshot {
  /** The tenant whose series were evaluated. */
  readonly tenant: string;
  /** The group's rule file. */
  readonly file: string;
  /** The group's name. */
  readonly group: string;
  /** The evaluation time, Unix ms. */
  readonly timeMs: number;
  /** The group's evaluation interval. */
  readonly intervalMs: number;
  /** Whether the group has lost its alerting rules, so that no snapshot follows. */
  readonly isFinal: boolean;
  /** The position of this piece, from 0. The pieces follow each other in one transaction. */
  readonly piece: number;
  /** The number of pieces. */
  readonly pieces: number;
  /** The rules that have alerts or failed. A rule may continue in the next piece. */
  readonly rules: readonly {
    readonly name: string;
    readonly key: string;
    readonly expression: string;
    readonly labels: readonly string[];
    readonly error: string;
    readonly alerts: readonly {
      readonly labels: readonly string[];
      readonly annotations: readonly string[];
      readonly value: number;
      readonly activeAtMs: number;
      readonly firedAtMs: number | null;
      readonly resolvedAtMs: number | null;
      readonly keepFiringSinceMs: number | null;
    }[];
  }[];
}

/** The schema of {@link AlertSnapshot}, without its comments. */
export const ALERT_SNAPSHOT_SCHEMA = {
  type: 'record',
  name: 'AlertSnapshot',
  namespace: 'tandem',
  fields: [
    { name: 'tenant', type: 'string' },
    { name: 'file', type: 'string' },
    { name: 'group', type: 'string' },
    { name: 'timeMs', type: 'long' },
    { name: 'intervalMs', type: 'long' },
    { name: 'isFinal', type: 'boolean' },
    { name: 'piece', type: 'int' },
    { name: 'pieces', type: 'int' },
    {
      name: 'rules',
      type: {
        type: 'array',
        items: {
          type: 'record',
          name: 'SnapshotRule',
          fields: [
            { name: 'name', type: 'string' },
            { name: 'key', type: 'string' },
            { name: 'expression', type: 'string' },
            { name: 'labels', type: { type: 'array', items: 'string' } },
            { name: 'error', type: 'string' },
            {
              name: 'alerts',
              type: {
                type: 'array',
                items: {
                  type: 'record',
                  name: 'SnapshotAlert',
                  fields: [
                    { name: 'labels', type: { type: 'array', items: 'string' } },
                    { name: 'annotations', type: { type: 'array', items: 'string' } },
                    { name: 'value', type: 'double' },
                    { name: 'activeAtMs', type: 'long' },
                    { name: 'firedAtMs', type: ['null', 'long'] },
                    { name: 'resolvedAtMs', type: ['null', 'long'] },
                    { name: 'keepFiringSinceMs', type: ['null', 'long'] },
                  ],
                },
              },
            },
          ],
        },
      },
    },
  ],
} as const;

/** CRC-64-AVRO of the schema's canonical form, hexadecimal. */
export const ALERT_SNAPSHOT_FINGERPRINT = '7208e4a54b50f7be';
