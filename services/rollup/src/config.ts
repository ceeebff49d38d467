import { notifierKeys } from '@tandem/notifier/config';
import { formatProblem, parseSelector } from '@tandem/promql/syntax';
import { perClusterSection, ruleFileKeys, ruleSetKeys } from '@tandem/rule-sources/config';
import { duration, filePath, ignored, section, url } from '@tandem/runtime/config';
import { z } from 'zod';

const selector = z.string().superRefine((text, context) => {
  const parsed = parseSelector(text);
  if (!parsed.ok) context.addIssue({ code: 'custom', message: formatProblem(text, parsed.problem) });
});

/** The `rollup.federate` section of the configuration. */
const federateSection = section({
  match: z
    .array(selector)
    .default([])
    .describe(
      'Selectors that are kept warm for all tenants, so that their first scrape need not wait for the log to be read. Write them as in match[].',
    ),
  match_limit: ignored('the memory budget bounds the series of /federate'),
  lookback: duration({ min: '1s', max: '1h' })
    .prefault('5m')
    .describe('Maximum age of the newest sample of a series, like Prometheus’ --query.lookback-delta.'),
  max_series: z
    .int()
    .min(1)
    .optional()
    .describe(
      'Maximum series in memory across all tenants. Beyond it, scrapes of the largest selector get a 503. By default only the memory budget bounds them.',
    ),
  timeout: duration({ min: '100ms', max: '5m' })
    .prefault('10s')
    .describe('Time limit for a response. Slower requests get a 503.'),
  external_labels: z
    .record(z.string().min(1), z.string())
    .default({})
    .describe('Labels added to every series that lacks them, like Prometheus’ global.external_labels.'),
});

/** The `rollup.backfill` section of the configuration. */
const backfillSection = section({
  url: url()
    .optional()
    .describe(
      'Prometheus-compatible store from which rules get what the log lacks: all ranges at the first start, and the long windows of added rules. It is the part before /api/v1/query.',
    ),
  http_config_file: filePath()
    .optional()
    .describe('File with the authentication, TLS and headers for that store, with the keys of forward.targets.'),
  drop_labels: z.array(z.string().min(1)).default([]).describe('Labels that the store adds to series.'),
});

/** The `rollup.alerting` section of the configuration. */
const alertingSection = section({
  enabled: z
    .boolean()
    .optional()
    .describe(
      'Whether alerting rules are evaluated. By default they are, and need alerts.config_file, alertmanagers or own_service. With false, only recording rules run.',
    ),
  max_delay: duration({ min: '1s', max: '1h' })
    .optional()
    .describe(
      'Longest wait of alerting rules for late clusters and series, except after an outage of Tandem. With 1h they wait as long as recording rules. The default is 10s, or 1h once you change dedup.watermark_delay or dedup.watermark_patience.',
    ),
  ...notifierKeys,
});

/** The `rollup` section of the configuration. */
export const rollupSection = section({
  ...ruleFileKeys,
  ...ruleSetKeys,
  backfill: backfillSection,
  per_cluster: perClusterSection,
  alerting: alertingSection,
  federate: federateSection,
});
