import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, describe, expect, it } from '@jest/globals';
import { tempDir } from '@tandem/testing';

import { type CheckedRule, checkRuleFiles, rulesReport } from '../../src/check/rules.ts';
import { BAD_RULE_FILES, GOOD_RULE_FILES } from './rule-files.ts';

const dir = tempDir('check-rules');
afterAll(() => dir.remove());

const CHECK = { defaults: { intervalMs: 60_000, queryOffsetMs: 0 }, maxWindowMs: 3_600_000 };

function check(text: string): {
  readonly problems: readonly string[];
  readonly rules: readonly CheckedRule[];
  readonly report: string;
} {
  const file = path.join(dir.path, 'rules.yml');
  writeFileSync(file, text);
  const [checked] = checkRuleFiles([file], CHECK);
  if (checked === undefined) throw new Error('nothing was checked');
  return { ...checked, report: rulesReport({ ...checked, file: 'rules.yml' }) };
}

function recording(rules: Readonly<Record<string, string>>): string {
  return JSON.stringify({
    groups: [{ name: 'a', rules: Object.entries(rules).map(([record, expr]) => ({ record, expr })) }],
  });
}

function warningsOf(rules: Readonly<Record<string, string>>, name: string): string {
  return check(recording(rules))
    .rules.filter((rule) => rule.name === name)
    .flatMap(({ warnings }) => warnings)
    .join('\n');
}

describe('a rule file that Prometheus rejects', () => {
  it.each(BAD_RULE_FILES)('is rejected with the position of the error: $name', ({ text, says, line }) => {
    const { problems } = check(text);
    for (const said of says) expect(problems.join('\n')).toContain(said);
    expect(problems.map((problem) => Number.parseInt(problem, 10))).toContain(line);
  });

  it('is rejected if it cannot be read', () => {
    const [checked] = checkRuleFiles([path.join(dir.path, 'nothing.yml')], CHECK);
    expect(checked?.problems.join()).toContain('ENOENT');
  });
});

describe('a rule file that Prometheus accepts', () => {
  it.each(GOOD_RULE_FILES)('is accepted: $name', ({ text }) => {
    expect(check(text).problems).toEqual([]);
  });
});

describe('the report on a rule', () => {
  it('shows whether it is computed on the stream, and points to the reason if not', () => {
    const { report } = check(`groups:
- name: node
  rules:
  - {record: "job:cpu:rate5m", expr: "sum by (job) (rate(cpu[5m]))"}
  - record: job:cpu:max1h
    expr: |
      max by (job) (
        max_over_time(cpu[1h] @ 5)
      )
  - {alert: Down, expr: "up == 0"}
`);
    expect(report).toBe(`Checking rules.yml
  SUCCESS: 3 rules found
rules.yml:4: group "node", "job:cpu:rate5m": on the stream
rules.yml:6: group "node", "job:cpu:max1h": not on the stream: 2:17: the @ modifier is not computed on the stream: use an offset, or evaluate this rule in a Prometheus
      max_over_time(cpu[1h] @ 5)
                    ^^^^^^^^^^^
rules.yml:10: group "node", "Down": left to Prometheus: an alerting rule
`);
  });

  it('accepts long windows and subqueries', () => {
    const { rules } = check(recording({ x: 'sum(rate(y[30d]))', z: 'max_over_time(sum(y)[1d:5m])' }));
    expect(rules.map(({ verdict }) => verdict)).toEqual(['streamed', 'streamed']);
  });
});

describe('warnings about a rule that', () => {
  it.each([
    ['rate(y[5m])', true],
    ['sum without (instance) (y)', false],
    ['sum by (job) (y)', false],
    ['topk(3, y)', true],
    ['y{instance=""}', false],
    ['y / on (job) group_left () sum by (job) (z)', true],
    ['sum by (job) (y) / on (job) group_right () z', true],
    ['y / on (job) z', false],
    ['y / ignoring (instance) z', false],
    ['sum(y) or z', true],
    ['vector(1) * 2', false],
    ['sum by (job) (y) * on (job) group_left (instance) z', true],
  ])('keeps instance labels: %s: %p', (expr, isWarned) => {
    expect(warningsOf({ x: expr }, 'x').includes('keeps the label "instance"')).toBe(isWarned);
  });

  it('keeps them through the rules it reads', () => {
    expect(warningsOf({ x: 'rate(z[5m])', y: 'x > 1' }, 'y')).toContain('keeps the label "instance"');
    expect(warningsOf({ x: 'sum(z)', y: 'x > 1' }, 'y')).toBe('');
  });

  it('is the fourth tier', () => {
    const rules = { a: 'sum by (b, c, d) (z)', b: 'sum by (c, d) (a)', c: 'sum by (d) (b)', d: 'sum(c)' };
    expect(warningsOf(rules, 'c')).toBe('');
    expect(warningsOf(rules, 'd')).toContain('is tier 4 of rules that read rules (a → b → c → d)');
  });

  it('records the same series as another rule', () => {
    const rules = [
      { record: 'x', expr: 'sum(y)' },
      { record: 'x', expr: 'sum(z)' },
      { record: 'x', expr: 'sum(z)', labels: { a: 'b' } },
    ];
    const warnings = check(JSON.stringify({ groups: [{ name: 'a', rules }] })).rules.map(
      (rule) => rule.warnings.length,
    );
    expect(warnings).toEqual([0, 1, 0]);
  });
});
