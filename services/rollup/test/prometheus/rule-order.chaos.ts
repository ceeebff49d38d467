import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { Label } from '@tandem/prometheus/series';
import { launchOracle, queryRange, write, writeBack } from '@tandem/rules/test/prometheus/oracle';
import {
  compare,
  labelsOf,
  type Recording,
  resultsOf,
  type Rule,
  STRICT,
  toLabels,
} from '@tandem/rules/test/prometheus/recording';
import { prometheus3, type PrometheusPeer, promtool3, Random, runPromtoolOn, testSeed } from '@tandem/testing';
import { peerAnswers, requires } from '@tandem/testing/suites';

import { MINUTE, START_MS } from '../pipeline.ts';
import { randomFile, RULES_PER_FILE } from './random-order.ts';
import { runService } from './run-service.ts';

const END_MS = START_MS + 160 * MINUTE;
const FILES = 25;

const describeWith = await requires(prometheus3);
const answers = await peerAnswers(import.meta.url, promtool3);

describeWith('rules that read later rules, themselves and other groups', () => {
  let prometheus: PrometheusPeer;
  beforeAll(async () => {
    prometheus = await launchOracle();
  });
  afterAll(() => prometheus.stop());

  test('record what Prometheus does when it stores each result before the next rule runs', async () => {
    const random = new Random(testSeed());
    const files = Array.from({ length: FILES }, (_, index) => randomFile(random, `f${index}`, END_MS));
    const groups = files.flatMap((file) => file.groups);
    const series = files.flatMap((file) => file.series);
    const ours = await runService(groups, series, END_MS);

    await write(prometheus, series);
    const rules = groups.flatMap((group) => group.rules.map((rule) => ({ ...rule, intervalMs: group.intervalMs })));
    const theirs: Recording = new Map();
    for (let timeMs = START_MS + MINUTE; timeMs <= END_MS; timeMs += MINUTE) {
      // Files do not read each other, so their rules at the same position run together.
      for (let position = 0; position < RULES_PER_FILE; position++) {
        const due = rules.filter((rule, at) => at % RULES_PER_FILE === position && timeMs % rule.intervalMs === 0);
        if (due.length > 0) await evaluate(prometheus, due, timeMs, theirs);
      }
    }

    const { compared, differences } = compare(ours, theirs, new Map(rules.map(({ record }) => [record, STRICT])));
    const wrong = rules.filter(({ record }) => differences.has(record));
    expect(wrong.slice(0, 9).map(({ record, expr }) => `${expr}: ${differences.get(record)}`)).toEqual([]);
    expect(compared).toBeGreaterThan(20 * rules.length);
  });
});

answers.describeSeeded('rules that read later rules, themselves and other groups', () => {
  // promtool evaluates all groups at one interval, and its time 0 is the first evaluation.
  test("record what Prometheus' rule manager does", async () => {
    const random = new Random(testSeed() + 1);
    const intervalMs = 2 * MINUTE;
    const times = Array.from({ length: (END_MS - START_MS) / intervalMs }, (_, at) => START_MS + (at + 1) * intervalMs);
    const files = Array.from({ length: FILES }, (_, index) => randomFile(random, `f${index}`, END_MS));
    const groups = files.flatMap((file) => file.groups).map((group) => ({ ...group, intervalMs }));
    const series = files
      .flatMap((file) => file.series)
      .map(({ labels, samples }) => ({
        labels,
        samples: times.slice(0, samples.length).map((timeMs, at) => ({ timeMs, value: samples[at]?.value ?? 0 })),
      }));
    const ours = await runService(groups, series, END_MS);
    expect(ours.size).toBeGreaterThan(FILES * RULES_PER_FILE);

    const recordedAt = (timeMs: number) =>
      [...ours]
        .toSorted(([a], [b]) => (a < b ? -1 : 1))
        .map(([labels, results]) => ({ labels: toSelector(toLabels(labelsOf(labels))), value: results.get(timeMs) }))
        .filter(({ value }) => typeof value === 'number');
    const unitTest = {
      interval: '2m',
      input_series: series.map(({ labels, samples }) => ({
        series: toSelector(labels),
        values: samples.map(({ value }) => (value === 'stale' ? value : Number(value))).join(' '),
      })),
      promql_expr_test: times.map((timeMs, at) => ({
        expr: '{rule=~".+"}',
        eval_time: `${2 * at}m`,
        exp_samples: recordedAt(timeMs),
      })),
    };
    const order = { evaluation_interval: '2m', group_eval_order: groups.map(({ name }) => name) };
    const texts = {
      'rules.yml': JSON.stringify({ groups: groups.map(({ name, rules }) => ({ name, rules })) }),
      'test.yml': JSON.stringify({ rule_files: ['rules.yml'], ...order, tests: [unitTest] }),
    };
    // The question holds Tandem's results, so other results have no stored answer.
    const verdict = await answers.ask(texts, () => runPromtoolOn(texts, 'test', 'rules', 'test.yml'));
    expect(verdict).toMatchObject({ exitCode: 0 });
  });
});

function toSelector(labels: readonly Label[]): string {
  return `{${labels.map(({ name, value }) => `${name}="${value}"`).join()}}`;
}

/** Evaluates rules once, and stores their results and stale markers both in Prometheus and in a recording. */
async function evaluate(
  prometheus: PrometheusPeer,
  due: readonly (Rule & { readonly intervalMs: number })[],
  timeMs: number,
  recording: Recording,
): Promise<void> {
  const tagged = due.map(({ expr }, index) => {
    const vector = Number.isNaN(Number(expr)) ? expr : `vector(${expr})`;
    return `label_replace(${vector}, "index", "${index}", "", "")`;
  });
  const queried = await queryRange(prometheus, tagged.join(' or '), {
    fromMs: timeMs - 1,
    toMs: timeMs,
    intervalMs: 1,
  });
  const now: Recording = new Map();
  for (const { metric, values } of queried) {
    const { index, ...labels } = metric;
    const rule = due[Number(index)];
    const recorded = toLabels({ ...labels, ...rule?.labels, __name__: rule?.record ?? '' });
    resultsOf(now, recorded).set(timeMs, Number(values?.[0]?.[1]));
  }
  for (const [series, results] of recording) {
    const rule = due.find(({ record }) => series.includes(`"${record}"`));
    const wasRecorded = rule !== undefined && typeof results.get(timeMs - rule.intervalMs) === 'number';
    if (wasRecorded && !now.has(series)) now.set(series, new Map([[timeMs, 'stale']]));
  }
  await writeBack(prometheus, now);
  for (const [series, results] of now) {
    for (const result of results.values()) resultsOf(recording, toLabels(labelsOf(series))).set(timeMs, result);
  }
}
