import { type Match } from '../labels/match-template.ts';
import { type RelabelAction, type RelabelRule } from './relabel-rule.ts';

/** A rule with its compiled regex. */
export interface CompiledRule extends RelabelRule {
  /** Returns the first match, if any. */
  readonly match: (text: string) => Match | undefined;
  readonly expand: (template: string, match: Match) => string;
}

type Labels = Map<string, string>;

/** Modifies labels in place. Returns `false` to drop the series. */
type Apply = (labels: Labels, rule: CompiledRule) => boolean;

export const APPLY: Readonly<Record<RelabelAction, Apply>> = {
  replace: changing(replace),
  replace_all: changing((labels, rule) => {
    const source = sourceOf(labels, rule);
    const value = replaceEach(source, rule);
    if (value !== source) labels.set(rule.targetLabel, value);
  }),
  keep: (labels, rule) => rule.match(sourceOf(labels, rule)) !== undefined,
  drop: (labels, rule) => rule.match(sourceOf(labels, rule)) === undefined,
  keepequal: (labels, rule) => sourceOf(labels, rule) === valueOf(labels, rule.targetLabel),
  dropequal: (labels, rule) => sourceOf(labels, rule) !== valueOf(labels, rule.targetLabel),
  keep_if_equal: areEqual,
  drop_if_equal: (labels, rule) => !areEqual(labels, rule),
  keep_if_contains: containsAll,
  drop_if_contains: (labels, rule) => !containsAll(labels, rule),
  labelmap: changing((labels, rule) => {
    for (const [name, value] of [...labels]) {
      const match = rule.match(name);
      if (match !== undefined) labels.set(rule.expand(rule.replacement, match), value);
    }
  }),
  labelmap_all: changing((labels, rule) => {
    const renamed = [...labels].map(([name, value]) => [replaceEach(name, rule), value] as const);
    labels.clear();
    for (const [name, value] of renamed) labels.set(name, value);
  }),
  labeldrop: changing((labels, rule) => {
    for (const name of [...labels.keys()]) if (rule.match(name) !== undefined) labels.delete(name);
  }),
  labelkeep: changing((labels, rule) => {
    for (const name of [...labels.keys()]) if (rule.match(name) === undefined) labels.delete(name);
  }),
  lowercase: changing((labels, rule) => labels.set(rule.targetLabel, sourceOf(labels, rule).toLowerCase())),
  uppercase: changing((labels, rule) => labels.set(rule.targetLabel, sourceOf(labels, rule).toUpperCase())),
};

function changing(change: (labels: Labels, rule: CompiledRule) => unknown): Apply {
  return (labels, rule) => {
    change(labels, rule);
    return true;
  };
}

function replace(labels: Labels, rule: CompiledRule): void {
  const match = rule.match(sourceOf(labels, rule));
  if (match === undefined) return;
  // `{{label}}` is a VictoriaMetrics extension.
  const template = rule.replacement.replaceAll(/\{\{(.*?)\}\}/gsu, (_, name: string) => valueOf(labels, name));
  labels.set(rule.expand(rule.targetLabel, match), rule.expand(template, match));
}

function replaceEach(text: string, { match, expand, replacement }: CompiledRule): string {
  const found = match(text);
  if (found === undefined) return text;
  let [replaced, end] = ['', 0];
  do {
    replaced += text.slice(end, found.start()) + expand(replacement, found);
    end = found.end();
  } while (found.find());
  return replaced + text.slice(end);
}

function areEqual(labels: Labels, { sourceLabels }: CompiledRule): boolean {
  return new Set(sourceLabels.map((name) => valueOf(labels, name))).size === 1;
}

function containsAll(labels: Labels, { sourceLabels, targetLabel }: CompiledRule): boolean {
  const value = valueOf(labels, targetLabel);
  return sourceLabels.every((name) => value.includes(valueOf(labels, name)));
}

function sourceOf(labels: Labels, { sourceLabels, separator }: CompiledRule): string {
  return sourceLabels.map((name) => valueOf(labels, name)).join(separator);
}

function valueOf(labels: Labels, name: string): string {
  return labels.get(name) ?? '';
}
