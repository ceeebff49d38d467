import { failure, fingerprintOf, type Label, type Outcome, success } from '@tandem/prometheus/series';
import { type Element, labelsKey } from '@tandem/promql';
import { formatValue, type Sample } from '@tandem/promql/notation';
import { formatProblem, parseExpression, typeOf } from '@tandem/promql/syntax';
import { ONLY_ONCE_MS, RuleRunner } from '@tandem/rollup/offline';
import { type SourceStage, UNSELECTED } from '@tandem/rules/evaluate';
import { planGroups } from '@tandem/rules/planning';

interface StoredSeries {
  readonly labels: readonly Label[];
  /** By time, Unix ms. */
  readonly values: Map<number, Sample['value']>;
}

/** Holds the input series of a unit test and all that its rules record, so that expressions can read both. */
export class TestStore {
  readonly #series = new Map<string, StoredSeries>();

  /** A series that is set twice keeps its later samples, as in promtool. */
  set(labels: readonly Label[], samples: readonly Sample[]): void {
    this.#series.set(labelsKey(labels), {
      labels,
      values: new Map(samples.map(({ timeMs, value }) => [timeMs, value])),
    });
  }

  /** Returns `false` if the series has another value at that time. The first one stays. */
  add(labels: readonly Label[], timeMs: number, value: Sample['value']): boolean {
    const key = labelsKey(labels);
    const series = this.#series.get(key) ?? { labels, values: new Map<number, Sample['value']>() };
    this.#series.set(key, series);
    const earlier = series.values.get(timeMs) ?? 'stale';
    if (earlier === 'stale') series.values.set(timeMs, value);
    return earlier === 'stale' || value === 'stale' || formatValue(earlier) === formatValue(value);
  }

  loadInto(stage: SourceStage): void {
    for (const { labels, values } of this.#series.values()) {
      const { high, low } = fingerprintOf(labels);
      const series = stage.open(high, low, labels);
      if (series === UNSELECTED) continue;
      for (const [timeMs, value] of [...values].sort(([a], [b]) => a - b)) {
        if (value === 'stale') stage.addStaleMarker(series, timeMs);
        else if (typeof value === 'number') stage.add(series, timeMs, value);
        else stage.addHistogram(series, timeMs, value);
      }
    }
  }

  /** Evaluates an expression as a rule that keeps the names of its results, and that runs once. */
  query(text: string, timeMs: number, defaultStepMs: number): Outcome<readonly Element[]> {
    const parsed = parseExpression(text);
    if (!parsed.ok) return failure(formatProblem(text, parsed.problem));
    if (!['scalar', 'vector'].includes(typeOf(parsed.value))) return failure('its result is not a vector or scalar');
    const rules = [{ record: '', labels: [], text, expression: parsed.value, line: 1 }];
    const times = { intervalMs: ONLY_ONCE_MS, evaluationOffsetMs: timeMs, queryOffsetMs: 0 };
    const group = { name: '', file: '', limit: 0, ...times, rules };
    const { groups, refused } = planGroups([group], { maxWindowMs: Infinity, defaultStepMs });
    for (const { refusal } of refused) return failure(`Tandem cannot compute it: ${refusal.reason}`);
    const runner = new RuleRunner(groups);
    this.loadInto(runner.input);
    runner.begin({ fromMs: () => timeMs });
    let results: readonly Element[] = [];
    for (const { outcomes, steps, elements } of runner.advance(timeMs)) {
      for (const outcome of [...steps.map((step) => step.outcome), ...outcomes]) {
        if (!outcome.ok) return failure(outcome.problem);
      }
      results = elements;
    }
    return success(results);
  }
}
