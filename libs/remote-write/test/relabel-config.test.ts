import { expect, test } from '@jest/globals';
import { formatProblem, parseConfig, printConfig, section } from '@tandem/runtime/config';

import { relabelConfigs, relabelingOf } from '../src/relabel-config/index.ts';

const schema = section({ rules: relabelConfigs });
const parse = (text: string) =>
  parseConfig(schema, { text, file: 'tandem.yaml', argv: [], env: { host: 'from the environment', REGION: 'eu' } });

/** Returns the labels that the rules make of `a="Straße:80"`, or the problems of the configuration. */
function apply(rules: string): string | undefined {
  const parsed = parse(`rules: [${rules}]`);
  if (!parsed.ok) return parsed.problems.map(formatProblem).join('\n');
  const labels = relabelingOf(parsed.config.rules)?.([{ name: 'a', value: 'Straße:80' }]);
  return labels?.map(({ name, value }) => `${name}=${value}`).join(' ');
}

test.each([
  ['{ source_labels: [a, a], target_label: a }', 'a=Straße:80;Straße:80'],
  ['{ source_labels: [a], regex: "(?P<host>.+):(.+)", target_label: a, replacement: "${2}${host}" }', 'a=80Straße'],
  ['{ source_labels: [a], target_label: a, replacement: "$${1}$01$1x{{a}}" }', 'a=${1}{{a}}'],
  ['{ target_label: a, replacement: 1.10 }, { target_label: 007, replacement: True }', '007=True a=1.10'],
  ['{ <<: &one { replacement: 1.0 }, target_label: a }, { <<: *one, target_label: b }', 'a=1.0 b=1.0'],
  ['{ source_labels: [a], target_label: a, replacement: }, { target_label: b, replacement: x }', 'b=x'],
  ['{ action: UpperCase, source_labels: [a], target_label: a }', 'a=STRAßE:80'],
  ['{ action: labeldrop, separator: ";", replacement: $1 }', undefined],
])('%s gives %s', (rules, expected) => {
  expect(apply(rules)).toBe(expected);
});

test.each([
  ['{ action: dorp }', 'action: expected one of replace, keep, drop'],
  ['{ action: replace_all }', 'action: expected one of'],
  ['{}', 'target_label: the replace action needs a target_label'],
  ['{ action: hashmod, target_label: a, modulus: 0 }', 'modulus: the hashmod action needs a modulus'],
  ['{ action: labelmap, replacement: "" }', 'replacement: the labelmap action needs a replacement'],
  ['{ action: labeldrop, source_labels: [] }', 'source_labels: the labeldrop action takes no source_labels'],
  ['{ action: keepequal, target_label: a, regex: x }', 'regex: the keepequal action takes no regex'],
  ['{ action: lowercase, target_label: a, replacement: x }', 'replacement: the lowercase action takes no replacement'],
  ['{ action: drop, source_labels: [""] }', 'source_labels[0]: expected text that is not empty'],
  ['{ action: drop, regex: "(?!a)" }', 'regex: error parsing regexp'],
  ['{ action: keep, regex: "${REGION}" }', 'regex: environment variables are not expanded'],
  ['{ target_label: a, replacement: "${REGION}" }', 'replacement: the regex has no group named REGION'],
])('%s is refused with its position', (rules, message) => {
  expect(apply(rules)).toMatch(/^tandem.yaml:1:\d+/u);
  expect(apply(rules)).toContain(`rules[0].${message}`);
});

test('printed rules can be read again', () => {
  const parsed = parse('rules: [{ action: keepequal, target_label: a }, { target_label: 1.0, replacement: "${1}" }]');
  if (!parsed.ok) throw new Error('the rules are refused');
  expect(parse(printConfig(schema, parsed.config))).toEqual({ ...parsed, sourceOf: expect.any(Function) });
});
