import { describe, expect, it } from '@jest/globals';
import {
  inflate,
  parseUpLabels,
  type Protocol,
  readSamples,
  type TenantLabels,
  type UpLabels,
} from '@tandem/remote-write';

import { Agents } from '../../src/agents.ts';
import { Guests } from '../../src/guests.ts';
import { planRequest } from '../../src/plan/plan.ts';
import type { Plan } from '../../src/plan/records.ts';
import type { IncomingRequest } from '../../src/plan/request.ts';
import { attributes, Door, nanos, requestOf } from '../otlp/door.ts';
import { body, headersIn, LABELS, SENDER, type SeriesSpec, SETTINGS, T0 } from '../requests.ts';

const PRESET: TenantLabels = { clusterLabel: 'prometheus', replicaLabel: 'prometheus_replica' };
const POD = 'prometheus-k8s-0';

function from(cluster: string | undefined, more: SeriesSpec['labels'] = {}, name = 'm'): SeriesSpec {
  const labels = { prometheus: 'monitoring/k8s', prometheus_replica: POD, job: 'j', instance: 'i', ...more };
  return { name, labels, ...(cluster !== undefined && { cluster }) };
}

describe.each(['v1', 'v2'] as const)('the labels of the Prometheus Operator in %s', (protocol: Protocol) => {
  function planOf(specs: readonly SeriesSpec[], more: Partial<IncomingRequest> = {}): Plan {
    const request = { protocol, ...SENDER, body: body(specs, protocol), receivedAtMs: T0, ...more };
    const plan = planRequest(request, SETTINGS);
    if (!plan.ok) throw new Error(plan.message);
    return plan;
  }

  /** Returns the cluster and replica of each record, and the label that dedup will remove. */
  function sendersOf(specs: readonly SeriesSpec[], more: Partial<IncomingRequest> = {}): unknown[] {
    const { replicaLabel: usual } = more.labels ?? LABELS;
    return headersIn(planOf(specs, more)).map(({ pair, replicaLabel = usual }) =>
      pair === undefined ? 'unpaired' : [pair.cluster, pair.replica, replicaLabel],
    );
  }

  function seriesOf({ records }: Plan): Record<string, string>[] {
    const all: Record<string, string>[] = [];
    const ignore = (): void => undefined;
    const series = (_high: number, _low: number, labels: () => readonly { name: string; value: string }[]): number =>
      all.push(Object.fromEntries(labels().map(({ name, value }) => [name, value])));
    for (const { value } of records) {
      inflate(value ?? Buffer.of(), 1 << 20, (data) =>
        readSamples(protocol, data, { series, sample: ignore, stale: ignore, histogram: ignore }),
      );
    }
    return all;
  }

  describe.each([
    ['without settings', LABELS],
    ['with labels: prometheus-operator', PRESET],
  ])('%s', (_title, labels) => {
    it.each([
      [undefined, 'monitoring/k8s', 'monitoring/k8s'],
      ['eu', 'monitoring/k8s', 'eu//monitoring/k8s'],
      ['eu', 'prod', 'eu//prod'],
    ])('name the pair with cluster=%s and prometheus=%s %s, and leave its request alone', (site, prometheus, name) => {
      const specs = [from(site, { prometheus }), from(site, { prometheus }, 'other')];
      expect(sendersOf(specs, { labels })).toEqual([[name, POD, 'prometheus_replica']]);
      expect(planOf(specs, { labels }).untouched).toBe(true);
    });

    describe('tell dedup what their `up` series have in common', () => {
      const up = (more: SeriesSpec['labels']): SeriesSpec => from(undefined, { region: 'eu', ...more }, 'up');
      const upLabelsOf = (...specs: readonly SeriesSpec[]): UpLabels | undefined => {
        const [text] = headersIn(planOf(specs, { labels })).map(({ upLabels }) => upLabels);
        return text === undefined ? undefined : parseUpLabels(text);
      };

      it('whatever the replica, the target and the other series are', () => {
        const other = up({ prometheus_replica: 'prometheus-k8s-1', job: 'k', instance: 'n' });
        expect(upLabelsOf(other, from(undefined, { region: 'own' }), from('guest'))).toEqual(upLabelsOf(up({})));
        expect(upLabelsOf(up({ region: 'us' }))).not.toEqual(upLabelsOf(up({})));
      });

      it('and in which labels they differ', () => {
        const both = upLabelsOf(up({ pod: 'a', team: 't' }), up({ pod: 'b', job: 'k' }));
        expect(both).toEqual({ ...upLabelsOf(up({})), jobs: 2, varying: [expect.any(String), expect.any(String)] });
      });

      it('unless there is none', () => {
        expect(upLabelsOf(from('eu'))).toBeUndefined();
      });
    });

    it('keep Kubernetes clusters, resources and shards apart in one request', () => {
      const shard = from('eu', { prometheus_replica: 'prometheus-k8s-shard-1-0' });
      const specs = [from('eu'), from('us'), from(undefined), from('eu', { prometheus: 'apps/k8s' }), shard];
      const plan = planOf(specs, { labels });
      expect(headersIn(plan).map(({ pair }) => pair?.cluster)).toEqual([
        'eu//monitoring/k8s',
        'us//monitoring/k8s',
        'monitoring/k8s',
        'eu//apps/k8s',
        'eu//monitoring/k8s-shard-1',
      ]);
      expect(seriesOf(plan).at(-1)).toMatchObject({ cluster: 'eu', prometheus: 'monitoring/k8s-shard-1' });
    });

    it.each(['eu', undefined])('make guests of the series with an exporter’s own cluster label in %s', (site) => {
      const plan = planOf([from(site, {}, 'up'), from('cache-7')], { labels, guests: new Guests() });
      expect(headersIn(plan).map(({ pair }) => pair?.isGuest)).toEqual([undefined, true]);
    });

    it('give way to a cluster in the URL', () => {
      const specs = [from('eu'), from('cache-7')];
      expect(sendersOf(specs, { labels, named: { cluster: 'c' } })).toEqual([['c', POD, 'prometheus_replica']]);
    });
  });

  it('are recognised among the plain pairs and single agents of a relay', () => {
    const specs = [from('eu'), { cluster: 'eu', replica: 'a' }, { name: 'up', cluster: 'shop' }, from('eu', {}, 'n')];
    expect(sendersOf(specs)).toEqual([
      ['eu', 'a', '__replica__'],
      'unpaired',
      ['eu//monitoring/k8s', POD, 'prometheus_replica'],
    ]);
    const agents = headersIn(planOf(specs, { agents: new Agents() })).flatMap(({ agent }) => agent ?? []);
    expect(new Set(agents)).toEqual(new Set(['shop']));
  });

  it('name a single agent as they name its pair, if they are the tenant’s labels', () => {
    const specs = ['eu', 'us'].map((cluster) => ({ name: 'up', cluster, labels: { prometheus: 'monitoring/k8s' } }));
    const headers = headersIn(planOf(specs, { labels: PRESET, agents: new Agents() }));
    expect(new Set(headers.map(({ agent }) => agent))).toEqual(new Set(['eu//monitoring/k8s', 'us//monitoring/k8s']));
  });

  it.each([
    [POD, 'eu', '', 'eu'],
    ['prometheus-k8s-shard-2-0', 'eu', '', 'eu//shard-2'],
    ['prometheus-k8s-shard-2-0', undefined, 'prod', 'prod-shard-2'],
    ['prometheus-k8s-shard-2-0', undefined, 'prod-2', 'prod-2'],
  ])('elect the pod %s with cluster=%s and prometheus=%s in %s', (pod, site, prometheus, name) => {
    const spec = from(site, { prometheus, prometheus_replica: pod });
    expect(sendersOf([spec])).toEqual([[name, pod, 'prometheus_replica']]);
    expect(sendersOf([spec, { cluster: 'c', replica: 'a' }]).at(-1)).toEqual([name, pod, 'prometheus_replica']);
  });

  it('lose prometheus_replica in a plain pair, wherever in the request it is', () => {
    const plain = Array.from({ length: 3 }, (_, index) => ({ name: `m${index}`, cluster: 'eu', replica: POD }));
    const specs = [...plain, { ...from('eu'), replica: POD }];
    expect(sendersOf(specs)).toEqual([['eu', POD, '__replica__']]);
    expect(seriesOf(planOf(specs)).at(-1)).toMatchObject({ cluster: 'eu', prometheus: 'monitoring/k8s' });
    expect(seriesOf(planOf(specs)).at(-1)).not.toHaveProperty('prometheus_replica');
  });

  it.each([
    ['its labels', {}],
    ['its URL', { cluster: 'global', replica: 'a' }],
  ])('stay on the series that a pair federates, which is named by %s', (_by, named) => {
    const pods = [POD, 'prometheus-k8s-1', 'prometheus-k8s-shard-1-0'];
    const ofPair = 'replica' in named ? {} : { replica: 'a' };
    const federated = pods.map((pod) => Object.assign(from('global', { prometheus_replica: pod }), ofPair));
    expect(sendersOf(federated, { named })).toEqual([['global', 'a', '__replica__']]);
    const relayed = planOf([...federated, { cluster: 'other', replica: 'a' }], { named });
    expect(headersIn(relayed)[0]?.pair).toMatchObject({ cluster: 'global', replica: 'a' });
    const kept = pods.map((pod) => ({ prometheus: 'monitoring/k8s', prometheus_replica: pod }));
    expect(seriesOf(relayed).slice(0, pods.length)).toMatchObject(kept);
  });

  it('name a pair that has __replica__ but no cluster label', () => {
    const specs = [{ ...from(undefined), replica: POD }];
    expect(sendersOf(specs)).toEqual([['monitoring/k8s', POD, 'prometheus_replica']]);
    expect(seriesOf(planOf(specs))[0]).not.toHaveProperty('__replica__');
  });

  it.each<[TenantLabels, unknown]>([
    [{ clusterLabel: 'cluster', replicaLabel: 'prometheus_replica' }, ['eu', POD, 'prometheus_replica']],
    [{ ...LABELS, extraReplicaLabels: ['prometheus_replica'] }, ['eu', `prometheus_replica=${POD}`, '__replica__']],
    [{ ...LABELS, clusterLabel: 'k8s_cluster' }, 'unpaired'],
  ])('keep the meaning that the settings %j give them', (labels, sender) => {
    expect(sendersOf([from('eu')], { labels })).toEqual([sender]);
  });
});

describe.each([
  ['without settings', LABELS],
  ['with labels: prometheus-operator', PRESET],
])('the labels of the Prometheus Operator in OTLP %s', (_title, labels) => {
  const pair = { cluster: 'eu', prometheus: 'monitoring/k8s', prometheus_replica: POD };

  it.each([
    ['resource', pair, {}],
    ['points', {}, pair],
  ])('name the pair of the points and of target_info if they are on the %s', async (_place, ofResource, ofPoints) => {
    const door = new Door();
    door.ingest.reload({ ...SETTINGS, labelsOf: () => labels });
    const dataPoints = [{ attributes: attributes(ofPoints), timeUnixNano: nanos(T0), asInt: '1' }];
    const resource = { ...ofResource, 'service.name': 's', 'host.name': 'h' };
    await door.post(requestOf([{ name: 'm', gauge: { dataPoints } }], resource));
    expect(door.records.map(({ headers }) => headers)).toMatchObject([
      { cluster: 'eu//monitoring/k8s', replica: POD, samples: '2' },
    ]);
  });
});
