import type { Label, Matcher } from '@tandem/prometheus/series';
import { labelValue } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';

export type Selector = readonly Matcher[];
export type Labels = readonly Label[];

/** References that differ in these belong to different pairs. */
export const CLUSTER_LABELS = ['cluster', 'prometheus'];
export const JOB_LABELS = [...CLUSTER_LABELS, 'job'];
export const TARGET_LABELS = [...JOB_LABELS, 'instance'];
/** The series of one metric of one scrape target are a family. */
export const FAMILY_LABELS = [METRIC_NAME, 'job', 'instance'];

/** VictoriaMetrics takes queries of 16 KiB, and many proxies take URLs of 8 KiB. A selector can have several lists. */
export const MAX_LIST_BYTES = 3000;

export function oneOf(name: string, values: readonly string[]): Matcher {
  const distinct = new Set(values);
  const matches = (value: string): boolean => distinct.has(value);
  if (distinct.size === 1) return { name, type: '=', value: values[0] ?? '', matches };
  const literals = Array.from(distinct, (value) => value.replaceAll(/[\\^$.*+?()[\]{}|]/gu, '\\$&'));
  return { name, type: '=~', value: literals.join('|'), matches };
}

/**
 * Matches some series by the named labels, and may match others too. A label that one of them lacks is left open,
 * because a store may add it.
 */
export function covering(series: readonly Labels[], names: Iterable<string>): Selector {
  return [...new Set(names)].flatMap((name) => {
    const values = series.map((labels) => labelValue(labels, name));
    return values.includes('') && !FAMILY_LABELS.includes(name) ? [] : [oneOf(name, values)];
  });
}

export function without(selector: Selector, names: readonly string[]): Selector {
  return selector.filter(({ name }) => !names.includes(name));
}

export function allows(selector: Selector, name: string, value: string): boolean {
  return selector.every((matcher) => matcher.name !== name || matcher.matches(value));
}

/** Divides a label's values into lists that each fit into a query. */
export function listsOf(values: readonly string[], maxLength = Infinity): readonly (readonly string[])[] {
  const lists: string[][] = [];
  let bytes = 0;
  for (const value of values) {
    const last = lists.at(-1);
    const more = Buffer.byteLength(value) + 1;
    if (last !== undefined && last.length < maxLength && bytes + more <= MAX_LIST_BYTES) {
      last.push(value);
      bytes += more;
    } else {
      lists.push([value]);
      bytes = more;
    }
  }
  return lists;
}

export function metricOf({ labels }: { readonly labels: Labels }): string {
  return labelValue(labels, METRIC_NAME);
}

export function only(labels: Labels, names: readonly string[]): Labels {
  return labels.filter(({ name }) => names.includes(name));
}
