// oxlint-disable-next-line tandem/layers -- Hashing is deterministic and does no I/O.
import { createHash } from 'node:crypto';

import { createTemplateExpander, type Match } from '@tandem/go/regexp';
import { toLower, toUpper } from '@tandem/go/strings';

import { compilePattern, type Label, type Outcome, success } from '../series/index.ts';
import { LabelBuilder } from './label-builder.ts';

export const PROMETHEUS_RELABEL_ACTIONS = [
  'replace',
  'keep',
  'drop',
  'keepequal',
  'dropequal',
  'hashmod',
  'labelmap',
  'labeldrop',
  'labelkeep',
  'lowercase',
  'uppercase',
] as const;

/** The actions of Prometheus, and the supported ones of VictoriaMetrics. */
export const RELABEL_ACTIONS = [
  ...PROMETHEUS_RELABEL_ACTIONS,
  'replace_all',
  'keep_if_equal',
  'drop_if_equal',
  'keep_if_contains',
  'drop_if_contains',
  'labelmap_all',
] as const;

export type RelabelAction = (typeof RELABEL_ACTIONS)[number];

export interface RelabelRule {
  readonly action: RelabelAction;
  /** Restricts the rule to matching series. With `keep`, other series are dropped. */
  readonly condition?: (labels: readonly Label[]) => boolean;
  readonly sourceLabels: readonly string[];
  /** Joins the values of the source labels. */
  readonly separator: string;
  readonly targetLabel: string;
  /** An RE2 regex, anchored except for `replace_all` and `labelmap_all`. The default matches everything. */
  readonly regex?: string;
  readonly replacement: string;
  /** Expands `{{label}}` in the replacement, as VictoriaMetrics does. */
  readonly expandsLabels?: boolean;
  /** The positive divisor of `hashmod`. */
  readonly modulus?: number;
}

/** Returns a series' new labels sorted by name, or `undefined` to drop the series. */
export type Relabeling = (labels: readonly Label[]) => readonly Label[] | undefined;

/** Actions that replace every match, so their regex is not anchored. */
const UNANCHORED_ACTIONS: ReadonlySet<string> = new Set(['replace_all', 'labelmap_all']);

/** Compiles rules that apply in order. Fails if a regex is invalid. A series that ends without labels is dropped. */
export function createRelabeling(...rules: readonly RelabelRule[]): Outcome<Relabeling> {
  const steps: CompiledRule[] = [];
  for (const rule of rules) {
    const compiled = compileRule(rule);
    if (!compiled.ok) return compiled;
    steps.push(compiled.value);
  }
  return success((input) => {
    const labels = new LabelBuilder(input);
    const isKept = steps.every((step) =>
      step.condition?.(labels.build()) === false ? step.action !== 'keep' : APPLY[step.action](labels, step),
    );
    const output = isKept ? labels.build() : [];
    return output.length > 0 ? output : undefined;
  });
}

/** Applies several relabelings in order. */
export function chainRelabelings(relabelings: readonly Relabeling[]): Relabeling {
  return (labels) =>
    relabelings.reduce<readonly Label[] | undefined>((current, relabeling) => current && relabeling(current), labels);
}

function compileRule(rule: RelabelRule): Outcome<CompiledRule> {
  const { regex = '(.*)', action } = rule;
  const compiled = compilePattern(UNANCHORED_ACTIONS.has(action) ? regex : `^(?s:${regex})$`);
  if (!compiled.ok) return compiled;
  const pattern = compiled.value;
  const match: CompiledRule['match'] = (text) => {
    const matcher = pattern.matcher(text);
    return matcher.find() ? matcher : undefined;
  };
  const expand = createTemplateExpander(pattern);
  const rewrite = (text: string, template = rule.replacement): Label | null => {
    const found = match(text);
    return found === undefined ? null : { name: expand(rule.targetLabel, found), value: expand(template, found) };
  };
  const matches = withCache((text) => match(text) !== undefined);
  return success({ ...rule, match, expand, rewrite, matches, rewritten: withCache(rewrite) });
}

const MAX_CACHED_MATCHES = 1024;
const MAX_CACHED_LENGTH = 256;

/** Label names, metric names and instances repeat from one series to the next. */
function withCache<Result extends boolean | Label | null>(compute: (text: string) => Result): (text: string) => Result {
  const cache = new Map<string, Result>();
  return (text) => {
    if (text.length > MAX_CACHED_LENGTH) return compute(text);
    let result = cache.get(text);
    if (result === undefined) {
      if (cache.size >= MAX_CACHED_MATCHES) cache.clear();
      cache.set(text, (result = compute(text)));
    }
    return result;
  };
}

/** A rule with its compiled regex. */
interface CompiledRule extends RelabelRule {
  /** Returns the first match, if any. */
  readonly match: (text: string) => Match | undefined;
  readonly expand: (template: string, match: Match) => string;
  readonly matches: (text: string) => boolean;
  /** Expands the target label and a template with the first match, if any. */
  readonly rewrite: (text: string, template: string) => Label | null;
  /** Calls `rewrite` with the rule's own replacement, and caches the results. */
  readonly rewritten: (text: string) => Label | null;
}

/** Modifies labels in place. Returns `false` to drop the series. */
type Apply = (labels: LabelBuilder, rule: CompiledRule) => boolean;

const APPLY: Readonly<Record<RelabelAction, Apply>> = {
  replace: mutating(replace),
  replace_all: mutating((labels, rule) => {
    const source = joinSourceValues(labels, rule);
    const value = replaceEach(source, rule);
    if (value !== source) labels.set(rule.targetLabel, value);
  }),
  keep: (labels, rule) => rule.matches(joinSourceValues(labels, rule)),
  drop: (labels, rule) => !rule.matches(joinSourceValues(labels, rule)),
  keepequal: (labels, rule) => joinSourceValues(labels, rule) === labels.get(rule.targetLabel),
  dropequal: (labels, rule) => joinSourceValues(labels, rule) !== labels.get(rule.targetLabel),
  keep_if_equal: areEqual,
  drop_if_equal: (labels, rule) => !areEqual(labels, rule),
  keep_if_contains: containsAll,
  drop_if_contains: (labels, rule) => !containsAll(labels, rule),
  labelmap: mutating((labels, rule) => {
    for (const { name, value } of labels.list()) {
      const renamed = rule.rewritten(name);
      if (renamed !== null) labels.set(renamed.value, value);
    }
  }),
  labelmap_all: mutating((labels, rule) => {
    const renamed = labels.list().map(({ name, value }) => [replaceEach(name, rule), value] as const);
    for (const { name } of labels.list()) labels.delete(name);
    for (const [name, value] of renamed) labels.set(name, value);
  }),
  labeldrop: mutating((labels, rule) => {
    for (const { name } of labels.list()) if (rule.matches(name)) labels.delete(name);
  }),
  labelkeep: mutating((labels, rule) => {
    for (const { name } of labels.list()) if (!rule.matches(name)) labels.delete(name);
  }),
  lowercase: deriving(toLower),
  uppercase: deriving(toUpper),
  hashmod: deriving((source, { modulus = 1 }) =>
    String(createHash('md5').update(source).digest().readBigUInt64BE(8) % BigInt(modulus)),
  ),
};

function mutating(change: (labels: LabelBuilder, rule: CompiledRule) => unknown): Apply {
  return (labels, rule) => {
    change(labels, rule);
    return true;
  };
}

/** Sets the target label to a function of the source labels. */
function deriving(derive: (source: string, rule: CompiledRule) => string): Apply {
  return mutating((labels, rule) => {
    labels.set(rule.targetLabel, derive(joinSourceValues(labels, rule), rule));
  });
}

function replace(labels: LabelBuilder, rule: CompiledRule): void {
  const source = joinSourceValues(labels, rule);
  const template =
    rule.expandsLabels === true
      ? rule.replacement.replaceAll(/\{\{(.*?)\}\}/gsu, (_, name: string) => labels.get(name))
      : rule.replacement;
  const label = template === rule.replacement ? rule.rewritten(source) : rule.rewrite(source, template);
  if (label !== null) labels.set(label.name, label.value);
}

function replaceEach(text: string, { match, expand, replacement }: CompiledRule): string {
  const matcher = match(text);
  if (matcher === undefined) return text;
  let replaced = '';
  let end = 0;
  do {
    replaced += text.slice(end, matcher.start()) + expand(replacement, matcher);
    end = matcher.end();
  } while (matcher.find());
  return replaced + text.slice(end);
}

function areEqual(labels: LabelBuilder, { sourceLabels }: CompiledRule): boolean {
  return new Set(sourceLabels.map((name) => labels.get(name))).size === 1;
}

function containsAll(labels: LabelBuilder, { sourceLabels, targetLabel }: CompiledRule): boolean {
  const value = labels.get(targetLabel);
  return sourceLabels.every((name) => value.includes(labels.get(name)));
}

function joinSourceValues(labels: LabelBuilder, { sourceLabels, separator }: CompiledRule): string {
  // A label's own text already has its hash, which the caches need.
  if (sourceLabels.length === 1) return labels.get(sourceLabels[0] ?? '');
  return sourceLabels.map((name) => labels.get(name)).join(separator);
}
