import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, describe, expect, it } from '@jest/globals';
import { perClusterAsIn } from '@tandem/rule-sources';
import { type CheckedRule, checkRuleFiles, rulesReport } from '@tandem/rule-tools';
import { tempDir } from '@tandem/testing';

import { configFromText } from '../../../src/setup/config/load.ts';
import { BAD_RULE_FILES, GOOD_RULE_FILES } from './rule-files.ts';

const dir = tempDir('check-rules');
afterAll(() => dir.remove());

const CHECK = { defaults: { intervalMs: 60_000, queryOffsetMs: 0 }, maxWindowMs: 3_600_000, scrapeIntervalMs: 15_000 };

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
rules.yml:4: group "node", "job:cpu:rate5m": on the stream, about 330 KiB of memory per 1000 series
rules.yml:6: group "node", "job:cpu:max1h": not on the stream: 2:17: the @ modifier is not computed on the stream: use an offset, or evaluate this rule in a Prometheus
      max_over_time(cpu[1h] @ 5)
                    ^^^^^^^^^^^
rules.yml:10: group "node", "Down": an alerting rule, on the stream, about 1.1 MiB of memory per 1000 series
`);
  });

  it.each([
    ['query $labels.text', '‹computed›: only the values of label matchers may be computed'],
    ['printf "%s{a=\'b\'}" $labels.metric | query', 'only the values of label matchers may be computed'],
    ['printf "{a=\'%s\'}" $labels.a | query', 'each selector must name its metric'],
    ['printf "absent(y{a=\'%s\'})" $labels.a | query', 'must not be in a subquery or under absent()'],
    ['query "y @ 5"', 'y @ 5: the @ modifier is not computed on the stream'],
    ['query "y{"', 'parse error'],
  ])('names the query of {{ %s }}, and lets its rule run', (action, problem) => {
    const rule = { alert: 'A', expr: 'x', annotations: { text: `{{ ${action} }}` } };
    const { rules } = check(JSON.stringify({ groups: [{ name: 'a', rules: [rule] }] }));
    expect(rules).toMatchObject([{ verdict: 'alerting', warnings: [expect.stringContaining(problem)] }]);
  });

  it.each([
    [{ expr: 'sum(b)' }, [expect.stringMatching(/^has the same name .*rules.yml:1: their alerts may collide$/u)]],
    [{ expr: 'sum(b)', labels: { severity: 'page' } }, []],
    [{ expr: 'sum(b)', alert: 'Other' }, []],
    [{ expr: 'b{job="b"}' }, []],
  ])('judges whether %j repeats an alerting rule', (second, warnings) => {
    const rules = [{ expr: 'sum(a)' }, second].map((rule) => ({ alert: 'A', ...rule }));
    expect(check(JSON.stringify({ groups: [{ name: 'a', rules }] })).rules).toMatchObject([
      { warnings: [] },
      { warnings },
    ]);
  });

  it('gives the size in the log for a long window', () => {
    const { report } = check(recording({ x: 'sum(rate(y[30d]))', z: 'vector(1)' }));
    expect(report).toContain('"x": on the stream, about 2.8 MiB of memory and 380 MiB in the log per 1000 series');
    expect(report).toContain('"z": on the stream, keeps no series');
  });

  it.each([
    ['y @ 5', 'use an offset'],
    ['max_over_time(y[1h:1m] @ 5)', 'use an offset'],
    ['y offset -5m', 'remove it'],
    ['quantile_over_time(0.9, y[30d])', 'use the subquery [30d:4m]'],
    ['sort_by_label(y, "a")', 'sort_by_label() is experimental'],
    ['max_over_time(sum(x)[1h:1m])', 'use a plain range'],
    ['max_over_time(y[1h:10ms])', 'must be 1s or longer'],
    ['y[5m]', 'such as last_over_time()'],
    ['"text"', 'give the rule a number'],
    ['label_replace(y, "", "", "a", "b")', 'name the label'],
    ['label_replace(y, "a", "", "a", "(")', 'RE2 syntax'],
  ])('says what to do about %s', (expr, remedy) => {
    const [rule] = check(recording({ x: expr })).rules;
    expect(rule?.refusal?.reason).toContain(remedy);
    expect(rule?.cost).toBeUndefined();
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

  it('are not given for a rule that is named as one per target', () => {
    const names = ['instance:y:rate5m', 'namespace_pod_container:y', 'job:node_y:rate5m', 'node_y'];
    expect(names.map((name) => warningsOf({ [name]: 'rate(y[5m])' }, name) !== '')).toEqual([false, false, true, true]);
  });

  it('are not given for the steps of an SLO that aggregate nothing', () => {
    const rules = { a: 'sum(rate(z[5m]))', b: 'avg_over_time(a[30d])', c: 'b / 0.001', d: '1 - c', e: 'max(d)' };
    expect(check(recording(rules)).rules.flatMap(({ warnings }) => warnings)).toEqual([]);
  });

  it.each([
    ['sum by (code)', 0],
    ['sum by (job)', 1],
  ])('shares its name with one that selects other codes: %s: %p', (sum, count) => {
    const rules = ['2..', '5..'].map((code) => ({ record: 'x', expr: `${sum} (y{code=~"${code}"})` }));
    const checked = check(JSON.stringify({ groups: [{ name: 'a', rules }] }));
    expect(checked.rules.flatMap(({ warnings }) => warnings)).toHaveLength(count);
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

describe('rollup.per_cluster', () => {
  const file = path.join(dir.path, 'clusters.yml');

  it.each([
    ['nothing', {}, false, ['streamed', 'streamed']],
    ['a group', { groups: ['b', 'elsewhere'] }, false, ['streamed', 'refused']],
    ['a file', { files: [path.join(dir.path, 'clu*.yml')] }, false, ['refused', 'refused']],
    ['everything, with --per-cluster', {}, true, ['refused', 'refused']],
  ])('can select %s', (_name, selected, isAll, verdicts) => {
    const groups = ['a', 'b'].map((name) => ({
      name,
      rules: [{ record: name, expr: 'sum(up)', labels: { cluster: 'x' } }],
    }));
    writeFileSync(file, JSON.stringify({ groups }));
    const config = configFromText(JSON.stringify({ rollup: { per_cluster: selected } }));
    const [checked] = checkRuleFiles([file], CHECK, perClusterAsIn(config, isAll));
    expect(checked?.rules.map(({ verdict }) => verdict)).toEqual(verdicts);
  });
});
