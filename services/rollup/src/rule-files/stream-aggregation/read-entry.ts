import { type Decoding, type Problem, type Refuse } from '@tandem/alertmanager/go-yaml';
import { METRIC_NAME, metricOf } from '@tandem/prometheus/promql';
import { chainRelabelings, type Relabeling } from '../../engine/relabel/create-relabeling.ts';
import { planAggregation } from '../../engine/stream-aggregation/plan-aggregation.ts';
import { type PlannedGroup } from '../../engine/plan/plan-groups.ts';
import { type StreamAggregation } from '../../engine/stream-aggregation/stream-aggregation.ts';
import { fingerprintOf, toHex } from '@tandem/prometheus/series';

import { checkOptions } from './check-options.ts';
import { notesOn } from './notes.ts';
import { readOutputs } from './read-outputs.ts';
import { readRelabeling } from './read-relabeling.ts';
import { type ReadAggregation, type StreamAggregationOptions } from './read-stream-aggregation.ts';
import { readWindow } from './read-window.ts';
import { refusalsOf } from './refusals.ts';
import { type AggregationNode, type RelabelNode } from './schema.ts';

interface EntryOptions extends StreamAggregationOptions {
  /** The entry's 1-based position in the file. */
  readonly number: number;
  readonly decoding: Decoding;
  /** Maps each metric to the earlier entry that records it. This entry's metrics are added. */
  readonly before: Map<string, string>;
  /** Counts the entries so far with each key. */
  readonly keys: Map<string, number>;
}

/** Reads an entry. Problems are added to the decoding, and the result is then unusable. */
export function readEntry(node: AggregationNode, options: EntryOptions): ReadAggregation {
  const { decoding, number, file, queryOffsetMs } = options;
  const name = node.name === '' ? `#${number}` : `#${number} ${node.name}`;
  const refuse = refuserOf(node, decoding, name);
  const window = readWindow(node, refuse);
  const outputs = readOutputs(node.outputs, refuse);
  checkOptions(node, refuse);
  const input = readRelabelings(node.input_relabel_configs, name, decoding);
  const output = readRelabelings(node.output_relabel_configs, name, decoding);
  const aggregation: StreamAggregation = {
    name,
    key: keyOf(node, options.keys),
    file,
    text: JSON.stringify(node),
    match: node.match.map(({ selector }) => selector),
    window,
    queryOffsetMs,
    grouping: groupingOf(node),
    outputs,
    ...(!node.keep_metric_names && { suffix: suffixOf(node) }),
    ...chained('relabelInput', [...dropping(node.drop_input_labels), ...input.relabelings]),
    ...chained('relabelOutput', output.relabelings),
  };
  const group: PlannedGroup = planAggregation(aggregation);
  const records = recordsOf(aggregation);
  const refusals = [...refusalsOf(node, group, options), ...input.refusals, ...output.refusals];
  return {
    name,
    line: decoding.positionOf(node).line,
    records,
    keepsNames: node.keep_metric_names,
    ...(refusals.length === 0 && { group }),
    refusals,
    notes: [...notesOn(node, decoding), ...repeatsOf([...records.values()], name, options, node)],
  };
}

function refuserOf(value: object, decoding: Decoding, name: string): Refuse {
  return (message, key) => {
    decoding.fail(decoding.positionOf(value, key), `${name}: ${message}`);
  };
}

/** Compiles the supported relabeling rules and explains why any others are unsupported. */
function readRelabelings(
  rules: readonly RelabelNode[],
  name: string,
  decoding: Decoding,
): { readonly relabelings: readonly Relabeling[]; readonly refusals: readonly Problem[] } {
  const relabelings: Relabeling[] = [];
  const refusals: Problem[] = [];
  for (const rule of rules) {
    const read = readRelabeling(rule, refuserOf(rule, decoding, name));
    if (read?.ok === true) relabelings.push(read.relabeling);
    else if (read !== undefined) refusals.push({ ...decoding.positionOf(rule, 'action'), message: read.reason });
  }
  return { relabelings, refusals };
}

function chained<K extends string>(key: K, relabelings: readonly Relabeling[]): Partial<Record<K, Relabeling>> {
  if (relabelings.length === 0) return {};
  return { [key]: chainRelabelings(relabelings) } as Record<K, Relabeling>;
}

function dropping(names: readonly string[]): readonly Relabeling[] {
  if (names.length === 0) return [];
  return [
    (labels) => {
      const kept = labels.filter(({ name }) => !names.includes(name));
      return kept.length === 0 ? undefined : kept;
    },
  ];
}

/** Keys an entry by its name or content, so inserting another entry does not change it. Duplicates are numbered. */
function keyOf(node: AggregationNode, keys: Map<string, number>): string {
  const key = node.name === '' ? toHex(fingerprintOf([{ name: 'entry', value: JSON.stringify(node) }])) : node.name;
  const alike = keys.get(key) ?? 0;
  keys.set(key, alike + 1);
  return alike === 0 ? key : `${key} ${alike + 1}`;
}

function groupingOf({ by, without }: AggregationNode): StreamAggregation['grouping'] {
  return by.length > 0 ? { mode: 'by', labels: [METRIC_NAME, ...by] } : { mode: 'without', labels: without };
}

/** Builds a suffix like `:1m_by_instance_job_`. */
function suffixOf({ interval, by, without }: AggregationNode): string {
  const labels = (word: string, names: readonly string[]): string => {
    const own = [...new Set(names)].filter((name) => name !== METRIC_NAME).sort();
    return own.length === 0 ? '' : `_${word}_${own.join('_')}`;
  };
  return `:${interval?.text ?? ''}${labels('by', by)}${labels('without', without)}_`;
}

function recordsOf({ match, outputs, suffix }: StreamAggregation): ReadAggregation['records'] {
  const metrics = new Set(match.map(metricOf));
  const [metric = '*'] = metrics.size === 1 ? metrics : [];
  return new Map(outputs.map(({ name }) => [name, suffix === undefined ? metric : `${metric}${suffix}${name}`]));
}

/** Warns about metrics that an earlier entry also records. Entries that match several metrics cannot be checked. */
function repeatsOf(
  metrics: readonly string[],
  name: string,
  { before, decoding }: EntryOptions,
  node: AggregationNode,
): readonly Problem[] {
  const named = metrics.filter((metric) => !metric.startsWith('*'));
  const repeats = named.flatMap((metric) => {
    const other = before.get(metric);
    if (other === undefined) return [];
    const message = `${metric} is recorded by ${other}, too: their series may be the same`;
    return [{ ...decoding.positionOf(node, 'outputs'), message }];
  });
  for (const metric of named) before.set(metric, name);
  return repeats;
}
