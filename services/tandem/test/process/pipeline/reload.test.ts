import { describe, expect, test } from '@jest/globals';
import { labelsOfTenants } from '@tandem/dedup';
import type { LogLevel } from '@tandem/runtime/telemetry';

import { configFromText } from '../../../src/setup/config/load.ts';
import type { TandemConfig } from '../../../src/setup/config/schema.ts';
import { RunningConfig } from '../../../src/process/pipeline/reload.ts';

function running(text: string) {
  const logger: { level: LogLevel } = { level: 'info' };
  const dedupConfigs: TandemConfig[] = [];
  const tenants: TandemConfig[] = [];
  const targets = {
    logger,
    onDedup: (one: TandemConfig) => dedupConfigs.push(one),
    onTenants: (one: TandemConfig) => tenants.push(one),
    readRules: undefined,
    partitions: () => 16,
  };
  return {
    logger,
    dedupConfigs,
    tenants,
    config: new RunningConfig(configFromText(text), targets),
  };
}

describe('a configuration reload', () => {
  test('applies the election settings and the log level', async () => {
    const { logger, dedupConfigs, config } = running('dedup: { failover_timeout: 30s }');
    const changed = configFromText('{ dedup: { failover_timeout: 40s }, log: { level: debug } }');
    expect(await config.apply(changed)).toEqual({ applied: ['log.level', 'dedup.failover_timeout'], restart: [] });
    expect(logger.level).toBe('debug');
    expect(dedupConfigs.map(({ dedup }) => dedup.failover_timeout)).toEqual([40_000]);
    expect(await config.apply(changed)).toEqual({ applied: [], restart: [] });
    expect(dedupConfigs).toHaveLength(1);
  });

  test.each([
    [16, []],
    [32, ['stream.partitions']],
  ])('to %i partitions, after the log has grown to 16, needs a restart for %j', async (partitions, restart) => {
    const { config } = running('');
    expect(await config.apply(configFromText(`stream: { partitions: ${partitions} }`))).toMatchObject({ restart });
  });

  test('applies the tenant limits but no other ingest keys', async () => {
    const { tenants, dedupConfigs, config } = running('');
    const changed = configFromText('ingest: { max_labels: 7, default_tenant: other }');
    expect(await config.apply(changed)).toEqual({ applied: ['ingest.max_labels'], restart: ['ingest.default_tenant'] });
    expect(tenants.map(({ ingest }) => ingest.max_labels)).toEqual([7]);
    expect(dedupConfigs).toEqual([]);
  });

  test('leaves keys that need a restart out of the configuration in force', async () => {
    const { config } = running('{ storage: { path: a }, dedup: { commit_interval: 2s } }');
    await config.apply(
      configFromText('{ storage: { path: b }, dedup: { commit_interval: 1s, failover_timeout: 40s } }'),
    );
    expect(config.current).toEqual(
      configFromText('{ storage: { path: a }, dedup: { commit_interval: 2s, failover_timeout: 40s } }'),
    );
    expect(config.awaitingRestart).toEqual(['storage.path', 'dedup.commit_interval']);
  });

  test('keeps reporting keys that need a restart until they are reverted', async () => {
    const { dedupConfigs, config } = running('storage: { path: a }');
    const changed = configFromText('{ storage: { path: b }, dedup: { replica_label: other, commit_interval: 1s } }');
    const restart = ['storage.path', 'dedup.replica_label', 'dedup.commit_interval'];
    expect(await config.apply(changed)).toEqual({ applied: [], restart });
    expect(await config.apply(changed)).toEqual({ applied: [], restart });
    expect(await config.apply(configFromText('storage: { path: a }'))).toEqual({ applied: [], restart: [] });
    expect(dedupConfigs).toEqual([]);
  });

  test('needs a restart to add the first rules', async () => {
    const { config } = running('');
    const changed = configFromText('rollup: { rule_files: ["*.yml"] }');
    expect(await config.apply(changed)).toEqual({ applied: [], restart: ['rollup.rule_files'] });
  });

  test('keeps the default labels from startup', async () => {
    const { dedupConfigs, config } = running('dedup: { replica_label: one }');
    await config.apply(configFromText('dedup: { replica_label: two, max_clusters: 7 }'));
    expect(dedupConfigs.map(({ dedup }) => [dedup.replica_label, dedup.max_clusters])).toEqual([['one', 7]]);
  });

  test('applies tenant labels on top of the default labels from startup', async () => {
    const { tenants, config } = running('');
    const overrides = '[{ tenant: t, replica_label: own }]';
    const changed = configFromText(`dedup: { cluster_label: zone, overrides: ${overrides} }`);
    expect(await config.apply(changed)).toEqual({ applied: ['dedup.overrides'], restart: ['dedup.cluster_label'] });
    expect(tenants.map(({ dedup }) => labelsOfTenants(dedup)('t'))).toEqual([
      expect.objectContaining({ clusterLabel: 'cluster', replicaLabel: 'own' }),
    ]);
  });

  test('keeps the further replica labels from startup', async () => {
    const { tenants, config } = running('dedup: { extra_replica_labels: [one] }');
    const changed = configFromText('dedup: { extra_replica_labels: [two], overrides: [{ replica_label: own }] }');
    expect(await config.apply(changed)).toMatchObject({ restart: ['dedup.extra_replica_labels'] });
    expect(tenants.map(({ dedup }) => labelsOfTenants(dedup)('anonymous').extraReplicaLabels)).toEqual([['one']]);
  });

  test('fails if a tenant label collides with a default label from startup', async () => {
    const { dedupConfigs, tenants, config } = running('');
    const overrides = '[{ tenant: t, replica_label: cluster }]';
    const changed = configFromText(`dedup: { cluster_label: zone, max_clusters: 7, overrides: ${overrides} }`);
    await expect(config.apply(changed)).rejects.toThrow(
      'dedup.overrides.0.replica_label: must not be the cluster label',
    );
    expect([dedupConfigs, tenants]).toEqual([[], []]);
  });
});
