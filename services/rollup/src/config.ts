import { type ConfigOf, duration, filePath, section } from '@tandem/runtime/config';
import { z } from 'zod';

import { federateSection } from './federate/config.ts';

/** The `rollup` section of the configuration. */
export const rollupSection = section({
  rule_files: z
    .array(filePath())
    .default([])
    .describe(
      'Prometheus rule files whose recording rules are computed on the stream; * and ? stand for parts of a name.',
    ),
  stream_aggregation_files: z
    .array(filePath())
    .default([])
    .describe(
      'Files of vmagent’s -remoteWrite.streamAggr.config that are computed on the stream; * and ? stand for parts of a name.',
    ),
  evaluation_interval: duration({ min: '1s', max: '1h' })
    .default(60_000)
    .describe('How often rules are evaluated whose group does not say: Prometheus’ evaluation_interval.'),
  evaluation_offset: z
    .enum(['none', 'prometheus'])
    .default('none')
    .describe(
      'When groups are evaluated: none, at multiples of their interval; prometheus, as long after them as a Prometheus does that has the file at the same path.',
    ),
  query_offset: duration({ max: '1h' })
    .default(0)
    .describe('How much longer an evaluation waits for late samples, where its group does not say.'),
  max_window: duration({ min: '5m', max: '24h' })
    .default(3_600_000)
    .describe('The longest range, with its offset, that a rule may look back: so far back samples are in memory.'),
  unsupported: z
    .enum(['refuse', 'skip'])
    .default('refuse')
    .describe(
      'What becomes of rules and aggregations that cannot be computed on the stream: refuse, the process does not start; skip, they are left out and named in the log.',
    ),
  federate: federateSection,
});

export type RollupConfig = ConfigOf<typeof rollupSection>;
