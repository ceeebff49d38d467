import { describe, expect, test } from '@jest/globals';
import { type LogFields, NO_LOGGER } from '@tandem/runtime/telemetry';

import { GeneralPairs } from '../src/general-pairs.ts';
import { planRequest } from '../src/plan.ts';
import { body, LABELS, SENDER, SETTINGS, T0, type SeriesSpec } from './requests.ts';

const OWN = { clusterLabel: 'zone', replicaLabel: 'prometheus', general: LABELS };
const GENERAL: SeriesSpec = { cluster: 'prod', replica: 'a' };

/** What is told of requests that come at these times, ms. */
function told(requests: readonly (readonly [atMs: number, series: SeriesSpec])[], labels = OWN): readonly LogFields[] {
  const warnings: LogFields[] = [];
  const logger = { ...NO_LOGGER, warn: (fields: LogFields) => warnings.push(fields) };
  const pairs = new GeneralPairs({ ...SETTINGS, logger });
  for (const [atMs, series] of requests) {
    const request = { protocol: 'v1', ...SENDER, labels, body: body([series]), receivedAtMs: T0 + atMs } as const;
    const plan = planRequest(request, SETTINGS);
    if (!plan.ok) throw new Error(plan.message);
    pairs.look(request, plan.summary);
  }
  return warnings;
}

describe('a sender with the general labels where its tenant has labels of its own', () => {
  test('is named, with the labels it should have', () => {
    expect(told([[0, GENERAL]])).toEqual([
      { tenant: 't', cluster: 'prod', replica: 'a', wanted: ['zone', 'prometheus'] },
    ]);
  });

  test('is found among senders of no pair, and told of once a minute', () => {
    const requests = [[0, {}], [500, GENERAL], [1000, GENERAL], [30_000, GENERAL], [61_000, GENERAL]] as const; // prettier-ignore
    expect(told(requests)).toHaveLength(2);
  });

  test.each<[string, SeriesSpec]>([
    ['the labels of its tenant', { labels: { zone: 'prod', prometheus: 'a' } }],
    ['both', { ...GENERAL, labels: { zone: 'prod', prometheus: 'a' } }],
    ['one of the general ones', { cluster: 'prod' }],
    ['none', {}],
  ])('is none that has %s', (_what, series) => {
    expect(told([[0, series]])).toEqual([]);
  });
});
