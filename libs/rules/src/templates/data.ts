// The values that templates see, with the names of Prometheus' types, which appear in error messages.
import { functionTable, GoList, GoMap, GoStruct, type GoType, structType, type Value } from '@tandem/go/template';
import { formatHistogram } from '@tandem/prometheus/histogram';
import type { Label } from '@tandem/prometheus/series';
import { type Element, labelValue } from '@tandem/promql';

import type { ClusterLabels } from '../plan/rule.ts';

const LABELS: GoType = { name: 'map[string]string' };
const DATA = structType(
  'struct { Labels map[string]string; ExternalLabels map[string]string; ExternalURL string; Value interface {} }',
  { Labels: '', ExternalLabels: '', ExternalURL: '', Value: '' },
);
const HISTOGRAM = structType('*histogram.FloatHistogram', {
  Schema: '',
  ZeroThreshold: '',
  ZeroCount: '',
  Count: '',
  Sum: '',
});
export const SAMPLE: ReturnType<typeof structType> = structType('*template.sample', { Labels: '', Value: '' });
export const QUERY_RESULT: GoType = { name: 'template.queryResult' };

/** The settings that templates can read, and the others that a reload changes with the rules. */
export interface External {
  /** The names of the cluster label, and how long the clock of a silent cluster stands still. */
  readonly clusters?: { readonly labels: ClusterLabels; readonly stopMs: number };
  readonly externalLabels: readonly Label[];
  readonly externalUrl: string;
}

/** An element of a query's result. */
export class Sample extends GoStruct {
  readonly #labels: readonly Label[];

  constructor({ labels, value }: Element) {
    super(SAMPLE, [mapOf(labels), valueOf(value)]);
    this.#labels = labels;
  }

  label(name: string): string {
    return labelValue(this.#labels, name);
  }
}

export type QueryResult = GoList<Sample>;

export function queryResultOf(elements: readonly Element[]): QueryResult {
  return new GoList(
    QUERY_RESULT,
    elements.map((element) => new Sample(element)),
  );
}

export function sortedResult({ items }: QueryResult, compare: (a: Sample, b: Sample) => number): QueryResult {
  return new GoList(QUERY_RESULT, items.toSorted(compare));
}

/** Returns the dot of the templates of one alert. */
export function dataOf({ labels, value }: Element, { externalLabels, externalUrl }: External): Value {
  return new GoStruct(DATA, [mapOf(labels), mapOf(externalLabels), externalUrl, valueOf(value)]);
}

function mapOf(labels: readonly Label[]): GoMap {
  return new GoMap(LABELS, new Map(labels.map(({ name, value }) => [name, value])), '');
}

function valueOf(value: Element['value']): Value {
  if (typeof value === 'number') return value;
  const methods = functionTable({ String: { parameters: ['any'], call: () => formatHistogram(value) } });
  const { schema, zeroThreshold, zeroCount, count, sum } = value;
  return new GoStruct({ ...HISTOGRAM, methods }, [BigInt(schema), zeroThreshold, zeroCount, count, sum]);
}
