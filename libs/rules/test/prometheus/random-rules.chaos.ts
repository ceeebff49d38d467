import { describe, expect, test } from '@jest/globals';
import type { Value } from '@tandem/promql';
import { AGGREGATIONS, childrenOf, type Expression, FUNCTIONS } from '@tandem/promql/syntax';
import { digest, prometheus3, type PrometheusPeer } from '@tandem/testing';
import { onDemand, peerAnswers } from '@tandem/testing/suites';

import { evaluate, fill, keyOf, planOf } from './evaluate.ts';
import { EXPRESSIONS } from './expressions.ts';
import { type Histogram, isStorable, launchOracle, toNumber, write } from './oracle.ts';
import { RandomExpression } from './random-expression.ts';
import { toLabels } from './recording.ts';
import { makeSeries, randomOf } from './series.ts';

const MINUTE = 60_000;
const SEEDS = 12;
const RANDOM_EXPRESSIONS = 1000;
const END_MS = Date.UTC(2025, 5, 1, 12, 3);
/** Only so much of an error is compared, because Prometheus goes on to name the colliding series. */
const ERROR_LENGTH = 40;

const answers = await peerAnswers(import.meta.url, prometheus3);

describe('the same samples give the same numbers as in Prometheus', () => {
  const seriesBySeed = Array.from({ length: SEEDS }, (_, seed) => makeSeries(seed, END_MS));
  const series = seriesBySeed.flat();
  const samples = digest(series);
  const prometheus = onDemand(launchOracle);
  let written: Promise<void> | undefined;

  const ask = (expression: string, timeMs: number): Promise<Results> =>
    answers.ask([expression, timeMs, samples], async () => {
      await (written ??= write(await prometheus(), series));
      return query(await prometheus(), expression, timeMs);
    });

  const language = (): Promise<Language> => answers.ask('language', async () => queryLanguage(await prometheus()));

  test.each(EXPRESSIONS)('%s', async (expression) => {
    const group = planOf(ruleFileOf(expression));
    const sources = fill(group, series);
    for (const timeMs of [END_MS - 10 * MINUTE, END_MS - 5 * MINUTE, END_MS - MINUTE]) {
      const [ours] = evaluate(group, sources, timeMs);
      const theirs = await ask(expression, timeMs);
      expect(plain(ours, theirs)).toEqual(theirs);
    }
  });

  test(`${RANDOM_EXPRESSIONS} random expressions, with results of every stable function and operator`, async () => {
    const withResults = new Set<string>();
    let compared = 0;
    for (let index = 0; index < RANDOM_EXPRESSIONS; index++) {
      const expression = new RandomExpression(randomOf(index), `seed="${index % SEEDS}"`).rule();
      const timeMs = END_MS - (1 + (index % 10)) * MINUTE;
      const theirs = await ask(expression, timeMs);
      // Tandem only detects collisions within a merge partition, so it may still return the other results.
      if (typeof theirs === 'string') continue;
      // Until 3.16, Prometheus took the quantile of infinities to be NaN.
      if (/^quantile .*vector\(Inf\)/u.test(expression)) continue;
      const group = planOf(ruleFileOf(expression));
      const [ours] = evaluate(group, fill(group, seriesBySeed[index % SEEDS] ?? []), timeMs);
      expect([expression, plain(ours, theirs)]).toEqual([expression, theirs]);
      compared++;
      if (theirs.values !== '') for (const name of namesIn(group.rules[0]?.rule.expression)) withResults.add(name);
    }
    expect(compared).toBeGreaterThan(RANDOM_EXPRESSIONS / 2);
    expect([...withResults].sort()).toEqual(namesOf(await language(), true));
  });

  test('the parser knows every experimental function and operator too', async () => {
    const experimental = [...FUNCTIONS, ...AGGREGATIONS].filter(([, signature]) => signature.experimental === true);
    const since316 = ['integral'];
    expect(experimental.map(([name]) => name).sort()).toEqual(
      [...namesOf(await language(), false), ...since316].sort(),
    );
  });
});

/** Whether each function and operator is enabled in a Prometheus without feature flags. */
type Language = Readonly<Record<string, boolean>>;

async function queryLanguage({ url }: PrometheusPeer): Promise<Language> {
  const { data } = (await (await fetch(`${url}/api/v1/features`)).json()) as { data: Record<string, Language> };
  return { ...data['promql_functions'], ...data['promql_operators'] };
}

function namesOf(language: Language, isStable: boolean): readonly string[] {
  // Prometheus also lists `@` and the operators of matchers.
  return Object.keys(language)
    .filter((name) => language[name] === isStable && !/^(?:@|[=!]~)$/u.test(name))
    .sort();
}

function namesIn(expression: Expression | undefined): readonly string[] {
  if (expression === undefined) return [];
  const own = expression.kind === 'call' ? [expression.name] : 'operator' in expression ? [expression.operator] : [];
  return [...own, ...childrenOf(expression).flatMap(namesIn)];
}

function ruleFileOf(expression: string): string {
  return JSON.stringify({ groups: [{ name: 'all', rules: [{ record: 'recorded', expr: expression }] }] });
}

/** An error, or the values in the order of their label sets. Those would take megabytes, so a digest stands for them. */
type Results = { readonly labels: string; readonly values: string } | string;

interface Answer {
  readonly status: string;
  readonly error?: string;
  readonly data?: { readonly result: readonly AnsweredSeries[] };
}

interface AnsweredSeries {
  readonly metric: Readonly<Record<string, string>>;
  readonly value?: readonly [seconds: number, value: string];
  readonly histogram?: readonly [seconds: number, value: Histogram];
}

async function query({ url }: PrometheusPeer, expression: string, timeMs: number): Promise<Results> {
  const parameters = new URLSearchParams({ query: expression, time: String(timeMs / 1000) });
  const response = await fetch(`${url}/api/v1/query?${parameters.toString()}`);
  const answer = (await response.json()) as Answer;
  if (answer.data === undefined) return (answer.error ?? answer.status).slice(0, ERROR_LENGTH);
  const entries = answer.data.result.flatMap(({ metric, value, histogram: point }) => {
    const histogram = point?.[1];
    if (histogram !== undefined && !isStorable(histogram)) return [];
    const counts = histogram?.buckets?.map(([, , , count]) => count) ?? [];
    const text = value?.[1] ?? [histogram?.count, histogram?.sum, ...counts].join(' ');
    return [[keyOf(toLabels(metric)), text] as const];
  });
  entries.sort(byKey);
  return { labels: digest(entries.map(([key]) => key)), values: entries.map(([, text]) => text).join(' ') };
}

/** Writes Tandem's results like Prometheus', and takes its number where the relative difference is at most 1e-12. */
function plain(ours: ReturnType<typeof evaluate>[number] | undefined, theirs: Results): Results {
  if (typeof ours === 'string') return ours.slice(0, ERROR_LENGTH);
  if (ours === undefined) return 'nothing';
  const entries = [...ours].sort(byKey);
  const keys = entries.map(([key]) => key);
  if (typeof theirs === 'string' || digest(keys) !== theirs.labels) return `the series ${keys.join(', ')}`;
  const texts = theirs.values.split(' ');
  const values = entries
    .flatMap(([, value]) => numbersOf(value))
    .map((value, index) => {
      const other = toNumber(texts[index] ?? '');
      const isClose = Number.isFinite(other) && Math.abs(value - other) <= 1e-12 * Math.abs(other);
      return isClose || Object.is(value, other) ? texts[index] : String(value);
    });
  return { labels: theirs.labels, values: values.join(' ') };
}

/** Lists a histogram's count, its sum and its filled buckets in ascending order. */
function numbersOf(value: Value): readonly number[] {
  if (typeof value === 'number') return [value];
  const counts = [...value.negative.counts.toReversed(), value.zeroCount, ...value.positive.counts];
  return [value.count, value.sum, ...counts.filter((count) => count !== 0)];
}

function byKey([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number {
  return a < b ? -1 : 1;
}
