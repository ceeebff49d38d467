import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { prometheus3, type PrometheusPeer } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { evaluate, fill, keyOf, planOf } from './evaluate.ts';
import { EXPRESSIONS } from './expressions.ts';
import { launchOracle, toNumber, write } from './oracle.ts';
import { RandomExpression } from './random-expression.ts';
import { makeSeries, randomOf } from './series.ts';

const MINUTE = 60_000;
const SEEDS = 12;
const RANDOM_EXPRESSIONS = 1000;

const describeWith = await requires(prometheus3);

describeWith('the same samples give the same numbers as in Prometheus', () => {
  const endMs = Math.floor(Date.now() / MINUTE) * MINUTE;
  const series = Array.from({ length: SEEDS }, (_, seed) => makeSeries(seed, endMs)).flat();
  let prometheus: PrometheusPeer;

  beforeAll(async () => {
    prometheus = await launchOracle();
    await write(prometheus, series);
  });
  afterAll(async () => {
    await prometheus.stop();
  });

  test.each(EXPRESSIONS)('%s', async (expression) => {
    const group = planOf(ruleFileOf(expression));
    const sources = fill(group, series);
    for (const timeMs of [endMs - 10 * MINUTE, endMs - 5 * MINUTE, endMs - MINUTE]) {
      const [ours] = evaluate(group, sources, timeMs);
      const theirs = await query(prometheus, expression, timeMs);
      expect(plain(ours, theirs)).toEqual(theirs);
    }
  });

  test(`${RANDOM_EXPRESSIONS} random expressions`, async () => {
    let compared = 0;
    for (let index = 0; index < RANDOM_EXPRESSIONS; index++) {
      const matcher = `seed="${index % SEEDS}"`;
      const expression = new RandomExpression(randomOf(index), matcher).vector(3);
      const timeMs = endMs - (1 + (index % 10)) * MINUTE;
      const theirs = await query(prometheus, expression, timeMs);
      // Tandem only detects collisions within a merge partition, so it may still return the other results.
      if (typeof theirs === 'string') continue;
      const group = planOf(ruleFileOf(expression));
      const [ours] = evaluate(group, fill(group, series), timeMs);
      expect([expression, plain(ours, theirs)]).toEqual([expression, theirs]);
      compared++;
    }
    expect(compared).toBeGreaterThan(RANDOM_EXPRESSIONS / 2);
  });
});

function ruleFileOf(expression: string): string {
  return JSON.stringify({ groups: [{ name: 'all', rules: [{ record: 'recorded', expr: expression }] }] });
}

type Results = Record<string, number> | string;

interface Answer {
  readonly status: string;
  readonly error?: string;
  readonly data?: { readonly result: readonly { metric: Record<string, string>; value: [number, string] }[] };
}

async function query({ url }: PrometheusPeer, expression: string, timeMs: number): Promise<Results> {
  const parameters = new URLSearchParams({ query: expression, time: String(timeMs / 1000) });
  const response = await fetch(`${url}/api/v1/query?${parameters.toString()}`);
  const answer = (await response.json()) as Answer;
  if (answer.data === undefined) return answer.error ?? answer.status;
  const entries = answer.data.result.map(({ metric, value: [, text] }) => {
    const labels = Object.entries(metric).map(([name, value]) => ({ name, value }));
    return [keyOf(labels.sort((a, b) => (a.name < b.name ? -1 : 1))), toNumber(text)] as const;
  });
  return Object.fromEntries(entries);
}

/** Replaces each of Tandem's numbers with Prometheus' if their relative difference is at most 1e-12. */
function plain(ours: ReturnType<typeof evaluate>[number] | undefined, theirs: Results): Results {
  // Prometheus' message also names the colliding series.
  if (typeof ours === 'string')
    return typeof theirs === 'string' && theirs.startsWith(ours.slice(0, 40)) ? theirs : ours;
  if (ours === undefined) return 'nothing';
  return Object.fromEntries(
    [...ours].map(([key, value]) => {
      const other = typeof theirs === 'string' ? undefined : theirs[key];
      const isClose =
        other !== undefined && typeof value === 'number' && Math.abs(value - other) <= 1e-12 * Math.abs(other);
      return [key, isClose ? other : (value as number)];
    }),
  );
}
