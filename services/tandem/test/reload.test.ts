import { describe, expect, test } from '@jest/globals';
import { labelsOfTenants } from '@tandem/dedup';
import { type LogLevel } from '@tandem/runtime/telemetry';

import { RunningConfig } from '../src/compose/reload.ts';
import { configFromText } from '../src/config/load.ts';
import { type TandemConfig } from '../src/config/schema.ts';

function running(text: string) {
  const logger: { level: LogLevel } = { level: 'info' };
  const told: TandemConfig[] = [];
  const tenants: TandemConfig[] = [];
  const targets = {
    logger,
    onDedup: (one: TandemConfig) => told.push(one),
    onTenants: (one: TandemConfig) => tenants.push(one),
    readRules: undefined,
  };
  return {
    logger,
    told,
    tenants,
    config: new RunningConfig(configFromText(text), targets),
  };
}

describe('a configuration that is read again', () => {
  test('is applied as far as it decides in dedup, and the level of the log', () => {
    const { logger, told, config } = running('dedup: { failover_timeout: 30s }');
    const changed = configFromText('{ dedup: { failover_timeout: 40s }, log: { level: debug } }');
    expect(config.apply(changed)).toEqual({ applied: ['log.level', 'dedup.failover_timeout'], restart: [] });
    expect(logger.level).toBe('debug');
    expect(told.map(({ dedup }) => dedup.failover_timeout)).toEqual([40_000]);
    expect(config.apply(changed)).toEqual({ applied: [], restart: [] });
    expect(told).toHaveLength(1);
  });

  test('has the limits of tenants applied, and nothing else of ingest', () => {
    const { tenants, told, config } = running('');
    const changed = configFromText('ingest: { max_labels: 7, default_tenant: other }');
    expect(config.apply(changed)).toEqual({ applied: ['ingest.max_labels'], restart: ['ingest.default_tenant'] });
    expect(tenants.map(({ ingest }) => ingest.max_labels)).toEqual([7]);
    expect(told).toEqual([]);
  });

  test('names what needs a restart each time, until it is as it was', () => {
    const { told, config } = running('storage: { path: a }');
    const changed = configFromText('{ storage: { path: b }, dedup: { replica_label: other, commit_interval: 1s } }');
    const restart = ['storage.path', 'dedup.replica_label', 'dedup.commit_interval'];
    expect(config.apply(changed)).toEqual({ applied: [], restart });
    expect(config.apply(changed)).toEqual({ applied: [], restart });
    expect(config.apply(configFromText('storage: { path: a }'))).toEqual({ applied: [], restart: [] });
    expect(told).toEqual([]);
  });

  test('has rules computed once the process is started with some', () => {
    const { config } = running('');
    const changed = configFromText('rollup: { rule_files: ["*.yml"] }');
    expect(config.apply(changed)).toEqual({ applied: [], restart: ['rollup.rule_files'] });
  });

  test('dedup goes by the labels ingest was started with', () => {
    const { told, config } = running('dedup: { replica_label: one }');
    config.apply(configFromText('dedup: { replica_label: two, max_clusters: 7 }'));
    expect(told.map(({ dedup }) => [dedup.replica_label, dedup.max_clusters])).toEqual([['one', 7]]);
  });

  test('has labels of tenants applied beside the general ones of the start', () => {
    const { tenants, config } = running('');
    const overrides = '[{ tenant: t, replica_label: own }]';
    const changed = configFromText(`dedup: { cluster_label: zone, overrides: ${overrides} }`);
    expect(config.apply(changed)).toEqual({ applied: ['dedup.overrides'], restart: ['dedup.cluster_label'] });
    expect(tenants.map(({ dedup }) => labelsOfTenants(dedup)('t'))).toEqual([
      expect.objectContaining({ clusterLabel: 'cluster', replicaLabel: 'own' }),
    ]);
  });

  test('is not applied where labels of a tenant are one with a general one of the start', () => {
    const { told, tenants, config } = running('');
    const overrides = '[{ tenant: t, replica_label: cluster }]';
    const changed = configFromText(`dedup: { cluster_label: zone, max_clusters: 7, overrides: ${overrides} }`);
    expect(() => config.apply(changed)).toThrow('dedup.overrides.0.replica_label: must not be the cluster label');
    expect([told, tenants]).toEqual([[], []]);
  });
});
