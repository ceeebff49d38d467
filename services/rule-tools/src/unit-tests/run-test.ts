import { formatPrometheusDuration } from '@tandem/go/time';
import { labelsOf } from '@tandem/promql';
import { NotationError, readSeries, readValues } from '@tandem/promql/notation';
import { parseExpression } from '@tandem/promql/syntax';
import { RuleRunner, type Tick } from '@tandem/rollup/offline';
import { type Alert, stateOf } from '@tandem/rules/alerts';
import { type PlannedGroup, ruleNameOf } from '@tandem/rules/groups';
import { planGroups, type RefusedRule, type RuleGroup } from '@tandem/rules/planning';
import { rulesReadBy } from '@tandem/rules/reads';
import type { AlertTest, ExpressionTest, TestFile, UnitTest } from '@tandem/rules/test-file';

import { compareAlerts, compareSamples, type Difference } from './expectations.ts';
import { TestStore } from './test-store.ts';

const DEFAULT_INTERVAL_MS = 60_000;
/** These functions and operators rest on logarithms, powers or angles, whose last digits differ between programs. */
const ROUNDED =
  /\^|[<>]\/|\batan2\b|\b(?:a?(?:sin|cos|tan)h?|deg|rad|exp|ln|log2|log10|histogram_(?:quantile|fraction|std\w+))\s*\(/u;

export interface TestFailure extends Partial<Difference> {
  /** The line in the test file. */
  readonly line: number;
  readonly message: string;
}

/**
 * Runs one test of a file as `promtool test rules` does: all groups are evaluated at the file's interval, whatever
 * their own is.
 *
 * @param groups those of the file's rule files, with their alerting rules
 */
export function runUnitTest(test: UnitTest, file: TestFile, groups: readonly RuleGroup[]): readonly TestFailure[] {
  return new TestRun(test, file, groups).run();
}

class TestRun {
  readonly #test: UnitTest;
  readonly #file: TestFile;
  readonly #groups: readonly RuleGroup[];
  readonly #intervalMs: number;
  readonly #store = new TestStore();
  readonly #failures: TestFailure[] = [];
  /** The firing alerts that each test asks about. */
  readonly #firing = new Map<AlertTest, readonly Alert[]>();
  #refused: readonly RefusedRule[] = [];

  constructor(test: UnitTest, file: TestFile, groups: readonly RuleGroup[]) {
    this.#groups = groups;
    this.#test = test;
    this.#file = file;
    this.#intervalMs = orDefault(file.evaluation_interval, DEFAULT_INTERVAL_MS);
  }

  run(): readonly TestFailure[] {
    const { alert_rule_test: alertTests, promql_expr_test: expressionTests } = this.#test;
    const lastMs = [...alertTests, ...expressionTests].reduce(
      (last, each) => Math.max(last, this.#evaluationBefore(each)),
      this.#test.start_timestamp,
    );
    this.#loadInput(lastMs);
    if (this.#failures.length === 0) this.#evaluate(lastMs);
    if (this.#failures.length > 0) return this.#failures;
    for (const test of alertTests) this.#checkAlerts(test);
    for (const test of expressionTests) this.#reading(test, () => this.#checkExpression(test));
    return this.#failures;
  }

  #evaluationBefore({ eval_time: afterMs = 0 }: AlertTest | ExpressionTest): number {
    return this.#test.start_timestamp + afterMs - (afterMs % this.#intervalMs);
  }

  /** As in promtool, there are no samples after the last evaluation. */
  #loadInput(lastMs: number): void {
    const { input_series: all, interval, start_timestamp: startMs } = this.#test;
    for (const input of all) {
      this.#reading(input, () => {
        const labels = readSeries(input.series);
        if (labels.length === 0) throw new NotationError('an input series needs a name or a label');
        const samples = readValues(input.values, orDefault(interval, this.#intervalMs), startMs);
        this.#store.set(
          labels,
          samples.filter(({ timeMs }) => timeMs <= lastMs),
        );
      });
    }
  }

  #evaluate(lastMs: number): void {
    const { start_timestamp: startMs, external_labels: labels, external_url: externalUrl } = this.#test;
    const intervalMs = this.#intervalMs;
    const rankOf = ({ name }: RuleGroup): number => Math.max(0, this.#file.group_eval_order.indexOf(name));
    // All groups are due at the same times, so a query offset moves a group's evaluations into the past.
    const groups = this.#groups
      .toSorted((a, b) => rankOf(a) - rankOf(b))
      .map((group) => ({ ...group, intervalMs, evaluationOffsetMs: startMs - group.queryOffsetMs }));
    const plan = planGroups(groups, { maxWindowMs: Infinity, defaultStepMs: intervalMs });
    this.#refused = plan.refused;
    const runner = new RuleRunner(plan.groups);
    this.#store.loadInto(runner.input);
    const fromMs = ({ group }: PlannedGroup): number => group.evaluationOffsetMs;
    runner.begin({ fromMs, external: { externalLabels: labelsOf(labels), externalUrl } });
    for (const tick of runner.advance(Infinity, lastMs)) {
      const timeMs = tick.timeMs + startMs - fromMs(tick.group);
      if (timeMs <= lastMs) this.#record(tick, timeMs);
      if (this.#failures.length > 0) return;
    }
  }

  /** @param timeMs the time of the tick before the query offset moved it */
  #record(tick: Tick, timeMs: number): void {
    const fail = (rule: PlannedGroup['rules'][number], problem: string): void => {
      const time = formatPrometheusDuration(Math.max(0, timeMs - this.#test.start_timestamp));
      this.#fail(this.#test, `the rule ${ruleNameOf(rule.rule)} fails at ${time}: ${problem}`);
    };
    for (const { of, outcome } of tick.steps) if (!outcome.ok) fail(of, outcome.problem);
    for (const [index, rule] of tick.group.rules.entries()) {
      const outcome = tick.outcomes[index];
      if (outcome?.ok === false) fail(rule, outcome.problem);
      const elements = outcome?.ok === true ? outcome.elements : [];
      if (!elements.every(({ labels, value }) => this.#store.add(labels, tick.timeMs, value))) {
        fail(rule, 'duplicate sample for timestamp: another rule or an input series has the same labels');
      }
    }
    for (const labels of tick.ended) this.#store.add(labels, tick.timeMs, 'stale');
    for (const test of this.#test.alert_rule_test.filter((each) => this.#evaluationBefore(each) === timeMs)) {
      const rules = tick.alerts?.snapshot.rules.filter(({ name }) => name === test.alertname) ?? [];
      const firing = rules.flatMap(({ alerts }) => alerts.filter((alert) => stateOf(alert) === 'firing'));
      this.#firing.set(test, [...(this.#firing.get(test) ?? []), ...firing]);
    }
  }

  #checkAlerts(test: AlertTest): void {
    const subject = `the alert ${test.alertname} at ${formatPrometheusDuration(test.eval_time ?? 0)}`;
    const refused = this.#refused.find(({ rule }) => rule.alerting?.name === test.alertname);
    const difference = compareAlerts(test, this.#firing.get(test) ?? []);
    if (test.alertname === '') this.#fail(test, 'an item of alert_rule_test has no alertname');
    else if (refused !== undefined) this.#fail(test, `${subject}: ${refusalOf(refused)}`);
    else if (difference !== undefined) this.#fail(test, `${subject} is not as expected`, difference);
  }

  #checkExpression(test: ExpressionTest): void {
    const { expr, eval_time: afterMs = 0 } = test;
    const subject = `${expr.trim()} at ${formatPrometheusDuration(afterMs)}`;
    const parsed = parseExpression(expr);
    const read = rulesReadBy(parsed.ok ? [parsed.value] : [], this.#groups);
    const refused = this.#refused.find(({ rule }) => read.has(rule));
    const isRounded = [expr, ...Array.from(read, ({ text }) => text)].some((text) => ROUNDED.test(text));
    const precision = isRounded ? 'rounded' : this.#file.fuzzy_compare ? 'last-bit' : 'exact';
    const result = this.#store.query(expr, this.#test.start_timestamp + afterMs, this.#intervalMs);
    const difference = result.ok ? compareSamples(test, result.value, precision) : undefined;
    if (!result.ok) this.#fail(test, `${subject}: ${result.error}`);
    else if (refused !== undefined) this.#fail(test, `${subject}: ${refusalOf(refused)}`);
    else if (difference !== undefined) this.#fail(test, `${subject} is not as expected`, difference);
  }

  #reading(part: object, read: () => void): void {
    try {
      read();
    } catch (error) {
      if (!(error instanceof NotationError)) throw error;
      this.#fail(part, error.message);
    }
  }

  #fail(part: object, message: string, difference?: Difference): void {
    this.#failures.push({ line: this.#file.lineOf(part), message, ...difference });
  }
}

/** Prometheus treats 0 as unset. */
function orDefault(intervalMs: number | undefined, defaultMs: number): number {
  return intervalMs === undefined || intervalMs === 0 ? defaultMs : intervalMs;
}

function refusalOf({ group, rule, refusal }: RefusedRule): string {
  return `Tandem cannot compute the rule ${ruleNameOf(rule)} (${group.file}:${rule.line}): ${refusal.reason}`;
}
