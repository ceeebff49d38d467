import { describe, expect, test } from '@jest/globals';

import { encode, formatRuns, isUpKey, parseRuns, parseScrapes, type Protocol, targetRuns } from '../../src/index.ts';

type Labels = Readonly<Record<string, string>>;

type Runs = Extract<ReturnType<typeof targetRuns>, { ok: true }>;

function runsOf(protocol: Protocol, series: readonly Labels[], samples = 1, replicaLabel = 'replica'): Runs {
  const body = encode(
    protocol,
    series.map((labels) => ({
      labels: Object.entries(labels).map(([name, value]) => ({ name, value })),
      samples: Array.from({ length: samples }, (_, timestampMs) => ({ timestampMs, value: 1 })),
    })),
  );
  const result = targetRuns(protocol, body, replicaLabel);
  if (!result.ok) throw new Error(result.problem.message);
  return result;
}

const of = (name: string, more: Labels = {}): Labels => ({ __name__: name, instance: 'h:1', job: 'api', ...more });

describe.each(['v1', 'v2'] as const)('in a request of %s', (protocol) => {
  test.each<[string, Labels, Labels]>([
    ['two metrics of one instance', of('a'), of('b', { le: '1', long: 'x'.repeat(300) })],
    ['two replicas', of('a', { replica: '0' }), of('a', { replica: '1' })],
    ['two reports of a scrape', of('scrape_duration_seconds'), of('scrape_samples_scraped')],
    ['two series of a recorded name', of('pod:load'), of('pod:load', { instance: 'h:2' })],
    ['two series of a name without an instance', { __name__: 'a', job: 'x' }, { __name__: 'a', job: 'y' }],
    ['an empty label and a missing one', of('a', { metrics_path: '' }), of('b')],
    ['alerts and their states', of('ALERTS'), { __name__: 'ALERTS_FOR_STATE' }],
  ])('%s are one target', (_, one, other) => {
    expect(runsOf(protocol, [one, other], 3).counts).toEqual([6]);
  });

  test.each<[string, Labels, Labels]>([
    ['two instances', of('a'), of('a', { instance: 'h:2' })],
    ['two jobs', of('a'), of('a', { job: 'apj' })],
    ['two paths of a kubelet', of('a', { metrics_path: '/metrics' }), of('a', { metrics_path: '/metrics/cadvisor' })],
    ['a series and its up', of('a'), of('up')],
    ['up and the other reports', of('up'), of('scrape_series_added')],
    ['a series and a rule on it', of('a'), of('a_very_long_name_of_a_level:a')],
    ['two names without a job', { __name__: 'a' }, { __name__: 'b' }],
  ])('%s are two targets', (_, one, other) => {
    const { keys, counts } = runsOf(protocol, [one, other, one]);
    expect(counts).toEqual([1, 1, 1]);
    expect(keys[2]).toBe(keys[0]);
  });

  test('the replica label names no target, whatever it is called', () => {
    const keysOf = (labels: Labels): unknown => runsOf(protocol, [labels], 1, 'instance').keys;
    expect(keysOf(of('a'))).toEqual(keysOf({ __name__: 'a', job: 'api' }));
  });

  test('thousands of runs are all listed, but not written into a header', () => {
    const series = Array.from({ length: 6000 }, (_, i) => of('a', { instance: String(i >> 1) }));
    const runs = runsOf(protocol, series);
    expect(runs.counts).toEqual(Array(3000).fill(2));
    expect(new Set(runs.keys).size).toBe(3000);
    expect(formatRuns(runs, 0)).toBeUndefined();
  });

  test('the keys are those that the log already has', () => {
    const runs = runsOf(protocol, [of('a'), of('up'), of('x:y')], 40);
    expect(runs.keys.map(isUpKey)).toEqual([false, true, false]);
    const targets = 'x7nn7aa1w,14,x7nn7aa1x,14,zlm41ld94,14';
    expect(formatRuns(runs, 0)?.targets).toBe(targets);
    expect(parseRuns(targets, 120)).toEqual({ keys: runs.keys, counts: runs.counts });
  });

  test('a header tells when each run was scraped and what it holds, unless it has several timestamps', () => {
    const T = 1_800_000_000_000;
    const run = (instance: string, ...samples: readonly (readonly [number, number | 'stale'])[]) =>
      samples.map(([timestampMs, value], at) => ({
        labels: Object.entries(of(`m${at}`, { instance })).map(([name, text]) => ({ name, value: text })),
        samples: [{ timestampMs, value: value === 'stale' ? NaN : value, stale: value === 'stale' }],
      }));
    const body = encode(protocol, [
      ...run('ended', [T, 'stale'], [T, 'stale']),
      ...run('down', [T + 1, 0], [T + 1, 'stale'], [T + 1, -0]),
      ...run('churning', [T + 5000, 'stale'], [T + 5000, NaN], [T + 5000, 0]),
      ...run('stamping', [T, 1], [T + 1, 1], [T, 1]),
    ]);
    const runs = targetRuns(protocol, body, null);
    if (!runs.ok) throw new Error(runs.problem.message);
    expect(formatRuns(runs, T)?.scrapes).toBe('00,11,23uw,');
    expect(parseScrapes('00,11,23uw,', runs, T)).toEqual([
      { timestampMs: T, content: 'markers' },
      { timestampMs: T + 1, content: 'zeros' },
      { timestampMs: T + 5000, content: 'values' },
      undefined,
    ]);
    expect(parseScrapes('00,11', runs, T)).toEqual([]);
    expect(parseScrapes('30,2,x,2!', runs, T).filter((scrape) => scrape !== undefined)).toEqual([]);
  });

  test('a body that is cut off is a problem', () => {
    const body = encode(protocol, [{ labels: [{ name: 'a', value: 'b' }], samples: [{ timestampMs: 1, value: 1 }] }]);
    expect(targetRuns(protocol, body.subarray(0, -3), null).ok).toBe(false);
  });
});

test.each(['', 'a', 'a,1', 'a,3', 'a,0,b,2', '!,2', 'a,3,b,-1'])(
  'the header "%s" does not describe two samples',
  (text) => {
    expect(parseRuns(text, 2)).toBeUndefined();
  },
);
