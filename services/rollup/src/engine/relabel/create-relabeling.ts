import { compareText, compilePattern, type Label, type Outcome, success } from '@tandem/prometheus/series';

import { templatesOf } from '../labels/match-template.ts';
import { APPLY, type CompiledRule } from './relabel-actions.ts';
import { type RelabelRule } from './relabel-rule.ts';

/** Returns a series' new labels sorted by name, or `undefined` to drop the series. */
export type Relabeling = (labels: readonly Label[]) => readonly Label[] | undefined;

/** Actions that replace every match, so their regex is not anchored. */
const IN_PARTS: ReadonlySet<string> = new Set(['replace_all', 'labelmap_all']);

/** Compiles one relabeling rule. Fails if its regex is invalid. */
export function createRelabeling(rule: RelabelRule): Outcome<Relabeling> {
  const compiled = compileRule(rule);
  if (!compiled.ok) return compiled;
  const { condition, action } = rule;
  return success((before) => {
    if (condition?.(before) === false) return action === 'keep' ? undefined : before;
    const labels = new Map(before.map(({ name, value }) => [name, value]));
    return APPLY[action](labels, compiled.value) ? labelsOf(labels) : undefined;
  });
}

/** Applies several relabelings in order. */
export function chainRelabelings(relabelings: readonly Relabeling[]): Relabeling {
  return (labels) =>
    relabelings.reduce<readonly Label[] | undefined>((last, relabeling) => last && relabeling(last), labels);
}

function compileRule(rule: RelabelRule): Outcome<CompiledRule> {
  const { regex = '(.*)', action } = rule;
  const compiled = compilePattern(IN_PARTS.has(action) ? regex : `^(?s:${regex})$`);
  if (!compiled.ok) return compiled;
  const pattern = compiled.value;
  const match: CompiledRule['match'] = (text) => {
    const found = pattern.matcher(text);
    return found.find() ? found : undefined;
  };
  return success({ ...rule, match, expand: templatesOf(pattern) });
}

/** Removes empty labels, and drops the series if none remain. */
function labelsOf(labels: ReadonlyMap<string, string>): readonly Label[] | undefined {
  const kept = [...labels].filter(([name, value]) => name !== '' && value !== '');
  if (kept.length === 0) return undefined;
  return kept.map(([name, value]) => ({ name, value })).sort((a, b) => compareText(a.name, b.name));
}
