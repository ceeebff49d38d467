import { describe, expect, it } from '@jest/globals';
import { parseSelector } from '@tandem/admin/text/series-selector';
import type { LabelsOf } from '@tandem/dedup';

import type { ClusterName } from '../../src/clusters/cluster-name.ts';
import { findSeriesCluster, type SeriesQuery } from '../../src/explain/locate-series.ts';

const KNOWN: readonly ClusterName[] = [
  { tenant: 'a', cluster: 'prod' },
  { tenant: 'a', cluster: 'blue' },
  { tenant: 'b', cluster: 'prod' },
  { tenant: 'b', cluster: 'green' },
];
const labelsOf: LabelsOf = (tenant) =>
  tenant === 'b'
    ? { clusterLabel: 'zone', replicaLabel: 'prometheus' }
    : { clusterLabel: 'cluster', replicaLabel: '__replica__' };

function clusterOf(series: string, query: Partial<SeriesQuery> = {}, known = KNOWN): string {
  const selector = parseSelector(series);
  if (!selector.ok) throw new Error(selector.problem);
  const { tenant, cluster } = findSeriesCluster(
    known,
    { tenant: undefined, matchers: selector.matchers, ...query },
    labelsOf,
  );
  return `${tenant}/${cluster}`;
}

describe('the cluster of a series with per-tenant labels', () => {
  it.each<[string, Partial<SeriesQuery>, string]>([
    ['up{cluster="prod"}', {}, 'a/prod'],
    ['up{zone="prod"}', {}, 'b/prod'],
    ['up{zone="green",cluster="redis-7"}', {}, 'b/green'],
    ['up{zone="prod",cluster="redis-7"}', { tenant: 'b' }, 'b/prod'],
    ['up{cluster="redis-7"}', { cluster: 'green' }, 'b/green'],
    ['up{zone="prod",__replica__="scraped"}', {}, 'b/prod'],
  ])('%s, %j: %s', (series, query, expected) => {
    expect(clusterOf(series, query)).toBe(expected);
  });

  it.each<[string, Partial<SeriesQuery>, number, string]>([
    ['up', {}, 2, 'a matcher of the label "cluster" or "zone" is missing'],
    ['up{cluster="prod"}', { tenant: 'b' }, 2, 'a matcher of the label "zone" is missing'],
    ['up{zone="prod",cluster="blue"}', {}, 2, 'several tenants: name one with --tenant'],
    ['up{zone="prod",cluster="prod"}', {}, 2, 'exists in several tenants'],
    ['up{zone="blue"}', {}, 1, 'cannot find cluster "blue"'],
    ['up{zone="blue"}', {}, 1, 'by this label: it belongs to tenant "a" (label "cluster")'],
    ['up{cluster="green"}', { tenant: 'a' }, 1, 'by this label: it belongs to tenant "b" (label "zone")'],
    ['up{zone="gren"}', {}, 1, 'did you mean "green"?'],
    ['up{zone="prod",prometheus="a"}', {}, 2, 'must not name a replica (label "prometheus")'],
  ])('%s, %j is rejected with %i: %s', (series, query, exitCode, message) => {
    expect(() => clusterOf(series, query)).toThrow(expect.objectContaining({ exitCode }));
    expect(() => clusterOf(series, query)).toThrow(message);
  });

  it('is looked up by the default label if no cluster is known', () => {
    expect(() => clusterOf('up{cluster="prod"}', {}, [])).toThrow('cannot find cluster "prod"');
  });
});

describe('the cluster of a series from a pair of the Prometheus Operator', () => {
  const names = ['eu//monitoring/k8s', 'us//monitoring/k8s', 'us//apps/k8s', 'monitoring/k8s', 'plain'];
  const known = names.map((cluster) => ({ tenant: 'a', cluster }));

  it.each([
    ['up{cluster="us",prometheus="monitoring/k8s"}', 'a/us//monitoring/k8s'],
    ['up{prometheus="monitoring/k8s"}', 'a/monitoring/k8s'],
    ['up{cluster="eu"}', 'a/eu//monitoring/k8s'],
    ['up{prometheus="apps/k8s"}', 'a/us//apps/k8s'],
    ['up{cluster="plain",prometheus="monitoring/k8s"}', 'a/plain'],
  ])('%s: %s', (series, expected) => {
    expect(clusterOf(series, {}, known)).toBe(expected);
  });

  it.each([
    ['up{cluster="us"}', 'fits the clusters "us//monitoring/k8s" and "us//apps/k8s"'],
    ['up{cluster="eu",prometheus_replica="k8s-0"}', 'must not name a replica (label "prometheus_replica")'],
  ])('%s is rejected: %s', (series, message) => {
    expect(() => clusterOf(series, {}, known)).toThrow(message);
  });
});
