import { expect, test } from '@jest/globals';

import { WaitingClusters } from '../src/waiting-clusters.ts';

test('a cluster is listed while its samples wait, and with 0 for a while after a long wait', () => {
  const clusters = new WaitingClusters();
  const at = (second: number, ...names: readonly string[]): readonly string[] => {
    const waits = names.map((cluster) => ({ tenant: 't', cluster, samples: 2 }));
    return Array.from(clusters.update(waits, second * 1000), ({ cluster, samples }) => `${cluster} ${samples}`);
  };
  expect(at(0, 'long', 'long')).toEqual(['long 4']);
  expect(at(30, 'long', 'short')).toEqual(['long 2', 'short 2']);
  expect(at(69)).toEqual(['long 0']);
  expect(at(70)).toEqual([]);
});
