import { describe, expect, test } from '@jest/globals';
import { decode, decompress, type Protocol } from '@tandem/remote-write';

import { ingestSection, limitSettings } from '../../src/config.ts';
import { planRequest } from '../../src/plan/plan.ts';
import type { Plan } from '../../src/plan/records.ts';
import { body, headersIn, SENDER, type SeriesSpec, SETTINGS, T0 } from '../requests.ts';

const PAIR = { cluster: 'c', replica: 'a' };
const dropName = (regex: string): object => ({ action: 'drop', source_labels: ['__name__'], regex });

describe.each<Protocol>(['v1', 'v2'])('relabeling a %s request', (protocol) => {
  function plan(config: object, specs: readonly SeriesSpec[], tenant = 't'): Plan {
    const limits = limitSettings(ingestSection.parse(config));
    const request = { ...SENDER, tenant, protocol, body: body(specs, protocol), receivedAtMs: T0 };
    const planned = planRequest(request, { ...SETTINGS, limits });
    if (!planned.ok) throw new Error(planned.message);
    return planned;
  }

  /** Returns each stored series as its values, without those of the pair. */
  function stored({ records }: Plan): string[] {
    return records.flatMap(({ value }) => {
      const data = decompress(value ?? new Uint8Array(), Infinity);
      const decoded = data.ok ? decode(protocol, data.data) : data;
      if (!decoded.ok) throw new Error(decoded.problem.message);
      return decoded.series.map(({ labels }) =>
        labels.flatMap(({ name, value: text }) => (name === 'cluster' || name === '__replica__' ? [] : text)).join(),
      );
    });
  }

  const named = (...names: readonly string[]): SeriesSpec[] => names.map((name) => ({ ...PAIR, name }));

  test.each([
    ['other', ['b', 'c'], 1],
    ['limited', ['b', 'c'], 1],
    ['own', ['c'], 2],
  ])('gives the tenant %s the general rules, and then its own', (tenant, kept, droppedSamples) => {
    const overrides = [
      { tenant: 'limited', max_samples: 10 },
      { tenant: 'own', relabel_configs: [dropName('b')] },
    ];
    const planned = plan({ relabel_configs: [dropName('a')], overrides }, named('a', 'b', 'c'), tenant);
    expect(stored(planned)).toEqual(kept);
    expect(planned.relabeled).toMatchObject({ droppedSamples, received: { samples: 3 } });
    expect(headersIn(planned)).toMatchObject([{ pair: PAIR, samples: kept.length }]);
  });

  test('appends nothing if every series is dropped', () => {
    expect(plan({ relabel_configs: [dropName('.*')] }, named('a', 'b'))).toMatchObject({ records: [] });
  });

  test('keeps the bytes of a request that no rule changes', () => {
    const { records, untouched } = plan({ relabel_configs: [dropName('z')] }, named('a'));
    expect({ untouched, value: records[0]?.value }).toEqual({ untouched: true, value: body(named('a'), protocol) });
  });

  test('can give a sender its replica', () => {
    const rules = [{ source_labels: ['pod'], target_label: '__replica__' }];
    const planned = plan({ relabel_configs: rules }, [{ cluster: 'c', labels: { pod: 'p0' } }]);
    expect(headersIn(planned)).toMatchObject([{ pair: { cluster: 'c', replica: 'p0' } }]);
  });

  test('can remove a label that exceeds a limit', () => {
    const config = { max_label_value_length: '10B', relabel_configs: [{ action: 'labeldrop', regex: 'query' }] };
    const planned = plan(config, [{ ...PAIR, labels: { query: 'x'.repeat(100), zone: 'z' } }]);
    expect({ stored: stored(planned), partial: planned.partial }).toEqual({ stored: ['m,z'], partial: undefined });
  });

  test('reports series that are invalid before or after the rules', () => {
    const rules = [{ source_labels: ['__name__'], regex: 'long', target_label: 'x', replacement: 'x'.repeat(11) }];
    const specs = [...named('fine', 'long'), { ...PAIR, labels: { huge: 'x'.repeat(1000) } }];
    const planned = plan({ max_label_value_length: '10B', relabel_configs: rules }, specs);
    expect(stored(planned)).toEqual(['fine']);
    expect(planned.partial?.dropped.map(({ samples }) => samples)).toEqual([1, 1]);
  });
});
