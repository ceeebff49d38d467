import { expect, test } from '@jest/globals';

import { clusterOfSeries, labelsOfCluster, partsOfName, rolesOf } from '../../src/series/index.ts';

const ARN = 'arn:aws:eks:eu-west-1:1:cluster/prod';

// prettier-ignore
test.each<[string, Record<string, string>, string, Record<string, string>?]>([
  ['prometheus', { cluster: 'eu', prometheus: 'monitoring/k8s' }, 'eu//monitoring/k8s'],
  ['prometheus', { cluster: ARN, prometheus: 'monitoring/k8s' }, `${ARN}//monitoring/k8s`],
  ['prometheus', { cluster: 'eu', prometheus: 'prod' }, 'eu//prod'],
  ['prometheus', { prometheus: 'monitoring/k8s' }, 'monitoring/k8s'],
  ['prometheus', { cluster: 'eu' }, '', {}],
  ['cluster', { cluster: 'eu', prometheus: 'monitoring/k8s' }, 'eu', { cluster: 'eu' }],
  ['cluster', { cluster: 'aws/eu/prod' }, 'aws/eu/prod'],
  ['cluster', { cluster: '/subscriptions/1/prod' }, '/subscriptions/1/prod'],
  ['cluster', { prometheus: 'monitoring/k8s' }, '//monitoring/k8s'],
  ['cluster', { prometheus: 'prod' }, '//prod'],
  ['site', { cluster: 'eu', prometheus: 'monitoring/k8s', site: 'x' }, 'x', { site: 'x' }],
])('under the cluster label %s, %j is of "%s", which gives its labels back', (clusterLabel, given, name, ...[ofResults]) => {
  const labels = Object.entries(given).map(([label, value]) => ({ name: label, value }));
  expect(clusterOfSeries(labels, clusterLabel)).toBe(name);
  const restored = labelsOfCluster(name, clusterLabel).filter(({ value }) => value !== '');
  expect(Object.fromEntries(restored.map((label) => [label.name, label.value]))).toEqual(ofResults ?? given);
});

test('declared names fit a pair of the Operator by the value of either label', () => {
  const roleOf = rolesOf({ clusters: ['prod', 'apps/k8s'], labels: ['db'] });
  const names = ['prod//monitoring/k8s', 'eu//apps/k8s', 'db//apps/k8s', 'eu//monitoring/k8s'];
  expect(names.map(roleOf)).toEqual(['cluster', 'cluster', 'label', 'unlisted']);
});

test.each(['aws/eu/prod', 'projects/shop/locations/eu/clusters/prod', 'https://api.prod.example:6443'])(
  'the plain name %s is not taken for that of a pair of the Operator',
  (name) => {
    expect(partsOfName(name)).toBeUndefined();
    expect(partsOfName(`${name}//monitoring/k8s`)).toEqual({ site: name, resource: 'monitoring/k8s' });
  },
);
