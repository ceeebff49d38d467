import { describe, expect, test } from '@jest/globals';
import { type LogFields, NO_LOGGER } from '@tandem/runtime/telemetry';

import { ClusterLimit } from '../src/clusters/cluster-limit.ts';

function limit() {
  const lines: LogFields[] = [];
  const at = { nowMs: 0 };
  const clock = { now: () => at.nowMs, schedule: () => () => undefined };
  const logger = { ...NO_LOGGER, warn: (fields: LogFields) => lines.push(fields) };
  return { at, lines, limit: new ClusterLimit({ clock, logger }) };
}

describe('clusters over the limit', () => {
  test("are logged and appear in the status for a minute", () => {
    const { at, lines, limit: clusters } = limit();
    clusters.refused({ tenant: 't', cluster: 'c' });
    expect(lines).toEqual([{ tenant: 't', cluster: 'c' }]);
    expect(clusters.degraded).toEqual([
      'samples of cluster "c" are dropped: tenant "t" has reached its cluster limit (dedup.max_clusters)',
    ]);
    at.nowMs += 59_999;
    expect(clusters.degraded).toHaveLength(1);
    at.nowMs += 1;
    expect(clusters.degraded).toEqual([]);
  });

  test("appear for the ten most recent tenants only", () => {
    const { limit: clusters } = limit();
    for (let i = 0; i < 100; i++) clusters.refused({ tenant: `t${i % 20}`, cluster: `c${i}` });
    expect(clusters.degraded).toHaveLength(10);
    expect(clusters.degraded.at(-1)).toContain('"t19"');
  });
});
