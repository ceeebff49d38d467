/** A rule file that Prometheus refuses. */
export interface BadRuleFile {
  readonly name: string;
  readonly text: string;
  /** Both promtool's and Tandem's messages contain these. `line` is checked only for Tandem. */
  readonly says: readonly string[];
  readonly line: number;
}

/** Builds a group with one rule, which starts at line 4. */
function rule(...lines: readonly string[]): string {
  return [
    'groups:',
    '- name: a',
    '  rules:',
    ...lines.map((line, index) => `  ${index === 0 ? '- ' : '  '}${line}`),
  ].join('\n');
}

export const BAD_RULE_FILES: readonly BadRuleFile[] = [
  { name: 'no YAML', text: 'groups: [', says: ['yaml: '], line: 1 },
  { name: 'an unknown key', text: 'groups: []\nrule: 1', says: ['field rule not found in'], line: 2 },
  {
    name: 'an unknown key of a group',
    text: 'groups:\n- name: a\n  every: 1m',
    says: ['field every not found in'],
    line: 3,
  },
  {
    name: 'an unknown key of a rule',
    text: rule('record: x', 'expr: y', 'labelz: {}'),
    says: ['field labelz not found in'],
    line: 6,
  },
  { name: 'a list where a map is meant', text: 'groups:\n- - a', says: ['cannot unmarshal !!seq into'], line: 2 },
  {
    name: 'an invalid interval',
    text: 'groups:\n- name: a\n  interval: soon',
    says: ['not a valid duration string: "soon"'],
    line: 3,
  },
  {
    name: 'a limit that is not a number',
    text: 'groups:\n- name: a\n  limit: many',
    says: ['cannot unmarshal !!str `many` into'],
    line: 3,
  },
  { name: 'a group without a name', text: 'groups:\n- rules: []', says: ['Groupname must not be empty'], line: 2 },
  {
    name: 'a duplicate group',
    text: 'groups:\n- name: a\n- name: a',
    says: ['groupname: "a" is repeated in the same file'],
    line: 3,
  },
  {
    name: 'a group with a label without a name',
    text: 'groups:\n- name: a\n  labels: {"": b}',
    says: ['invalid label name: '],
    line: 3,
  },
  {
    name: 'a rule that records and alerts',
    text: rule('record: x', 'alert: y', 'expr: z'),
    says: ['group "a", rule 1, "y": only one of \'record\' and \'alert\' must be set'],
    line: 4,
  },
  {
    name: 'a rule that does neither',
    text: rule('expr: z'),
    says: ['group "a", rule 1, "": one of \'record\' or \'alert\' must be set'],
    line: 4,
  },
  {
    name: 'a rule without an expression',
    text: rule('record: x'),
    says: ['rule 1, "x": field \'expr\' must be set in rule'],
    line: 4,
  },
  {
    name: 'an expression that does not end',
    text: rule('record: x', 'expr: sum(y'),
    says: ['rule 1, "x": could not parse expression: 1:6: parse error: '],
    line: 5,
  },
  {
    name: 'an expression of wrong types',
    text: rule('record: x', 'expr: rate(y)'),
    says: ['1:6: parse error: expected type range vector in call to function "rate", got instant vector'],
    line: 5,
  },
  {
    name: 'an expression that is a range',
    text: rule('record: x', 'expr: sum(y[5m])'),
    says: ['expected type instant vector in aggregation expression, got range vector'],
    line: 5,
  },
  {
    name: 'an alert with an invalid expression',
    text: rule('alert: x', 'expr: "up =="'),
    says: ['rule 1, "x": could not parse expression: 1:6: parse error: unexpected end of input'],
    line: 5,
  },
  {
    name: 'a function that does not exist',
    text: rule('record: x', 'expr: sort_by_name(y, "a")'),
    says: ['unknown function with name "sort_by_name"'],
    line: 5,
  },
  {
    name: 'a record with braces',
    text: rule('record: x{a="b"}', 'expr: y'),
    says: ['braces present in the recording rule name; should it be in expr?: x{a="b"}'],
    line: 4,
  },
  {
    name: 'a record that waits',
    text: rule('record: x', 'expr: y', 'for: 1m'),
    says: ["invalid field 'for' in recording rule"],
    line: 6,
  },
  {
    name: 'a record that keeps firing',
    text: rule('record: x', 'expr: y', 'keep_firing_for: 1m'),
    says: ["invalid field 'keep_firing_for' in recording rule"],
    line: 6,
  },
  {
    name: 'a record with annotations',
    text: rule('record: x', 'expr: y', 'annotations: {a: b}'),
    says: ["invalid field 'annotations' in recording rule"],
    line: 6,
  },
  {
    name: 'a label that would be the name',
    text: rule('record: x', 'expr: y', 'labels: {__name__: z}'),
    says: ['rule 1, "x": invalid label name: __name__'],
    line: 6,
  },
  {
    name: 'an annotation without a name',
    text: rule('alert: x', 'expr: y', 'annotations: {"": b}'),
    says: ['rule 1, "x": invalid annotation name: '],
    line: 6,
  },
  {
    name: 'an invalid template',
    text: rule('alert: x', 'expr: y', 'annotations: {a: "{{ $labels.job"}'),
    says: ['annotation "a": template: ', 'unclosed action'],
    line: 6,
  },
  {
    name: 'a template with an unknown function',
    text: rule('alert: x', 'expr: y', 'labels: {a: "{{ toJson . }}"}'),
    says: ['label "a": template: ', 'function "toJson" not defined'],
    line: 6,
  },
  {
    name: 'a template with an unknown variable',
    text: rule('alert: x', 'expr: y', 'labels: {a: "{{ $label }}"}'),
    says: ['undefined variable "$label"'],
    line: 6,
  },
  {
    name: 'several faults at once',
    text: rule('record: x{}', 'expr: y+', 'for: 1m'),
    says: ['could not parse expression', 'braces present', "invalid field 'for'"],
    line: 4,
  },
];

/** Rule files that Prometheus accepts. */
export const GOOD_RULE_FILES: readonly { readonly name: string; readonly text: string }[] = [
  { name: 'nothing', text: '' },
  { name: 'no groups', text: 'groups:' },
  { name: 'groups without rules', text: 'groups:\n- name: a\n- name: b\n  rules: []' },
  { name: 'items that are empty', text: 'groups:\n-\n- name: a\n  rules:\n  -\n  - {record: x, expr: y}' },
  {
    name: 'all keys',
    text: 'groups:\n- name: a\n  interval: 30s\n  query_offset: 1m\n  limit: 10\n  labels: {team: a}\n  rules:\n  - {record: x, expr: y, labels: {a: b}}\n  - {alert: x, expr: y, for: 5m, keep_firing_for: 1m, labels: {a: "{{ $value | humanize }}"}, annotations: {b: "{{ $labels.job }}"}}',
  },
  {
    name: 'zeros',
    text: 'groups:\n- name: a\n  interval: 0s\n  limit: -1\n  rules:\n  - {record: x, expr: y, for: 0s, keep_firing_for: 0s}',
  },
  {
    name: 'names in UTF-8',
    text: 'groups:\n- name: ä\n  rules:\n  - {record: "größe in m", expr: \'{"länge in m", "a b"="c"}\', labels: {"a b": c}}',
  },
  { name: 'an anchor', text: 'groups:\n- name: a\n  rules:\n  - &x {record: x, expr: y}\n  - {<<: *x, record: z}' },
  {
    name: 'an expression in several lines',
    text: 'groups:\n- name: a\n  rules:\n  - record: x\n    expr: |\n      sum by (job) ( # all\n        rate(y[5m])\n      ) / on () group_left ()\n        count(z offset 5m)',
  },
  {
    name: 'rules that cannot be computed on the stream',
    text: 'groups:\n- name: a\n  rules:\n  - {record: x, expr: "quantile_over_time(0.9, y[30d])"}\n  - {record: z, expr: "y @ 5"}',
  },
];
