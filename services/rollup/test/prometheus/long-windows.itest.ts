import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { launchOracle, record, write, writeBack } from '@tandem/rules/test/prometheus/oracle';
import { compare, type Recording } from '@tandem/rules/test/prometheus/recording';
import { prometheus3, type PrometheusPeer, Random, testRuns, testSeed } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { MINUTE, START_MS } from '../pipeline.ts';
import { randomSeries, RandomWindows, RECORDED } from './random-windows.ts';
import { runService } from './run-service.ts';

const END_MS = START_MS + 13 * 60 * MINUTE;
const GROUPS = testRuns(3);
const RULES_PER_GROUP = 100;

const describeWith = await requires(prometheus3);

describeWith('long windows and subqueries', () => {
  let prometheus: PrometheusPeer;
  beforeAll(async () => {
    prometheus = await launchOracle();
  });
  afterAll(() => prometheus.stop());

  test(`${GROUPS * RULES_PER_GROUP} random rules record what Prometheus computes at every evaluation`, async () => {
    const random = new Random(testSeed());
    const series = randomSeries(random, END_MS);
    const windows = new RandomWindows(random);
    const groups = Array.from({ length: GROUPS }, (_, index) =>
      windows.group(`random${index}`, RULES_PER_GROUP, index === 0),
    );
    const ours = await runService([RECORDED, ...groups], series, END_MS);

    await write(prometheus, series);
    const range = { fromMs: START_MS, toMs: END_MS };
    for (const rule of RECORDED.rules) {
      await writeBack(prometheus, await record(prometheus, rule, { ...range, intervalMs: RECORDED.intervalMs }));
    }
    const theirs: Recording = new Map();
    for (const { rules, intervalMs } of groups) {
      const recordings = await Promise.all(rules.map((rule) => record(prometheus, rule, { ...range, intervalMs })));
      for (const [labels, results] of recordings.flatMap((recording) => [...recording])) theirs.set(labels, results);
    }

    const rules = groups.flatMap((group) => group.rules);
    const tolerances = new Map(rules.map((rule) => [rule.record, rule.tolerance]));
    const { compared, differences } = compare(ours, theirs, tolerances);
    const wrong = rules.filter((rule) => differences.has(rule.record));
    expect(wrong.slice(0, 9).map((rule) => `${rule.expr}: ${differences.get(rule.record)}`)).toEqual([]);
    expect(compared).toBeGreaterThan(10 * rules.length);
  });
});
