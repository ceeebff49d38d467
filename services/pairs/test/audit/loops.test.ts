import { describe, expect, test } from '@jest/globals';

import { faultsOf, later, onlyA, PairLog, scrapes, type Sent, target, without } from './pair-log.ts';

/** One scrape loop. Its phases on the replicas a and b and its interval are in seconds. */
type Loop = readonly [a: number, b: number, every?: number];

const END = 900;
const REPORT = ['up', 'scrape_duration_seconds'];
const KUBELET: readonly Loop[] = [
  [4, 1.8],
  [7.7, 3],
];

/** All loops write the same series, as scrapes with one job and instance do in `up` and `scrape_*`. */
function looped(loops: readonly Loop[], names: readonly string[] = REPORT, instance = 'node-0'): Sent[] {
  return loops.flatMap(([a, b, every = 15]) =>
    Object.entries({ a, b }).flatMap(([replica, phase]) =>
      Array.from({ length: Math.ceil((END - phase) / every) }, (_, index) => phase + index * every).flatMap((time) =>
        names.map((name) => ({ name, instance, replica, time, at: time, value: 1 })),
      ),
    ),
  );
}

/** Returns loops that follow each other closely on both replicas. */
function bunched(count: number, apart: number, every: number): Loop[] {
  return Array.from({ length: count }, (_, index) => [index * apart, every / 2 + index * apart, every]);
}

async function audited(sent: readonly Sent[], emit: (one: Sent) => readonly Sent[] = onlyA): Promise<string[]> {
  const log = await (await new PairLog().create()).write(sent, emit);
  return faultsOf(await log.audit());
}

describe('a series that several scrape loops write', () => {
  describe.each<[string, readonly Loop[]]>([
    ['two loops', KUBELET],
    ['three loops', bunched(3, 1, 15)],
    ['twelve loops', bunched(12, 0.25, 15)],
    ['slow loops', bunched(3, 2, 120)],
    ['many slow loops', bunched(12, 1, 300)],
    ['loops with different intervals', [...bunched(3, 1, 15), [3, 11, 60]]],
  ])('with %s', (_loops, loops) => {
    test('has no gap if the output is what the elected replica sent', async () => {
      expect(await audited(looped(loops))).toEqual([]);
    });

    test('has none without an up either', async () => {
      expect(await audited(looped(loops, ['shared']))).toEqual([]);
    });
  });

  test('does not make the elected replica seem down, so that a rule may still miss one sample', async () => {
    const rule = later(scrapes('slo:ratio', 15, { end: END }), 4);
    const sent = ['node-0', 'node-1'].flatMap((instance) => looped(bunched(3, 1, 15), ['up'], instance));
    expect(await audited([...sent, ...without(rule, 'a', 600, 610)])).toEqual([]);
  });

  test('has a gap where dedup lost a sample of the elected replica', async () => {
    const emit = (one: Sent): readonly Sent[] => (one.at === 604 ? [] : onlyA(one));
    expect(await audited(looped(KUBELET, ['up']), emit)).toEqual(['gap up 592.7-607.7']);
  });

  test('has a gap where the elected replica missed a round of scrapes', async () => {
    expect(await audited(without(looped(bunched(3, 1, 15), ['up']), 'a', 600, 610))).toEqual(['gap up 587-615']);
  });

  test('is owed once the elected replica has stopped', async () => {
    expect(await audited(without(looped(KUBELET, ['up']), 'a', 600))).toEqual(['stopped up 592.7-']);
  });
});

describe('a series of one scrape loop', () => {
  const sent = target([], 'api:80', END);

  test('has a gap for each scrape that the elected replica misses, however regularly', async () => {
    const missing = [600, 645, 690].reduce((left, at) => without(left, 'a', at, at + 1), sent);
    expect(await audited(missing)).toEqual(['gap up 585-615', 'gap up 630-660', 'gap up 675-705']);
  });

  test('has a gap although the standby misses a scrape soon after', async () => {
    expect(await audited(without(without(sent, 'a', 600, 601), 'b', 630, 640))).toEqual(['gap up 585-615']);
  });
});
