import { describe, expect, it } from '@jest/globals';
import type { OutgoingRecord } from '@tandem/log';
import { decode, decompress, type Protocol, type TenantLabels } from '@tandem/remote-write';

import { ingestSection, limitSettings } from '../../src/config.ts';
import { planRequest } from '../../src/plan/plan.ts';
import type { Plan } from '../../src/plan/records.ts';
import { attributes, Door, nanos, requestOf } from '../otlp/door.ts';
import { body, LABELS, SENDER, SETTINGS, T0 } from '../requests.ts';

type Texts = Readonly<Record<string, string>>;

const SEVERAL: TenantLabels = { ...LABELS, extraReplicaLabels: ['site', 'rule_replica'] };

/** Returns each series after the cluster and replica in the headers of its record. */
function linesOf(records: readonly OutgoingRecord[], protocol: Protocol): string[] {
  return records.flatMap(({ headers = {}, value }) => {
    const inflated = decompress(value ?? Buffer.of(), 1 << 20);
    const decoded = inflated.ok ? decode(protocol, inflated.data) : inflated;
    if (!decoded.ok) throw new Error(decoded.problem.message);
    const pair = `${headers['cluster'] ?? '-'} ${headers['replica'] ?? '-'}`;
    return decoded.series.map(({ labels }) => [pair, ...labels.map((one) => `${one.name}:${one.value}`)].join(' '));
  });
}

describe.each(['v1', 'v2'] as const)('several replica labels in %s', (protocol) => {
  function planOf(all: readonly Texts[], keys: object = {}, labels = SEVERAL): Plan {
    const sent = body(
      all.map((own) => ({ labels: own })),
      protocol,
    );
    const limits = limitSettings(ingestSection.parse(keys));
    const plan = planRequest({ protocol, ...SENDER, labels, body: sent, receivedAtMs: T0 }, { ...SETTINGS, limits });
    if (!plan.ok) throw new Error(plan.message);
    return plan;
  }
  const stored = (...args: Parameters<typeof planOf>): string[] => linesOf(planOf(...args).records, protocol);

  it('make a replica of each combination, and leave only the replica label', () => {
    const senders: readonly Texts[] = [
      { __replica__: 'a' },
      { __replica__: 'a', site: 'ü' },
      { site: 'a' },
      { rule_replica: 'a', site: '' },
      { __replica__: 'a', rule_replica: 'b', site: 'x' },
    ];
    const names = ['a', 'a,site=ü', 'site=a', 'rule_replica=a', 'a,rule_replica=b,site=x'];
    expect(stored(senders.map((own) => ({ cluster: 'c', zone: 'z', ...own })))).toEqual(
      names.map((name) => `c ${name} __name__:m __replica__:${name} cluster:c zone:z`),
    );
  });

  it('keep senders without a cluster apart', () => {
    expect(stored([{ site: 'x' }])).toEqual(['- - __name__:m __replica__:site=x']);
  });

  it('leave a request without them untouched', () => {
    expect(planOf([{ cluster: 'c', __replica__: 'a' }]).untouched).toBe(true);
  });

  it('are folded after the rules, which see them as they were sent', () => {
    const keys = { relabel_configs: [{ action: 'drop', source_labels: ['site'], regex: 'y' }] };
    const sent = ['x', 'y'].map((site) => ({ cluster: 'c', site }));
    expect(stored(sent, keys)).toEqual(['c site=x __name__:m __replica__:site=x cluster:c']);
  });

  it('are ordinary labels for another tenant', () => {
    const sent = [{ cluster: 'c', __replica__: 'a', site: 'x' }];
    planOf(sent);
    expect(stored(sent, {}, LABELS)).toEqual(['c a __name__:m __replica__:a cluster:c site:x']);
  });

  it('are folded into prometheus_replica in a pair that has the Operator’s labels', () => {
    expect(stored([{ prometheus: 'm/k8s', prometheus_replica: 'k8s-0', site: 'x' }])).toEqual([
      'm/k8s k8s-0,site=x __name__:m prometheus:m/k8s prometheus_replica:k8s-0,site=x',
    ]);
  });

  it.each(['__replica__', 'rule_replica'])('do not hide a shard of the Operator in %s', (name) => {
    const [line] = stored([{ cluster: 'monitoring/k8s', [name]: 'prometheus-k8s-shard-1-0', site: 'x' }]);
    expect(line).toMatch(/^monitoring\/k8s-shard-1 /u);
  });
});

it('in OTLP they count on the resource and on the points, and target_info gets the same replica', async () => {
  const door = new Door();
  door.ingest.reload({ ...SETTINGS, labelsOf: () => SEVERAL });
  const dataPoints = ['0', '1'].map((replica) => ({
    attributes: attributes({ 'rule.replica': replica }),
    timeUnixNano: nanos(T0),
    asInt: '1',
  }));
  await door.post(requestOf([{ name: 'm', gauge: { dataPoints } }], { cluster: 'c', site: 'x', 'service.name': 's' }));
  expect(linesOf(door.records, 'v2')).toEqual(
    ['rule_replica=0,site=x', 'rule_replica=1,site=x'].flatMap((name) =>
      ['m', 'target_info'].map((metric) => `c ${name} __name__:${metric} __replica__:${name} cluster:c job:s`),
    ),
  );
});
