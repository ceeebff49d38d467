import { describe, expect, test } from '@jest/globals';

import { SETTINGS } from '../support/pipeline.ts';
import { type Emitted, heldUp, merge, type Point, type Request, scrapes, without } from './pair.ts';

const END = 400;
type Shown = Readonly<Record<string, number>> | 'down';

/** Scrapes a target every 15 s as Prometheus does, with stale markers. Replica a does so at 3 s, and b at 10 s. */
function scraped(replica: 'a' | 'b', shows: (at: number) => Shown, { ahead = 0, of = '@api' } = {}): Request[] {
  const requests: Request[] = [];
  let before: readonly string[] = [];
  for (let at = replica === 'a' ? 3 : 10; at < END; at += 15) {
    const shown = shows(at);
    const values = shown === 'down' ? {} : shown;
    const points = [
      ...Object.entries(values).map(([name, value]): Point => [name + of, at + ahead, value]),
      ...before.filter((name) => !(name in values)).map((name): Point => [name + of, at + ahead, 'stale']),
    ];
    before = Object.keys(values);
    requests.push({ at: at + 0.2, replica, points: [...points, ['up@api', at + ahead, Number(shown !== 'down')]] });
  }
  return requests;
}

/** Returns the series that an instant query finds, each with the replica that sent its sample. */
function instant(output: ReadonlyMap<string, readonly Emitted[]>, at: number): readonly string[] {
  return [...output]
    .flatMap(([name, samples]) => {
      const sample = samples.findLast((each) => each.at <= at);
      const isFound = name !== 'up@api' && sample !== undefined && sample.value !== 'stale';
      return isFound ? [`${name.replace(/@.*/u, '')} ${sample.replica}`] : [];
    })
    .sort();
}

/** Returns the different answers that a query gives in turn, second by second. */
function answers(output: ReadonlyMap<string, readonly Emitted[]>, from = 20, until = END): readonly string[] {
  const all = Array.from({ length: until - from }, (_, i) => instant(output, from + i).join(', '));
  return all.filter((answer, at) => answer !== all[at - 1]);
}

const valuesOf = (samples: readonly Emitted[] = []): number[] =>
  samples.flatMap(({ value }) => (value === 'stale' ? [] : [value]));

describe.each([1, 7])('with %i instances in turn', (takeovers) => {
  const run = (...requests: readonly Request[][]): ReturnType<typeof merge> =>
    merge(requests.flat(), SETTINGS, takeovers, 20);

  test('a series that ends in a scrape that succeeded ends at once, also while the standby is dead', async () => {
    const shows = (at: number): Shown => ({ [at < 150 ? 'old_info' : 'new_info']: 1 });
    const output = await merge(
      [...without(scraped('a', shows), 154, END), ...without(scraped('b', shows), 140, END)],
      SETTINGS,
      takeovers,
      0,
    );
    expect(answers(output)).toEqual(['old_info a', 'new_info a']);
  });

  describe('a target whose series the replicas spell differently', () => {
    const spelled = (name: string, fails = -1): ((at: number) => Shown) => {
      return (at) => (at === fails ? 'down' : { [name]: at, count: at });
    };

    test('has one spelling while both replicas are well', async () => {
      const output = await run(scraped('a', spelled('le_1')), scraped('b', spelled('le_1_0')));
      expect(answers(output)).toEqual(['count a, le_1 a']);
    });

    test('is not filled for a failed scrape, because a range would have both spellings', async () => {
      const output = await run(scraped('a', spelled('le_1', 153)), scraped('b', spelled('le_1_0')));
      expect(answers(output)).toEqual(['count a, le_1 a', '', 'count a, le_1 a']);
    });

    test('moves whole at a failover', async () => {
      const output = await run(without(scraped('a', spelled('le_1')), 150, END), scraped('b', spelled('le_1_0')));
      expect(answers(output)).toEqual(['count a, le_1 a', 'count b, le_1_0 b']);
    });
  });

  describe('a target that each replica has for itself', () => {
    const own = (base: number, fails = -1): ((at: number) => Shown) => {
      return (at) => (at === fails ? 'down' : { appended_total: base + 185 * at });
    };

    test('is not filled from the standby', async () => {
      const output = await run(scraped('a', own(250e6, 153)), scraped('b', own(4e5)));
      expect(answers(output)).toEqual(['appended_total a', '', 'appended_total a']);
    });

    test.each([-30, 30])('is not filled either if the standby has run for %i s longer', async (seconds) => {
      const a = scraped('a', (at) => (at > 150 && at < 200 ? 'down' : own(4e5)(at)));
      const output = await run(a, scraped('b', own(4e5 + 185 * seconds)));
      expect(answers(output)).toEqual(['appended_total a', '', 'appended_total a']);
    });

    test('follows a failover', async () => {
      const output = await run(without(scraped('a', own(250e6)), 150, END), scraped('b', own(4e5)));
      expect(answers(output)).toEqual(['appended_total a', 'appended_total b']);
    });
  });

  test('a series that begins after an overtaken request does not hold its target back', async () => {
    const shows = (at: number): Shown => ({ requests_total: at, ...(at > 130 && { errors_total: 1 }) });
    const backlog = (request: Request): Request => {
      if (request.at < 110) return request;
      if (request.replica === 'b') return { ...request, at: 193 + request.at / 1000 };
      return { ...request, at: Math.floor(request.at) === 123 ? 192 : 190 + request.at / 1000 };
    };
    const requests = [...scraped('a', shows), ...scraped('b', shows)].filter(({ at }) => at < 190);
    const output = await merge(requests.map(backlog), SETTINGS, takeovers, 14);
    expect(valuesOf(output.get('requests_total@api')).slice(-6)).toEqual([108, 123, 138, 153, 168, 183]);
  });

  test.each([
    ['topk', 'top:load'],
    ['an alerting rule', 'ALERTS'],
  ])('the result of %s is that of one replica', async (_, name) => {
    const result = (replica: 'a' | 'b', pods: readonly string[]): Request[] =>
      scraped(replica, () => Object.fromEntries(pods.map((pod) => [`${name}@${pod}`, 1])), { of: '' });
    const output = await run(without(result('a', ['x', 'y']), 200, END), result('b', ['x', 'z']));
    expect(answers(output)).toEqual([`${name} a, ${name} a`, `${name} b, ${name} b`]);
  });

  test.each([
    ['ends at once', { 160: 'xy' }],
    ['ends at once, beside a series that comes back', { 160: 'xy', 175: 'xw' }],
    ['goes on', { 160: 'xy', 175: 'xy', 190: 'xy' }],
  ])('a rule has as many results as on either replica if a series of the newly elected one %s', async (_, pods) => {
    const podsAt = (at: number): string => new Map(Object.entries(pods)).get(String(at)) ?? 'xz';
    const top = (names: string): Shown => Object.fromEntries(Array.from(names, (pod) => [`top:load@${pod}`, 1]));
    // Replicas evaluate a group at the same moment.
    const earlier = (request: Request): Request => ({
      ...request,
      at: request.at - 6.5,
      points: request.points.map(([name, at, value]): Point => [name, at - 6.9, value]),
    });
    const a = without(
      scraped('a', () => top('xz'), { of: '' }),
      160,
      END,
    );
    const output = await run(a, scraped('b', (at) => top(podsAt(at)), { of: '' }).map(earlier));
    expect(new Set(answers(output).map((answer) => answer.split(', ').length))).toEqual(new Set([2]));
  });

  test.each([
    ['the standby lacks another of its targets', ['new', 'only-on-a']],
    ['the standby has caught up with it', ['new']],
  ])(
    'a target that a replica renames in a restart gets no fill after that, if it then dies and %s',
    async (_, names) => {
      const target = (replica: string, name: string, from: number, until: number): Request[] =>
        scrapes(replica, `cores@${name}`, { every: 15, from, until }).map((request) => ({
          ...request,
          points: [...request.points, ...request.points.map(([, at]): Point => [`up@${name}`, at, 1])],
        }));
      const output = await run(
        target('a', 'old', 7, 218),
        ...names.map((name, n) => target('a', name, 244 + n, 350)),
        target('b', 'old', 10, 296),
        target('b', 'new', 302, 450),
      );
      expect(valuesOf(output.get('cores@old')).at(-1)).toBeLessThan(244);
    },
  );

  test('the markers of a standby end nothing while the data of their scrape is still in another queue', async () => {
    const a = scraped('a', () => ({ x: 1, y: 1, z: 1 }));
    const b = scraped('b', (at) => ({ [at < 150 ? 'x' : 'w']: 1, y: 1, z: 1 }));
    const isMarker = ([, , value]: Point): boolean => value === 'stale';
    const markers = b.map((request) => ({ ...request, points: request.points.filter((point) => isMarker(point)) }));
    const data = b.map((request) => ({ ...request, points: request.points.filter((point) => !isMarker(point)) }));
    const busy = (replica: string): Request[] => scrapes(replica, 'busy', { every: 1, from: 0, until: END });
    const output = await run(
      heldUp(a, 160, 240),
      heldUp(data, 160, 240),
      markers.filter(({ points }) => points.length > 0),
      busy('a'),
      busy('b'),
    );
    expect(answers(output)).toEqual(['busy a, x a, y a, z a']);
  });

  test('a scrape of which a dying replica sent only a part is continued without a gap', async () => {
    const shows = (at: number): Shown => ({ first: at, second: at });
    const a = without(scraped('a', shows), 160, END).map((request) =>
      request.at > 150 ? { ...request, points: request.points.slice(0, 1) } : request,
    );
    const output = await run(a, scraped('b', shows));
    const times = (name: string): unknown => valuesOf(output.get(name)).filter((at) => at > 130 && at < 195);
    expect(times('first@api')).toEqual([138, 153, 175, 190]);
    expect(times('second@api')).toEqual([138, 160, 175, 190]);
  });

  test('of two samples with one timestamp the first counts, also in a fill', async () => {
    const b = scraped('b', (at) => ({ load: at }));
    const again = b.map(({ at, replica }): Request => ({ at: at + 1, replica, points: [['load@api', at - 0.2, -1]] }));
    const output = await run(
      scraped('a', (at) => (at === 153 ? 'down' : { load: at })),
      b,
      again,
    );
    expect(valuesOf(output.get('load@api'))).toContain(160);
    expect(valuesOf(output.get('load@api'))).not.toContain(-1);
  });
});
