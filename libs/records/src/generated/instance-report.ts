/* Generated from proto/avro/instance-report.avsc by tools/generate/avro.mjs. Do not edit. */

/**
 * The state of a running process, written every three seconds. Topic instances (compacted), key id. A tombstone
 * is written on shutdown.
 */
export interface InstanceReport {
  /** Identifies one run of a process. */
  readonly id: string;
  /** Its services, and console if it serves that. */
  readonly services: readonly string[];
  /** Version of the program. */
  readonly version: string;
  /** Version of Node. */
  readonly nodeVersion: string;
  /** Start time on the instance's clock, Unix ms. */
  readonly startedAtMs: number;
  /** Send time on the instance's clock, Unix ms. Comparing it with the append time gives the clock skew. */
  readonly sentAtMs: number;
  /** Where it listens, with the host name in place of a wildcard address. */
  readonly url: string;
  /**
   * Hash of its configuration without secrets and without the keys that may differ by instance. A number and a
   * hyphen before it name the method.
   */
  readonly configHash: string;
  /** The reasons that /-/ready lists, as check: reason. Empty if it is ready. */
  readonly notReady: readonly string[];
  /**
   * The groups of GET /api/v1/rules as JSON, gzipped. Empty if they are too large. Null if it runs no rules, or if
   * those of its previous report still stand.
   */
  readonly rules: Uint8Array | null;
  /** Some of its metrics. */
  readonly metrics: readonly {
    readonly name: string;
    readonly omitted: number;
    readonly series: readonly {
      readonly labels: Readonly<Record<string, string>>;
      readonly value: number;
      readonly perSecond: number;
      readonly grewAtMs: number;
    }[];
  }[];
}

/** The schema of {@link InstanceReport}, without its comments. */
export const INSTANCE_REPORT_SCHEMA = {
  type: 'record',
  name: 'InstanceReport',
  namespace: 'tandem',
  fields: [
    { name: 'id', type: 'string' },
    { name: 'services', type: { type: 'array', items: 'string' } },
    { name: 'version', type: 'string' },
    { name: 'nodeVersion', type: 'string' },
    { name: 'startedAtMs', type: 'long' },
    { name: 'sentAtMs', type: 'long' },
    { name: 'url', type: 'string' },
    { name: 'configHash', type: 'string' },
    { name: 'notReady', type: { type: 'array', items: 'string' } },
    { name: 'rules', type: ['null', 'bytes'], default: null },
    {
      name: 'metrics',
      type: {
        type: 'array',
        items: {
          type: 'record',
          name: 'ReportedMetric',
          fields: [
            { name: 'name', type: 'string' },
            { name: 'omitted', type: 'int' },
            {
              name: 'series',
              type: {
                type: 'array',
                items: {
                  type: 'record',
                  name: 'ReportedSeries',
                  fields: [
                    { name: 'labels', type: { type: 'map', values: 'string' } },
                    { name: 'value', type: 'double' },
                    { name: 'perSecond', type: 'double' },
                    { name: 'grewAtMs', type: 'long' },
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
export const INSTANCE_REPORT_FINGERPRINT = '384aac6ec9a5702a';
