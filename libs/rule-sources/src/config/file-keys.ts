import { type ConfigOf, duration, filePath, section } from '@tandem/runtime/config';
import { z } from 'zod';

/** The keys of the section `rollup` that are about the rule files of all tenants. */
export const ruleFileKeys = {
  rule_files: z
    .array(filePath())
    .default([])
    .describe(
      'Prometheus rule files whose recording rules are computed on the stream. The wildcards * and ? are supported.',
    ),
  stream_aggregation_files: z
    .array(filePath())
    .default([])
    .describe(
      'Stream aggregation files in the format of vmagent’s -remoteWrite.streamAggr.config. The wildcards * and ? are supported.',
    ),
  evaluation_interval: duration({ min: '1s', max: '1h' })
    .default(60_000)
    .describe('Evaluation interval for groups that do not set their own, like Prometheus’ evaluation_interval.'),
  evaluation_offset: z
    .enum(['none', 'prometheus'])
    .default('none')
    .describe(
      'With none, groups are evaluated at multiples of their interval. With prometheus, they get the offset that Prometheus gives a rule file at the same path.',
    ),
  query_offset: duration({ max: '1h' })
    .default(0)
    .describe('Extra time that an evaluation waits for late samples, for groups that do not set their own.'),
  max_window: duration({ min: '5m', max: '24h' })
    .default(3_600_000)
    .describe(
      'Longest range plus offset whose samples stay in memory. Longer windows of recording rules are kept in the log, and longer stream aggregations are rejected.',
    ),
  unsupported: z
    .enum(['refuse', 'skip'])
    .default('refuse')
    .describe(
      'Handling of rules and aggregations that cannot be computed on the stream. With refuse, the process does not start. With skip, they are logged and ignored.',
    ),
};

/** The `rollup.per_cluster` section of the configuration. */
export const perClusterSection = section({
  files: z
    .array(filePath())
    .default([])
    .describe(
      'Files among rule_files whose rules run separately for each cluster, as if in its own Prometheus. The wildcards * and ? are supported.',
    ),
  groups: z
    .array(z.string().min(1))
    .default([])
    .describe('Names of further rule groups that run separately for each cluster.'),
});

export type RuleFileKeys = ConfigOf<z.ZodObject<typeof ruleFileKeys>>;
export type PerClusterConfig = ConfigOf<typeof perClusterSection>;
