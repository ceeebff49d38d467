// Valid requests in OTLP's JSON, with awkward names and values. Every series has the label `case`.
import type { Random } from '@tandem/testing';

import { T0 } from '../requests.ts';
import { attributes, nanos } from './door.ts';

const WORDS = ['http', 'total', 'ratio', 'seconds', 'bytes', 'per_second', '9', 'a:b', 'é', '日本', 'X', 'per'];
const JOINTS = ['.', '.', '_', '__', '-', '/', ' ', '..'];
const UNITS = [
  '',
  '1',
  '1',
  's',
  'ms',
  'By',
  'KiBy',
  'TiBy',
  '%',
  'Cel',
  '{request}',
  'm',
  'foo.bar',
  ' s ',
  '$',
  'a_',
  'h',
];
const PERIODS = ['', '', '', '/s', '/m', '/{x}', '/', '/foo!', '/!', '/mo', '/s/s'];
const KEYS = [
  'a.b',
  'a_b',
  'a-b',
  'a..b',
  '1st',
  '_x',
  '__y',
  '__z.z__',
  'é😀e',
  'job',
  'instance',
  'le',
  'quantile',
  '__name__',
  'Zone',
  'host.name',
  'otel_scope_name',
  'otel.scope.k',
  'k',
  '.dot',
];
const SERVICE_KEYS = ['service.name', 'service.namespace', 'service.instance.id'];
const NUMBERS = [0, 1, -1, 0.1, 1e21, 1e-7, 123_456_789.125, 5e-324, 2 ** 53];
const INTEGERS = ['0', '7', '-3', '9007199254740993', '-9223372036854775808', '9223372036854775807'];

const PROMOTED = ['a.b', 'a_b', 'host.name', 'service.name', 'job', '_x'];

export function randomRequest(random: Random, id: string): object {
  let serial = 0;
  const some = <T>(most: number, make: (index: number) => T, least = 0): T[] =>
    Array.from({ length: random.between(least, most) }, (_, index) => make(index));
  const time = (): string => nanos(T0 - random.between(0, 400_000), random.pick([0, 1, 999_999]));

  const value = (depth = 0): object =>
    random.pick<() => object>([
      ...Array<() => object>(4).fill(() => ({ stringValue: random.pick(['x', 'y', '', 'a"<b>\n', 'ü😀']) })),
      () => ({ boolValue: random.chance(0.5) }),
      () => ({ intValue: random.pick(INTEGERS) }),
      () => ({ doubleValue: random.pick(depth === 0 ? [...NUMBERS, 'NaN', '-Infinity'] : NUMBERS) }),
      () => ({ bytesValue: '/+8=' }),
      () => ({}),
      () => (depth > 1 ? {} : { arrayValue: { values: some(2, () => value(depth + 1)) } }),
      () => (depth > 1 ? {} : { kvlistValue: { values: pairs(KEYS, 2, depth + 1) } }),
    ])();
  const pairs = (keys: readonly string[], most: number, depth = 0): object[] =>
    random
      .shuffled(keys)
      .slice(0, random.between(0, most))
      .map((key) => ({ key, value: value(depth) }));
  const number = (): object =>
    random.chance(0.5) ? { asInt: random.pick(INTEGERS) } : { asDouble: random.pick([...NUMBERS, 'Infinity']) };

  const point = (): object => ({
    attributes: random.shuffled([...pairs(KEYS, 5), ...attributes({ case: id, serial: String(serial++) })]),
    startTimeUnixNano: nanos(T0 - 500_000),
    timeUnixNano: time(),
    flags: random.chance(0.1) ? 1 : 0,
  });
  const exemplars = (): object[] =>
    some(2, (index) => ({
      timeUnixNano: nanos(T0 - 1000 + index),
      ...(random.chance(0.5) ? { asInt: '2' } : { asDouble: random.pick([0.05, 1, 700]) }),
      ...(random.chance(0.7) ? { traceId: random.pick(['0', 'a', 'F']).repeat(32), spanId: '1b'.repeat(8) } : {}),
      filteredAttributes: attributes(
        random.chance(0.5) ? { 'user.id': '😀'.repeat(random.pick([1, 58, 59, 122])) } : {},
      ),
    }));
  const counts = (length: number, zeros = 0.5): number[] =>
    Array.from({ length }, () => (random.chance(zeros) ? 0 : random.between(1, 900)));
  const totals = (all: readonly number[]): object => ({
    count: String(all.reduce((sum, count) => sum + count, 0)),
    ...(random.chance(0.8) ? { sum: random.pick(NUMBERS) } : {}),
  });

  const histogram = (): object => {
    const explicitBounds = [-1, 0, 1e-7, 0.1, 1, 2.5, 1e6, 1e21].filter(() => random.chance(0.4));
    const bucketCounts = counts(explicitBounds.length + 1);
    return { ...point(), ...totals(bucketCounts), explicitBounds, bucketCounts, exemplars: exemplars() };
  };
  const exponential = (): object => {
    const scale = random.between(-4, 12);
    // When Prometheus merges buckets, it misplaces those that follow an empty one.
    const side = (): { offset: number; bucketCounts: number[] } => ({
      offset: random.between(-20, 20),
      bucketCounts: counts(random.between(0, 14), scale > 8 ? 0 : 0.5),
    });
    const sides = { positive: side(), negative: side() };
    const zeroCount = random.between(0, 2);
    const all = [zeroCount, ...sides.positive.bucketCounts, ...sides.negative.bucketCounts];
    // The point has no zero threshold, because Prometheus 3.15 ignores that.
    return { ...point(), ...totals(all), ...sides, scale, zeroCount, exemplars: exemplars() };
  };
  const summary = (): object => ({
    ...point(),
    ...totals(counts(1)),
    quantileValues: some(3, (index) => ({ quantile: index / 2, value: random.pick(NUMBERS) })),
  });
  const numberPoint = (): object => ({ ...point(), ...number(), exemplars: exemplars() });
  const data = (make: () => object): object => ({ aggregationTemporality: 2, dataPoints: some(3, make) });

  const metric = (): object => ({
    name: `${random.pick(['', '', '_', '.', '1'])}m${some(3, () => random.pick(JOINTS) + random.pick(WORDS)).join('')}${random.pick(['', '', '', '_', '.'])}`,
    unit: random.pick(UNITS) + random.pick(PERIODS),
    ...random.pick<() => object>([
      () => ({ gauge: { dataPoints: some(3, numberPoint) } }),
      () => ({ sum: { ...data(numberPoint), isMonotonic: random.chance(0.7) } }),
      () => ({ histogram: data(histogram) }),
      () => ({ exponentialHistogram: data(exponential) }),
      () => ({ summary: { dataPoints: some(2, summary) } }),
    ])(),
  });
  const scope = (): object => ({
    scope: {
      name: random.pick(['', 'lib']),
      version: random.pick(['', '1.2']),
      attributes: pairs(['k', 'name', 'a.b', 'a_b'], 3),
    },
    schemaUrl: random.pick(['', 'https://example.com/1']),
    metrics: some(5, metric, 1),
  });
  const resource = (index: number): object => {
    const others = pairs(
      KEYS.filter((key) => key !== '__name__'),
      4,
    );
    const marks = others.length === 0 ? [] : attributes({ case: id, resource: String(index) });
    return {
      resource: { attributes: random.shuffled([...pairs(SERVICE_KEYS, 4), ...others, ...marks]) },
      scopeMetrics: some(2, scope, 1),
    };
  };
  return { resourceMetrics: some(2, resource, 1) };
}

/** Sections `otlp` with each strategy and each other key. */
export const CONFIGS: readonly (readonly [string, object])[] = [
  ['the defaults', {}],
  [
    'no suffixes',
    {
      translation_strategy: 'UnderscoreEscapingWithoutSuffixes',
      promote_resource_attributes: PROMOTED,
      label_name_underscore_sanitization: false,
      convert_histograms_to_nhcb: true,
    },
  ],
  [
    'no escaping',
    {
      translation_strategy: 'NoUTF8EscapingWithSuffixes',
      promote_all_resource_attributes: true,
      ignore_resource_attributes: ['k'],
      promote_scope_metadata: true,
    },
  ],
  ['no translation', { translation_strategy: 'NoTranslation', keep_identifying_resource_attributes: true }],
  [
    'everything promoted',
    {
      promote_all_resource_attributes: true,
      promote_scope_metadata: true,
      label_name_preserve_multiple_underscores: false,
    },
  ],
];
