import type { Label } from '@tandem/prometheus/series';
import { type Element, labelsKey, labelsOf, labelValue, sortedByName, type Value } from '@tandem/promql';
import { formatValue, readHistogram, readSeries } from '@tandem/promql/notation';
import { METRIC_NAME } from '@tandem/promql/syntax';
import type { Alert } from '@tandem/rules/alerts';
import { ALERT_NAME } from '@tandem/rules/reads';
import type { AlertTest, ExpressionTest } from '@tandem/rules/test-file';

/** The expected and the actual results, one in each line. */
export interface Difference {
  readonly expected: readonly string[];
  readonly got: readonly string[];
}

export function compareAlerts(test: AlertTest, firing: readonly Alert[]): Difference | undefined {
  const expected = test.exp_alerts.map(({ exp_labels: labels, exp_annotations: annotations }) =>
    formatAlert({
      labels: labelsOf(new Map(labels).set(ALERT_NAME, test.alertname)),
      annotations: labelsOf(annotations),
    }),
  );
  const got = firing.map(formatAlert);
  return expected.sort().join('\n') === got.sort().join('\n') ? undefined : { expected, got };
}

/** Floats must be equal, or may differ in their last bit, or by as much as V8's mathematics differ from Go's. */
export type Precision = 'exact' | 'last-bit' | 'rounded';

/** @throws {NotationError} */
export function compareSamples(
  test: ExpressionTest,
  got: readonly Element[],
  precision: Precision,
): Difference | undefined {
  const expected = test.exp_samples.map(({ labels, value, histogram }) => ({
    labels: readSeries(labels),
    value: histogram === '' ? value : readHistogram(histogram),
  }));
  const left = new Map(got.map(({ labels, value }) => [labelsKey(labels), value]));
  const isFound = ({ labels, value }: Element): boolean => {
    const other = left.get(labelsKey(labels));
    return other !== undefined && isEqual(value, other, precision) && left.delete(labelsKey(labels));
  };
  if (expected.length === got.length && expected.every(isFound)) return undefined;
  return { expected: expected.map(formatSample).sort(), got: got.map(formatSample).sort() };
}

/** As in promtool, NaN does not equal NaN. */
function isEqual(a: Value, b: Value, precision: Precision): boolean {
  if (typeof a !== 'number' || typeof b !== 'number') {
    const [wordsOfA = [], wordsOfB = []] = [a, b].map((value) => formatValue(value).split(/[ :[\]}]/u));
    const isSame = (word: string, at: number): boolean =>
      word === wordsOfB[at] || (precision === 'rounded' && isEqual(Number(word), Number(wordsOfB[at]), precision));
    return wordsOfA.length === wordsOfB.length && wordsOfA.every(isSame);
  }
  if (a === b || precision === 'exact') return a === b;
  if (precision === 'rounded') return Math.abs(a - b) <= 1e-12 * Math.min(Math.abs(a), Math.abs(b));
  const [bitsOfA = 0n, bitsOfB = 0n] = new BigInt64Array(Float64Array.of(a, b).buffer);
  return [-1n, 1n].includes(bitsOfA - bitsOfB);
}

function formatAlert({ labels, annotations }: Pick<Alert, 'labels' | 'annotations'>): string {
  return `labels ${formatLabels(labels)}, annotations ${formatLabels(annotations)}`;
}

function formatSample({ labels, value }: Element): string {
  const others = labels.filter(({ name }) => name !== METRIC_NAME);
  return `${labelValue(labels, METRIC_NAME)}${formatLabels(others)} ${formatValue(value)}`;
}

function formatLabels(labels: readonly Label[]): string {
  const sorted = sortedByName(labels);
  return `{${sorted.map(({ name, value }) => `${name}=${JSON.stringify(value)}`).join(', ')}}`;
}
