import { describe, expect, test } from '@jest/globals';
import { clusterIdOf } from '@tandem/records';

import { dedupSection, dedupSettings, labelsOfTenants, replicaLabelsOfTenants } from '../../src/index.ts';
import { fillSettingsResolver } from '../../src/settings/output-settings.ts';
import { readSettings, settingsDocument } from '../../src/settings/settings-document.ts';

const ENVIRONMENT = { prefix: 'tandem.', spread: [], maxDecodedBytes: 1000, maxRecordBytes: 2000 };

describe('configuration', () => {
  test('the defaults have the HA tracker’s timeouts, and drop nothing', () => {
    const config = dedupSection.parse(undefined);
    expect(config).toMatchObject({ cluster_label: 'cluster', replica_label: '__replica__', max_clusters: 0 });
    expect(dedupSettings(config, ENVIRONMENT)).toEqual({
      group: 'tandem.dedup',
      elections: {
        updateTimeoutMs: 15_000,
        updateTimeoutJitterMs: 5_000,
        failoverTimeoutMs: 30_000,
        learned: null,
        failoverSampleTimeoutMs: 0,
        maxClusters: 0,
        maxReplicas: 16,
        idleTimeoutMs: 1_800_000,
        forgetAfterMs: 0,
        handover: { enabled: true, margin: 0.25, evaluations: 4, coolDownMs: 600_000 },
      },
      overrides: [],
      fill: { enabled: true },
      fillOverrides: [],
      outOfOrder: { rule: 'pass', overrides: [] },
      watermark: { delayMs: 70_000, timeoutMs: 120_000 },
      replicaLabel: '__replica__',
      replayWindowMs: 120_000,
      commitIntervalMs: 100,
      commitSpacingMs: 500,
      commitBytes: 4_194_304,
      spread: [],
      maxDecodedBytes: 1000,
      maxRecordBytes: 2000,
      leaseTtlMs: 60_000,
    });
  });

  test.each([
    [{ update_timeout: '4s', update_timeout_jitter: '2s', failover_timeout: '5s' }, 'failover_timeout', 'at least 7s'],
    [
      {
        update_timeout: '15s',
        update_timeout_jitter: '5s',
        overrides: [{}, { cluster: 'c', failover_timeout: '20s' }],
      },
      'overrides.1.failover_timeout',
      'at least 21s',
    ],
    [{ overrides: [{ cluster: 'c', max_clusters: 5 }] }, 'overrides.0.max_clusters', 'for a tenant'],
    [{ idle_timeout: '29s' }, 'idle_timeout', 'not be below the failover timeout'],
    [{ failover_timeout: 'auto', idle_timeout: '4m' }, 'idle_timeout', 'not be below the failover timeout'],
    [{ failover_timeout: 'auto', failover_timeout_max: '9s' }, 'failover_timeout_min', 'must not be above the maximum'],
    [{ failover_timeout: 'automatic' }, 'failover_timeout', 'auto or a duration'],
    [{ max_replicas: 0 }, 'max_replicas', 'at least 1'],
    [{ handover_margin: 0 }, 'handover_margin', 'above 0'],
    [{ max_clusters: -1 }, 'max_clusters', ''],
    [{ cluster_label: 'replica', replica_label: 'replica' }, 'replica_label', 'must not be the cluster label'],
    [
      { update_timeout: '4s', update_timeout_jitter: '4001ms' },
      'update_timeout_jitter',
      'must not be above update_timeout',
    ],
    [{ cluster_label: '' }, 'cluster_label', ''],
    [{ extra_replica_labels: ['a', 'a'] }, 'extra_replica_labels.1', 'a is listed twice'],
    [{ extra_replica_labels: ['le'] }, 'extra_replica_labels.0', 'tells series apart'],
    [{ extra_replica_labels: ['a,b'] }, 'extra_replica_labels.0', 'the name of one label'],
    [{ extra_replica_labels: ['cluster'] }, 'extra_replica_labels', 'must not have the cluster label'],
    [{ extra_replica_labels: ['__replica__'] }, 'extra_replica_labels', 'is the replica_label already'],
    [
      { extra_replica_labels: ['z'], overrides: [{ cluster_label: 'z' }] },
      'overrides.0.cluster_label',
      'not be one of',
    ],
    [{ overrides: [{ cluster: 'c', extra_replica_labels: [] }] }, 'overrides.0.extra_replica_labels', 'for a tenant'],
    [{ overrides: [{ replica_label: 'cluster' }] }, 'overrides.0.replica_label', 'must not be the cluster label'],
    [{ overrides: [{ cluster_label: '__replica__' }] }, 'overrides.0.cluster_label', 'must not be the cluster label'],
    [{ overrides: [{ cluster: 'c', replica_label: 'r' }] }, 'overrides.0.replica_label', 'for a tenant'],
    [{ overrides: [{ cluster: 'c', cluster_label: 'k' }] }, 'overrides.0.cluster_label', 'for a tenant'],
    [
      { overrides: [{ tenant: 't', replica_label: 'r' }, {}, { tenant: 't', fill: false }] },
      'overrides.2.tenant',
      't is listed twice',
    ],
    [{ overrides: [{ cluster: 'c' }, { tenant: 't', cluster: 'c' }, { cluster: 'c' }] }, 'overrides.2.cluster', 'c is'],
    [{ failover_timeout: '1s' }, 'failover_timeout', 'at least 2s'],
    [{ failover_timeout: '10s', update_timeout: '1m' }, 'failover_timeout', 'at least 1m1s'],
    [{ labels: 'prometheus-operator', cluster_label: 'cluster' }, 'cluster_label', 'conflicts with "labels: prom'],
    [{ overrides: [{ labels: 'prometheus-operator', replica_label: 'r' }] }, 'overrides.0.replica_label', 'conflicts'],
    [{ overrides: [{ cluster: 'c', labels: 'prometheus-operator' }] }, 'overrides.0.labels', 'for a tenant'],
    [{ replay_window: '0s' }, 'replay_window', 'a duration'],
  ])('rejects %j and names the key', (config, key, message) => {
    const issues = dedupSection.safeParse(config).error?.issues ?? [];
    expect(issues.map(({ path }) => path.join('.'))).toEqual([key]);
    expect(issues[0]?.message).toContain(message);
  });

  test.each([
    [{ failover_timeout: '21s' }, 15_000, 5000],
    [{ failover_timeout: 'auto' }, 15_000, 5000],
    [{ failover_timeout: '10s' }, 6000, 3000],
    [{ failover_timeout: '2s' }, 1000, 0],
    [{ overrides: [{ cluster: 'c', failover_timeout: '5s' }] }, 3000, 1000],
    [{ failover_timeout: '10s', update_timeout: '8s' }, 8000, 1000],
    [{ failover_timeout: '10s', update_timeout_jitter: '0s' }, 9000, 0],
    [{ update_timeout: '2s' }, 2000, 2000],
  ])('with %j the update timeout is %d ms and its jitter %d ms', (config, timeoutMs, jitterMs) => {
    expect(dedupSection.parse(config)).toMatchObject({ update_timeout: timeoutMs, update_timeout_jitter: jitterMs });
  });

  test('one key sets the labels of the Prometheus Operator, for all tenants or for one', () => {
    const operator = { clusterLabel: 'prometheus', replicaLabel: 'prometheus_replica' };
    const labels = 'prometheus-operator';
    expect(labelsOfTenants(dedupSection.parse({ labels }))()).toEqual(operator);
    expect(labelsOfTenants(dedupSection.parse({ labels, cluster_label: 'prometheus' }))()).toEqual(operator);
    expect(labelsOfTenants(dedupSection.parse({ overrides: [{ tenant: 't', labels }] }))('t')).toMatchObject(operator);
  });

  test('fills can be turned off for a cluster, and that survives the log', () => {
    const config = dedupSection.parse({ overrides: [{ cluster: 'own', fill: false }] });
    const read = readSettings(settingsDocument(dedupSettings(config, ENVIRONMENT)).json);
    if (typeof read === 'string') throw new Error(read);
    const fills = (cluster: string): boolean =>
      fillSettingsResolver(read)('anonymous', clusterIdOf('anonymous', cluster)).enabled;
    expect(['shared', 'own'].map(fills)).toEqual([true, false]);
  });

  test.each([
    ['seam_window', { seam_window: '2m' }],
    ['fill_up', { fill_up: 'any' }],
    ['fill_new_targets', { overrides: [{ fill_new_targets: true }] }],
    ['watermark_early', { watermark_early: false }],
  ])('%s is refused by its name', (key, config) => {
    expect(dedupSection.safeParse(config).error?.message).toContain(key);
  });

  test('the jitter may equal the update timeout', () => {
    const config = { update_timeout: '4s', update_timeout_jitter: '4s' };
    expect(dedupSection.safeParse(config).success).toBe(true);
  });

  test('auto starts at 30 s, and an override can turn it on or off', () => {
    const config = dedupSection.parse({
      failover_timeout: 'auto',
      overrides: [
        { cluster: 'c', failover_timeout: '40s', handover: false },
        { tenant: 't', failover_timeout: 'auto' },
      ],
    });
    const { elections, overrides } = dedupSettings(config, ENVIRONMENT);
    const learned = { leastMs: 10_000, mostMs: 300_000 };
    expect(elections).toMatchObject({ failoverTimeoutMs: 30_000, learned, handover: { enabled: true } });
    expect(overrides).toEqual([
      {
        tenant: 'anonymous',
        cluster: 'anonymous/c',
        settings: {
          failoverTimeoutMs: 40_000,
          learned: null,
          handover: { ...elections.handover, enabled: false },
        },
      },
      { tenant: 't', settings: { failoverTimeoutMs: 30_000, learned } },
    ]);
  });

  test('a tenant uses the global labels unless it overrides them', () => {
    const config = dedupSection.parse({
      overrides: [
        { tenant: 'b', cluster_label: 'k8s_cluster', replica_label: 'prometheus_replica' },
        { tenant: 'c', replica_label: 'prometheus_replica' },
        { tenant: 'constructor', cluster_label: 'zone' },
        { tenant: 'd', failover_timeout: '40s' },
      ],
    });
    const labelsOf = labelsOfTenants(config);
    const general = { clusterLabel: 'cluster', replicaLabel: '__replica__' };
    expect(['b', 'c', 'constructor', 'd', 'other', undefined].map(labelsOf)).toEqual([
      { clusterLabel: 'k8s_cluster', replicaLabel: 'prometheus_replica', defaults: general },
      { clusterLabel: 'cluster', replicaLabel: 'prometheus_replica', defaults: general },
      { clusterLabel: 'zone', replicaLabel: '__replica__', defaults: general },
      general,
      general,
      general,
    ]);
    expect(replicaLabelsOfTenants(config)).toEqual([
      expect.objectContaining({ clusterLabel: 'k8s_cluster', replicaLabel: 'prometheus_replica' }),
      expect.objectContaining({ clusterLabel: 'cluster', replicaLabel: 'prometheus_replica' }),
      { clusterLabel: 'prometheus', replicaLabel: 'prometheus_replica' },
      { clusterLabel: 'cluster', replicaLabel: 'prometheus_replica' },
    ]);
  });

  test('a tenant inherits, replaces or turns off the further replica labels, and dedup stores none', () => {
    const config = dedupSection.parse({
      extra_replica_labels: ['site', 'ruler'],
      overrides: [
        { tenant: 'inherits', replica_label: 'ruler' },
        { tenant: 'replaces', extra_replica_labels: ['zone'] },
        { tenant: 'off', extra_replica_labels: [] },
      ],
    });
    const labels = ['other', 'inherits', 'replaces', 'off'].map(labelsOfTenants(config));
    expect(labels.map((own) => own.extraReplicaLabels)).toEqual([['site', 'ruler'], ['site'], ['zone'], undefined]);
    expect(replicaLabelsOfTenants(config)).toEqual([
      { clusterLabel: 'cluster', replicaLabel: 'zone' },
      { clusterLabel: 'prometheus', replicaLabel: 'prometheus_replica' },
      { clusterLabel: 'cluster', replicaLabel: 'prometheus_replica' },
    ]);
    expect(settingsDocument(dedupSettings(config, ENVIRONMENT)).json).not.toMatch(/site|ruler|zone/u);
  });

  test('update timeout, jitter and a second fit into the failover timeout', () => {
    const config = { update_timeout: '4s', update_timeout_jitter: '2s', failover_timeout: '7s' };
    expect(dedupSection.safeParse(config).success).toBe(true);
  });
});
