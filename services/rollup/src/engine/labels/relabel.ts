import { compareText, compilePattern, type Label, type Outcome, success } from '@tandem/prometheus/series';

/** The supported actions of Prometheus and VictoriaMetrics. */
export const RELABEL_ACTIONS = [
  'replace',
  'replace_all',
  'keep',
  'drop',
  'keepequal',
  'dropequal',
  'keep_if_equal',
  'drop_if_equal',
  'keep_if_contains',
  'drop_if_contains',
  'labelmap',
  'labelmap_all',
  'labeldrop',
  'labelkeep',
  'lowercase',
  'uppercase',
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
}

/** Returns a series' new labels sorted by name, or `undefined` to drop the series. */
export type Relabeling = (labels: readonly Label[]) => readonly Label[] | undefined;

/** Actions that replace every match, so their regex is not anchored. */
const UNANCHORED_ACTIONS: ReadonlySet<string> = new Set(['replace_all', 'labelmap_all']);

/** Compiles one relabeling rule. Fails if its regex is invalid. */
export function createRelabeling(rule: RelabelRule): Outcome<Relabeling> {
  const compiled = compileRule(rule);
  if (!compiled.ok) return compiled;
  const { condition, action } = rule;
  return success((input) => {
    if (condition?.(input) === false) return action === 'keep' ? undefined : input;
    const labels = new Map(input.map(({ name, value }) => [name, value]));
    return APPLY[action](labels, compiled.value) ? toSortedLabels(labels) : undefined;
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
  return success({ ...rule, match, expand: createTemplateExpander(pattern) });
}

/** Removes empty labels, and drops the series if none remain. */
function toSortedLabels(labels: ReadonlyMap<string, string>): readonly Label[] | undefined {
  const nonEmpty = [...labels].filter(([name, value]) => name !== '' && value !== '');
  if (nonEmpty.length === 0) return undefined;
  return nonEmpty.map(([name, value]) => ({ name, value })).sort((a, b) => compareText(a.name, b.name));
}

/** A rule with its compiled regex. */
interface CompiledRule extends RelabelRule {
  /** Returns the first match, if any. */
  readonly match: (text: string) => Match | undefined;
  readonly expand: (template: string, match: Match) => string;
}

type Labels = Map<string, string>;

/** Modifies labels in place. Returns `false` to drop the series. */
type Apply = (labels: Labels, rule: CompiledRule) => boolean;

const APPLY: Readonly<Record<RelabelAction, Apply>> = {
  replace: mutating(replace),
  replace_all: mutating((labels, rule) => {
    const source = joinSourceValues(labels, rule);
    const value = replaceEach(source, rule);
    if (value !== source) labels.set(rule.targetLabel, value);
  }),
  keep: (labels, rule) => rule.match(joinSourceValues(labels, rule)) !== undefined,
  drop: (labels, rule) => rule.match(joinSourceValues(labels, rule)) === undefined,
  keepequal: (labels, rule) => joinSourceValues(labels, rule) === valueOf(labels, rule.targetLabel),
  dropequal: (labels, rule) => joinSourceValues(labels, rule) !== valueOf(labels, rule.targetLabel),
  keep_if_equal: areEqual,
  drop_if_equal: (labels, rule) => !areEqual(labels, rule),
  keep_if_contains: containsAll,
  drop_if_contains: (labels, rule) => !containsAll(labels, rule),
  labelmap: mutating((labels, rule) => {
    for (const [name, value] of [...labels]) {
      const match = rule.match(name);
      if (match !== undefined) labels.set(rule.expand(rule.replacement, match), value);
    }
  }),
  labelmap_all: mutating((labels, rule) => {
    const renamed = [...labels].map(([name, value]) => [replaceEach(name, rule), value] as const);
    labels.clear();
    for (const [name, value] of renamed) labels.set(name, value);
  }),
  labeldrop: mutating((labels, rule) => {
    for (const name of [...labels.keys()]) if (rule.match(name) !== undefined) labels.delete(name);
  }),
  labelkeep: mutating((labels, rule) => {
    for (const name of [...labels.keys()]) if (rule.match(name) === undefined) labels.delete(name);
  }),
  lowercase: mutating((labels, rule) => labels.set(rule.targetLabel, joinSourceValues(labels, rule).toLowerCase())),
  uppercase: mutating((labels, rule) => labels.set(rule.targetLabel, joinSourceValues(labels, rule).toUpperCase())),
};

function mutating(change: (labels: Labels, rule: CompiledRule) => unknown): Apply {
  return (labels, rule) => {
    change(labels, rule);
    return true;
  };
}

function replace(labels: Labels, rule: CompiledRule): void {
  const match = rule.match(joinSourceValues(labels, rule));
  if (match === undefined) return;
  // `{{label}}` is a VictoriaMetrics extension.
  const template = rule.replacement.replaceAll(/\{\{(.*?)\}\}/gsu, (_, name: string) => valueOf(labels, name));
  labels.set(rule.expand(rule.targetLabel, match), rule.expand(template, match));
}

function replaceEach(text: string, { match, expand, replacement }: CompiledRule): string {
  const matcher = match(text);
  if (matcher === undefined) return text;
  let [replaced, end] = ['', 0];
  do {
    replaced += text.slice(end, matcher.start()) + expand(replacement, matcher);
    end = matcher.end();
  } while (matcher.find());
  return replaced + text.slice(end);
}

function areEqual(labels: Labels, { sourceLabels }: CompiledRule): boolean {
  return new Set(sourceLabels.map((name) => valueOf(labels, name))).size === 1;
}

function containsAll(labels: Labels, { sourceLabels, targetLabel }: CompiledRule): boolean {
  const value = valueOf(labels, targetLabel);
  return sourceLabels.every((name) => value.includes(valueOf(labels, name)));
}

function joinSourceValues(labels: Labels, { sourceLabels, separator }: CompiledRule): string {
  return sourceLabels.map((name) => valueOf(labels, name)).join(separator);
}

function valueOf(labels: Labels, name: string): string {
  return labels.get(name) ?? '';
}

/** A compiled regular expression. */
type Pattern = Extract<ReturnType<typeof compilePattern>, { readonly ok: true }>['value'];
type Match = ReturnType<Pattern['matcher']>;

/** Returns a function that expands `$1` and `${name}` in a template like Go does. `$$` is a literal dollar sign. */
export function createTemplateExpander(pattern: Pattern): (template: string, match: Match) => string {
  const names = new Map(Object.entries(pattern.namedGroups()));
  const groups = pattern.groupCount();
  return (template, match) =>
    expand(template, (name) => {
      const group = /^\d+$/u.test(name) ? Number(name) : (names.get(name) ?? NaN);
      return group <= groups ? (match.group(group) ?? '') : '';
    });
}

/** `$name` matches the longest possible name. */
function expand(template: string, valueOf: (group: string) => string): string {
  return template.replaceAll(/\$(?:\$|(?<name>\w+)|\{(?<braced>\w+)\})/gu, (reference, ...rest) => {
    const { name, braced } = rest.at(-1) as Readonly<Record<string, string | undefined>>;
    const group = name ?? braced;
    return group === undefined ? reference.slice(1) : valueOf(group);
  });
}
