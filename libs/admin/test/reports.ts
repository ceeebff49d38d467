import type { InstanceReport } from '@tandem/records';

import type { Instance } from '../src/status/instances.ts';

export const NOW_MS = 1_700_000_000_000;

interface SeriesFields {
  readonly labels?: Record<string, string>;
  readonly value?: number;
  readonly perSecond?: number;
  /** The seconds since a counter grew. */
  readonly quiet?: number;
}

export type MetricFields = Readonly<Record<string, readonly SeriesFields[]>>;

export function reportOf(metrics: MetricFields, fields: Partial<InstanceReport> = {}): InstanceReport {
  return {
    id: 'one',
    services: ['ingest', 'dedup', 'forward'],
    version: '1',
    nodeVersion: 'v20',
    configHash: 'hash',
    rules: null,
    startedAtMs: NOW_MS - 3_600_000,
    sentAtMs: NOW_MS,
    url: 'http://one:9460',
    notReady: [],
    metrics: Object.entries(metrics).map(([name, all]) => ({
      name,
      omitted: 0,
      series: all.map(({ labels = {}, value = 1, perSecond = 0, quiet }) => {
        return { labels, value, perSecond, grewAtMs: quiet === undefined ? 0 : NOW_MS - quiet * 1000 };
      }),
    })),
    ...fields,
  };
}

export function instanceOf(metrics: MetricFields, fields: Partial<InstanceReport> = {}): Instance {
  return { report: reportOf(metrics, fields), ageMs: 0, isSilent: false, clockSkewMs: 0 };
}
