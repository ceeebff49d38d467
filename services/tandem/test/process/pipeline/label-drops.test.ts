import { expect, test } from '@jest/globals';

import { labelDrops } from '../../../src/setup/config/label-drops.ts';
import { configFromText } from '../../../src/setup/config/load.ts';

test('alerts lose all replica labels, and a tenant’s own only beside its cluster label', () => {
  const overrides = '[{ tenant: t, cluster_label: zone, extra_replica_labels: [ruler] }]';
  expect(labelDrops(configFromText(`dedup: { extra_replica_labels: [site], overrides: ${overrides} }`))).toEqual({
    dropLabels: new Set(['__replica__', 'site']),
    dropBeside: [
      { label: 'ruler', beside: 'zone' },
      { label: 'prometheus_replica', beside: 'prometheus' },
      { label: 'prometheus_replica', beside: 'cluster' },
    ],
  });
});
