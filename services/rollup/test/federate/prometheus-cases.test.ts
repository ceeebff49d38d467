import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import type { FederationSettings } from '../../src/settings.ts';
import { Federated, seriesOf, textOf } from './federated.ts';

const MINUTE = 60_000;
const NOW_MS = 101 * MINUTE;

/** A sample each minute, from 0 on. */
function minutes(first: number, step: number, last: number): (readonly [number, number])[] {
  return Array.from({ length: last + 1 }, (_, minute) => [minute * MINUTE, first + minute * step]);
}

/** The series from Prometheus' own federation tests. */
const SERIES = [
  seriesOf({ __name__: 'test_metric1', foo: 'bar', instance: 'i' }, minutes(0, 100, 100)),
  seriesOf({ __name__: 'test_metric1', foo: 'boo', instance: 'i' }, minutes(1, 0, 100)),
  seriesOf({ __name__: 'test_metric2', foo: 'boo', instance: 'i' }, minutes(1, 0, 100)),
  seriesOf({ __name__: 'test_metric_without_labels' }, minutes(1, 10, 100)),
  seriesOf({ __name__: 'test_metric_stale' }, [...minutes(1, 10, 99), [100 * MINUTE, 'stale']]),
  seriesOf({ __name__: 'test_metric_old' }, minutes(1, 10, 98)),
];

const BAR = 'test_metric1{foo="bar",instance="i"} 10000 6000000';
const BOO = 'test_metric1{foo="boo",instance="i"} 1 6000000';
const SECOND = 'test_metric2{foo="boo",instance="i"} 1 6000000';
const OLD = 'test_metric_old{instance=""} 981 5880000';
const WITHOUT_LABELS = 'test_metric_without_labels{instance=""} 1001 6000000';

const instances: Federated[] = [];

async function federated(settings: Partial<FederationSettings> = {}): Promise<Federated> {
  const instance = new Federated(NOW_MS, settings);
  instances.push(instance);
  await instance.write(SERIES.slice(0, 3), { partition: 0 });
  await instance.write(SERIES.slice(3), { partition: 1 });
  return instance.start();
}

afterAll(() => Promise.all(instances.map((instance) => instance.stop())));

describe('the federation test cases of Prometheus', () => {
  let instance: Federated;
  beforeAll(async () => {
    instance = await federated();
  });

  test.each<[string, string[], string[]]>([
    ['empty', [], []],
    ['match nothing', ['does_not_match_anything'], []],
    ['test_metric1', ['test_metric1'], [BAR, BOO]],
    ['test_metric2', ['test_metric2'], [SECOND]],
    ['without labels', ['test_metric_without_labels'], [WITHOUT_LABELS]],
    ['stale', ['test_metric_stale'], []],
    ['old', ['test_metric_old'], [OLD]],
    ["{foo='boo'}", ["{foo='boo'}"], [BOO, SECOND]],
    ['two matchers', ['test_metric1', 'test_metric2'], [BAR, BOO, SECOND]],
    ['two matchers with overlap', ['{__name__=~"test_metric1"}', "{foo='bar'}"], [BAR, BOO]],
    ['everything', ["{__name__=~'.+'}"], [BAR, BOO, SECOND, OLD, WITHOUT_LABELS]],
    [
      'empty label value matches everything that does not have that label',
      ["{foo='',__name__=~'.+'}"],
      [OLD, WITHOUT_LABELS],
    ],
    [
      'empty label value for a label that does not exist at all',
      ["{bar='',__name__=~'.+'}"],
      [BAR, BOO, SECOND, OLD, WITHOUT_LABELS],
    ],
  ])('%s', async (_, selectors, lines) => {
    expect(await instance.lines(...selectors)).toEqual(lines.toSorted());
  });

  test.each([
    ['-not-a-valid-metric-name', '1:1: parse error: unexpected <op:->\n'],
    ['not-a-valid-metric-name', '1:4: parse error: unexpected <op:->\n'],
  ])('invalid params: %s', async (selector, body) => {
    expect(await instance.ask(new URLSearchParams({ 'match[]': selector }))).toEqual({ status: 400, body });
  });

  test('each family is untyped and has its samples together', async () => {
    const { body } = await instance.ask(new URLSearchParams({ 'match[]': "{foo='boo'}" }));
    expect(textOf(body)).toBe(
      ['# TYPE test_metric1 untyped', BOO, '# TYPE test_metric2 untyped', SECOND, ''].join('\n'),
    );
  });
});

describe('external labels', () => {
  test('are added to series that lack them, along with instance=""', async () => {
    const instance = await federated({
      externalLabels: [
        { name: 'zone', value: 'ie' },
        { name: 'foo', value: 'baz' },
      ],
    });
    expect(await instance.lines("{__name__=~'.+'}")).toEqual([
      'test_metric1{foo="bar",instance="i",zone="ie"} 10000 6000000',
      'test_metric1{foo="boo",instance="i",zone="ie"} 1 6000000',
      'test_metric2{foo="boo",instance="i",zone="ie"} 1 6000000',
      'test_metric_old{foo="baz",instance="",zone="ie"} 981 5880000',
      'test_metric_without_labels{foo="baz",instance="",zone="ie"} 1001 6000000',
    ]);
  });

  test('an external instance label replaces the empty one', async () => {
    const instance = await federated({ externalLabels: [{ name: 'instance', value: 'baz' }] });
    expect(await instance.lines("{__name__=~'.+'}")).toEqual([
      BAR,
      BOO,
      SECOND,
      OLD.replace('""', '"baz"'),
      WITHOUT_LABELS.replace('""', '"baz"'),
    ]);
  });
});
