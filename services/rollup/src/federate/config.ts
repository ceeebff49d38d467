import { duration, section, type ConfigOf } from '@tandem/runtime/config';
import { z } from 'zod';

/** The `rollup.federate` section of the configuration. */
export const federateSection = section({
  match: z
    .array(z.string().min(1))
    .default([])
    .describe(
      'Selectors of single series that /federate has besides what rules record, as of each evaluation. They are not sent to the targets again.',
    ),
  match_limit: z
    .int()
    .min(1)
    .default(10_000)
    .describe('Series each of these selectors may select of a tenant; of one that selects more there is none.'),
  lookback: duration({ min: '1s', max: '1h' })
    .prefault('5m')
    .describe('How old the newest sample of a series may be, as --query.lookback-delta of Prometheus.'),
  max_series: z
    .int()
    .min(1)
    .default(200_000)
    .describe('Series held at most, of all tenants, about 1 KB each; samples of others are left out and counted.'),
  timeout: duration({ min: '100ms', max: '5m' })
    .prefault('10s')
    .describe('How long an answer may take; one that takes longer is 503.'),
  external_labels: z
    .record(z.string().min(1), z.string())
    .default({})
    .describe('Put onto every series that has no such label, as global.external_labels of Prometheus.'),
});

export type FederateConfig = ConfigOf<typeof federateSection>;
