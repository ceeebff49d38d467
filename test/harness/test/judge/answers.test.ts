import { describe, expect, test } from '@jest/globals';

import { type Answer, type Answers, compareAnswers, type Standard } from '../../judge/answers.ts';

const STANDARD: Standard = {
  truth: () => ({ a: 48, b: 48 }),
  intervalMs: 5000,
  lagMs: 5000,
  slackMs: () => 1000,
  isLive: false,
};
const RIGHT = { a: 48, b: 48 };

type Store = (second: number) => Answer;

function answersOf(tandem: Store, plain: Store): Answers[] {
  return Array.from({ length: 40 }, (_, second) => ({
    atMs: second * 1000,
    tandem: tandem(second),
    plain: plain(second),
  }));
}

function worse(tandem: Store, plain: Store, standard: Partial<Standard> = {}): string[] {
  const comparison = compareAnswers(answersOf(tandem, plain), { ...STANDARD, ...standard });
  return comparison.worse.map(({ atMs, series, kind }) => `${atMs / 1000} ${series} ${kind}`);
}

/** A store that gives one answer from a second to another, and is otherwise right. */
function during(from: number, to: number, answer: Answer, otherwise: Answer = RIGHT): Store {
  return (second) => (second >= from && second <= to ? answer : otherwise);
}

describe('the judge of answers', () => {
  test.each<[Answer, string]>([
    [{ a: 96, b: 48 }, '20 a has another value'],
    [{ a: NaN, b: 48 }, '20 a has another value'],
    [{ a: 48 }, '20 b lacks a series'],
    [{ ...RIGHT, c: 1 }, '20 c has a series too many'],
    ['many-to-many', '20  fails'],
  ])('finds %j in a single second', (answer, finding) => {
    expect(worse(during(20, 20, answer), () => RIGHT)).toEqual([finding]);
  });

  test('lets Tandem be right where the plain way is wrong', () => {
    expect(worse(() => RIGHT, during(10, 20, {}))).toEqual([]);
  });

  test('lets Tandem recover an interval and its slack after the plain way, and no later', () => {
    const doubled = { a: 96, b: 48 };
    expect(worse(during(10, 26, doubled), during(10, 20, doubled))).toEqual([]);
    expect(worse(during(10, 27, doubled), during(10, 20, doubled))).toEqual(['27 a has another value']);
  });

  test('lets Tandem go wrong an interval and its slack before the plain way, and no earlier', () => {
    const doubled = { a: 96, b: 48 };
    expect(worse(during(4, 20, doubled), during(10, 20, doubled))).toEqual([]);
    expect(worse(during(3, 20, doubled), during(10, 20, doubled))).toEqual(['3 a has another value']);
  });

  test('lets a live answer be wrong for the slack, and no longer', () => {
    expect(worse(during(20, 21, { a: 48 }), () => RIGHT, { isLive: true })).toEqual([]);
    expect(worse(during(20, 22, { a: 48 }), () => RIGHT, { isLive: true })).toEqual(['20 b lacks a series']);
  });

  test('does not excuse one series with another', () => {
    expect(worse(during(20, 20, { a: 96, b: 96 }), () => ({ a: 96, b: 48 }))).toEqual(['20 b has another value']);
  });

  test('holds Tandem to nothing while the query fails in the plain way, and says so', () => {
    const failing = answersOf(
      () => ({}),
      () => 'many-to-many',
    );
    expect(compareAnswers(failing, STANDARD)).toMatchObject({ binding: 0, wrongInPlain: 40, worse: [] });
  });

  test('lets an answer be as old as the lag and the slack, and no older', () => {
    const truth = (atMs: number) => ({ clock: atMs / 1000 });
    const plain: Store = (second) => ({ clock: second - 5 });
    expect(worse((second) => ({ clock: second - 6 }), plain, { truth })).toEqual([]);
    expect(worse((second) => ({ clock: second - 7 }), plain, { truth })).toHaveLength(40);
  });

  test('lets a series begin and end within the lag', () => {
    const truth = (atMs: number) => (atMs >= 10_000 && atMs < 20_000 ? { pod: 1 } : {});
    const plain = during(10, 19, { pod: 1 }, {});
    expect(worse(during(16, 25, { pod: 1 }, {}), plain, { truth })).toEqual([]);
    expect(worse(during(17, 26, { pod: 1 }, {}), plain, { truth })).toEqual([
      '16 pod lacks a series',
      '26 pod has a series too many',
    ]);
  });

  test("lets a rate be off by the lag's share of its window, but not halve", () => {
    const standard = { windowMs: 60_000 };
    expect(worse(during(20, 20, { a: 44, b: 24 }), () => RIGHT, standard)).toEqual(['20 b has another value']);
  });

  test('finds a steady error of 5 % amid noise, but neither the noise nor an error that the plain way shares', () => {
    const standard = { windowMs: 20_000 };
    const noisy =
      (mean: number): Store =>
      (second) => ({ ...RIGHT, a: mean + ([0, 4, -4][second % 10] ?? 0) });
    expect(worse(noisy(50.4), () => RIGHT, standard)).toEqual(['0 a is steadily off']);
    expect(worse(noisy(48), () => RIGHT, standard)).toEqual([]);
    expect(worse(noisy(50.4), noisy(50.4), standard)).toEqual([]);
  });

  test('misses a rate however wide the slack is', () => {
    const standard = { windowMs: 20_000, slackMs: (): number => 15_000 };
    expect(worse(during(20, 20, { a: 48 }), () => RIGHT, standard)).toEqual(['20 b lacks a series']);
  });

  test('misses a series that the plain way has all along, even with a wrong value', () => {
    expect(worse(during(14, 26, { b: 48 }), () => ({ a: 96, b: 48 }))).toEqual(['20 a lacks a series']);
  });

  test('counts the answers that it excuses', () => {
    const answers = answersOf(during(10, 12, { a: 48 }), during(10, 10, { a: 48 }));
    expect(compareAnswers(answers, STANDARD).excuses.lines).toEqual([
      '3 × an answer that lacks a series while the plain way is wrong too',
    ]);
  });
});
