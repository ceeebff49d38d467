import { describe, expect, it } from '@jest/globals';
import { compress, decode, decompress, encode, type Protocol, type SeriesInput } from '@tandem/remote-write';

import { ingestSection, limitSettings } from '../src/config.ts';
import { planRequest } from '../src/plan/plan.ts';
import type { Plan } from '../src/plan/records.ts';
import { SENDER, series, type SeriesSpec, SETTINGS, T0 } from './requests.ts';

const PAIR = { cluster: 'c', replica: 'a' };

function planned(inputs: readonly SeriesInput[], protocol: Protocol, settings = SETTINGS): Plan {
  const body = compress(encode(protocol, inputs));
  const result = planRequest({ protocol, ...SENDER, body, receivedAtMs: T0 }, settings);
  if (!result.ok) throw new Error(result.message);
  return result;
}

function of(spec: SeriesSpec, change: (input: SeriesInput) => SeriesInput = (input) => input): SeriesInput {
  return change(series({ ...PAIR, ...spec }));
}

const nameless = (input: SeriesInput): SeriesInput => ({
  ...input,
  labels: input.labels.filter(({ name }) => name !== '__name__'),
});

function namesIn({ records }: Plan, protocol: Protocol): readonly (string | undefined)[] {
  return records.flatMap(({ value }) => {
    const inflated = decompress(value ?? new Uint8Array(), 1 << 24);
    const decoded = inflated.ok ? decode(protocol, inflated.data) : inflated;
    if (!decoded.ok) throw new Error(decoded.problem.message);
    return decoded.series.map(({ labels }) => labels.find(({ name }) => name === '__name__')?.value);
  });
}

describe.each(['v1', 'v2'] as const)('a %s request with some invalid series', (protocol) => {
  it('is accepted without them, and the response names the first and counts each reason', () => {
    const long = { x: 'y'.repeat(4097) };
    const plan = planned(
      [of({ name: 'a' }), of({}, nameless), of({ name: 'b', labels: long }), of({}, nameless)],
      protocol,
    );
    expect(namesIn(plan, protocol)).toEqual(['a']);
    expect(plan).toMatchObject({ untouched: false, summary: { samples: 1 } });
    expect(plan.partial).toMatchObject({
      status: 400,
      reason: 'no-metric-name',
      dropped: [
        { reason: 'no-metric-name', samples: 2 },
        { reason: 'label-value-too-long', samples: 1 },
      ],
      message:
        '3 series were dropped (no-metric-name: 2, label-value-too-long: 1); the first: {__replica__="a", cluster="c"} has no metric name',
    });
  });

  it('also reports samples too far in the future', () => {
    const plan = planned([of({ name: 'a' }), of({}, nameless), of({ timestampMs: T0 + 3_600_000 })], protocol);
    expect(plan.partial?.dropped.map(({ reason }) => reason)).toEqual(['no-metric-name', 'too-far-in-future']);
    expect(plan.partial?.message).toContain('in the future');
  });

  it('belongs to its first pair with first_series_decides', () => {
    const others = [of({ cluster: 'd' }), of({}, nameless)];
    const plan = planned([of({ name: 'a' }), ...others], protocol, { ...SETTINGS, firstSeriesDecides: true });
    expect(plan.records).toHaveLength(1);
    expect(namesIn(plan, protocol)).toEqual(['a', 'm']);
  });

  it('produces no records if no series remain', () => {
    expect(planned([of({}, nameless)], protocol)).toMatchObject({ records: [], summary: { samples: 0 } });
  });
});

describe.each(['v1', 'v2'] as const)('under the default limits, a %s request keeps', (protocol) => {
  const config = ingestSection.parse({});
  const sizes = { maxDecodedBytes: config.max_decoded_size, maxRecordBytes: 1_000_000 };
  const settings = { ...SETTINGS, ...sizes, limits: limitSettings(config) };
  const samplesOf = (count: number): SeriesInput['samples'] =>
    Array.from({ length: count }, (_, at) => ({ timestampMs: T0 - (count - at) * 1000, value: Math.sqrt(at) }));
  const many = Object.fromEntries(Array.from({ length: 1000 }, (_, at) => [`l${at}`, 'v']));

  it.each<[string, () => readonly SeriesInput[]]>([
    ['1,000 labels', () => [of({ labels: many })]],
    ['a long name and a long value', () => [of({ labels: { ['n'.repeat(5000)]: 'v'.repeat(60_000) } })]],
    ['150,000 samples', () => ['a', 'b', 'c'].map((name) => ({ ...of({ name }), samples: samplesOf(50_000) }))],
    ['a series that fills several records', () => [{ ...of({}), samples: samplesOf(150_000) }, of({ name: 'b' })]],
    ['10,000 clusters', () => Array.from({ length: 10_000 }, (_, at) => of({ cluster: `cache-${at}` }))],
  ])('%s', (_, make) => {
    const inputs = make();
    const plan = planned(inputs, protocol, settings);
    expect(plan.partial).toBeUndefined();
    const samples = plan.records.map(({ headers }) => Number(headers?.['samples'] ?? 0));
    expect(samples.reduce((sum, count) => sum + count)).toBe(inputs.flatMap((input) => input.samples).length);
  });
});

it('applies max_samples per tenant', () => {
  const { limits } = SETTINGS;
  const own = { ...limits.general, maxSamples: 1 };
  const settings = { ...SETTINGS, limits: { ...limits, tenants: new Map([['t', own]]) } };
  expect(() => planned([of({ name: 'a' }), of({ name: 'b' })], 'v1', settings)).toThrow('2 samples, more than 1');
  const others = { ...settings, limits: { ...limits, tenants: new Map([['u', own]]) } };
  expect(planned([of({ name: 'a' }), of({ name: 'b' })], 'v1', others).records).toHaveLength(1);
});

it('refuses a request with too many metadata entries', () => {
  const emptyEntry = Buffer.from([0x1a, 0]);
  const body = compress(Buffer.alloc(2 * (SETTINGS.limits.general.maxSamples + 1), emptyEntry));
  expect(planRequest({ protocol: 'v1', ...SENDER, body, receivedAtMs: T0 }, SETTINGS)).toMatchObject({
    status: 400,
    reason: 'too-many-metadata',
  });
});

it.each(['v1', 'v2'] as const)('removes empty labels from a %s request', (protocol) => {
  const { records } = planned([series({ name: 'a', labels: { empty: '', full: 'x' } })], protocol);
  const inflated = decompress(records[0]?.value ?? new Uint8Array(), 1 << 24);
  expect(inflated.ok && decode(protocol, inflated.data)).toMatchObject({
    series: [{ labels: [{ name: '__name__' }, { name: 'full' }] }],
  });
});

it('gives up on a request with millions of unknown fields', () => {
  const body = compress(Buffer.alloc(10_000_000, Buffer.from([0x78, 0])));
  expect(
    planRequest({ protocol: 'v1', ...SENDER, body, receivedAtMs: T0 }, { ...SETTINGS, maxDecodedBytes: 1 << 25 }),
  ).toMatchObject({ status: 400, message: expect.stringContaining('unknown fields') });
});
