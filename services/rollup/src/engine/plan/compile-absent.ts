import { type Aggregation, type Call, type Expression, METRIC_NAME } from '@tandem/prometheus/promql';
import { compareText, type Label } from '@tandem/prometheus/series';

import { NO_LABELS } from '../labels/grouping.ts';
import { compileVector, type VectorProgram } from './compile-vector.ts';
import { refuse, type Scope } from './scope.ts';

/** Compiles `absent(x)` and `absent_over_time(x[5m])`. */
export function compileAbsent(call: Call, scope: Scope): VectorProgram {
  const [asked] = call.args;
  if (asked === undefined) return refuse(`${call.name}() needs a vector`, call);
  const { span } = call;
  const body: Expression =
    call.name === 'absent' ? asked : { kind: 'call', span, name: 'present_over_time', args: [asked] };
  // Presence is aggregated to a single value across all partitions.
  const anything: Aggregation = { kind: 'aggregation', span, operator: 'group', grouping: NO_LABELS, body };
  const elements = compileVector(anything, { ...scope, placement: NO_LABELS });
  const labels = labelsOf(asked);
  return (inputs) => (inputs.isHome && elements(inputs).length === 0 ? [{ labels, value: 1 }] : []);
}

/** Returns the labels that a selector fixes to one value. Other expressions yield no labels. */
function labelsOf(asked: Expression): readonly Label[] {
  if (asked.kind !== 'selector') return [];
  const labels = new Map<string, string>();
  const seen = new Set<string>();
  for (const { name, type, value } of asked.matchers) {
    if (name === METRIC_NAME) continue;
    if (type === '=' && !seen.has(name)) labels.set(name, value);
    else labels.delete(name);
    if (type === '=') seen.add(name);
  }
  return [...labels]
    .filter(([, value]) => value !== '')
    .map(([name, value]) => ({ name, value }))
    .sort((a, b) => compareText(a.name, b.name));
}
