import { describe, expect, it } from '@jest/globals';
import { partitionOf } from '@tandem/log';
import { fingerprintOf, shardOf } from '@tandem/prometheus/series';
import { clusterKey, shardKey } from '@tandem/records';

import type { PartitionSettings } from '../../src/clusters/locate-keys.ts';
import { partitionOfSeries } from '../../src/commands/partition-of.ts';

const SETTINGS: PartitionSettings = {
  partitions: 8,
  spread: [{ tenant: 't', cluster: 'big', shards: 4 }],
  clusterLabel: 'cluster',
  replicaLabel: '__replica__',
};

function placesOf(cluster: string, series?: string): readonly unknown[] {
  return partitionOfSeries({ tenant: 't', cluster, series }, SETTINGS).result as readonly unknown[];
}

describe('tandem partition-of', () => {
  it('prints one partition for any series of a cluster that is not spread', () => {
    const partition = partitionOf(clusterKey('t', 'small'), 8);
    const place = { topic: 'samples', key: 't/small', shard: null, partition };
    expect(placesOf('small')).toEqual([place]);
    expect(placesOf('small', 'up{job="node"}')).toEqual([place]);
  });

  it('prints the partitions of a spread cluster’s shards and heartbeats', () => {
    const shards = [0, 1, 2, 3].map((shard) => ({
      topic: 'samples',
      key: `t/big/${shard}`,
      shard,
      partition: partitionOf(shardKey('t', 'big', shard), 8),
    }));
    const heartbeats = {
      topic: 'heartbeats',
      key: 't/big',
      shard: null,
      partition: partitionOf(clusterKey('t', 'big'), 8),
    };
    expect(placesOf('big')).toEqual([...shards, heartbeats]);
  });

  it('computes a series’ shard with the cluster label and without the replica label', () => {
    const labels = [
      { name: '__name__', value: 'up' },
      { name: 'cluster', value: 'big' },
      { name: 'job', value: 'node' },
    ];
    const shard = shardOf(fingerprintOf(labels), 4);
    const place = {
      topic: 'samples',
      key: `t/big/${shard}`,
      shard,
      partition: partitionOf(shardKey('t', 'big', shard), 8),
    };
    expect(placesOf('big', 'up{job="node"}')).toEqual([place]);
    expect(placesOf('big', 'up{job="node", cluster="big", __replica__="a"}')).toEqual([place]);
  });

  it('prints a table', () => {
    const { text } = partitionOfSeries({ tenant: 't', cluster: 'big', series: undefined }, SETTINGS);
    expect(text.split('\n')[0]).toMatch(/^TOPIC +KEY +SHARD +PARTITION$/);
    expect(text).toMatch(/^heartbeats +t\/big +- +\d$/m);
  });

  it('rejects an invalid series and a series of another cluster', () => {
    expect(() => placesOf('big', 'up{')).toThrow('cannot read SERIES');
    expect(() => placesOf('big', 'up{cluster="other"}')).toThrow('SERIES belongs to cluster "other"');
  });
});
