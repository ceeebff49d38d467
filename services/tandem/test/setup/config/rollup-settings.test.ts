import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, describe, expect, it } from '@jest/globals';
import { ruleConfigOf } from '@tandem/rollup/setup';
import { readRules } from '@tandem/rule-sources';
import type { RuleConfig } from '@tandem/rule-sources/config';
import { tempDir } from '@tandem/testing';

import { configFromText } from '../../../src/setup/config/load.ts';
import { forwardSettings } from '../../../src/setup/config/service-settings.ts';

const dir = tempDir('rollup-settings');
afterAll(() => dir.remove());

const TARGETS = 'forward: { targets: [{ name: store, url: "http://store/write" }] }';

/** A configuration with a file of aggregations, and a rule. */
function configOf(
  aggregations: string,
  { expr = 'sum(x)', rollup = '', rest = '' } = {},
): ReturnType<typeof configFromText> {
  const [rules, aggregation] = ['rules.yml', 'aggregation.yml'].map((name) => path.join(dir.path, name)) as [
    string,
    string,
  ];
  writeFileSync(rules, JSON.stringify({ groups: [{ name: 'a', rules: [{ record: 'r', expr }] }] }));
  writeFileSync(aggregation, aggregations);
  return configFromText(`
rollup: { rule_files: ["${rules}"], stream_aggregation_files: ["${aggregation}"]${rollup} }
${rest}`);
}

function groupsOf(config: ReturnType<typeof configFromText>, warnings: string[] = []): readonly string[] {
  const warn = ({ reason }: { readonly reason: string }): void => void warnings.push(reason);
  return readRules(config, { warn }).groups.map(({ group }) => group.name);
}

it('plans the same rules from what is sent to their thread, even if a file has changed since', () => {
  const alerting = 'alerting: { external_labels: { site: eu }, external_url: "http://alerts/" }';
  const whole = configOf('[{ interval: 1m, outputs: [total] }]', {
    rollup: `, per_cluster: { groups: [a] }, ${alerting}`,
    rest: 'dedup: { overrides: [{ tenant: t, cluster_label: prometheus }] }',
  });
  const summaryOf = (config: RuleConfig): unknown => {
    const { groups, external } = readRules(config, { warn: () => undefined });
    return [groups.map(({ id, group }) => [id, group.perCluster]), external];
  };
  const expected = summaryOf(whole);
  const sent = ruleConfigOf(whole);
  expect(summaryOf(sent)).toEqual(expected);
  configOf('[]', { expr: 'max(x)' });
  expect(summaryOf(structuredClone(sent))).toEqual(expected);
});

describe('rollup.per_cluster', () => {
  const labelsOf = (setting: string, rest = ''): unknown =>
    readRules(configOf('[]', { rollup: `, per_cluster: ${setting}`, rest }), { warn: () => undefined }).groups[0]?.group
      .perCluster;

  it('selects files or groups, with the configured cluster labels', () => {
    const dedup = 'dedup: { cluster_label: site, overrides: [{ tenant: t, cluster_label: prometheus }] }';
    expect(labelsOf('{}')).toBeUndefined();
    expect(labelsOf('{ groups: [a] }')).toEqual({ general: 'cluster', ofTenants: [] });
    expect(labelsOf(`{ files: ["${dir.path}/r*.yml"] }`, dedup)).toEqual({
      general: 'site',
      ofTenants: [{ tenant: 't', label: 'prometheus' }],
    });
  });

  it.each([
    ['{ groups: [b] }', 'rollup.per_cluster.groups: no rule file has a group "b"'],
    ['{ files: [nowhere.yml] }', 'rollup.per_cluster.files: there is no file'],
    [`{ files: ["${dir.path}/*.yml"] }`, 'aggregation.yml is not among rollup.rule_files'],
  ])('rejects an entry that selects no rules: %#', (setting, problem) => {
    expect(() => labelsOf(setting)).toThrow(problem);
  });
});

describe('configured stream aggregations', () => {
  it('are computed alongside the rules and forwarded', () => {
    const config = configOf('- {name: one, interval: 1m, outputs: [max]}', { rest: TARGETS });
    expect(groupsOf(config)).toEqual(['a', '#1 one']);
    expect(forwardSettings(config).topics.sources).toHaveLength(2);
  });

  it('fail startup or are skipped if they cannot be computed', () => {
    const entries =
      '- {interval: 1m, outputs: [count_samples], keep_metric_names: true}\n- {interval: 1m, outputs: [max]}';
    const reason = 'aggregation.yml:1:44: #1: keep_metric_names: the stores already get the input under these names';
    expect(() => groupsOf(configOf(entries, { rest: TARGETS }))).toThrow(reason);
    const warnings: string[] = [];
    expect(groupsOf(configOf(entries, { rest: TARGETS, rollup: ', unsupported: skip' }), warnings)).toEqual([
      'a',
      '#2',
    ]);
    expect(warnings).toEqual([expect.stringContaining(reason)]);
    expect(groupsOf(configOf(entries))).toEqual(['a', '#1', '#2']);
  });

  it('fail startup if a file is invalid', () => {
    expect(() => groupsOf(configOf('- {interval: 1m}'))).toThrow(
      'aggregation.yml:1:3: #1: outputs: expected at least one',
    );
  });

  it('do not hide a metric from rules if they keep its name', () => {
    const entry = '- {match: http_requests_total, interval: 1m, outputs: [max], keep_metric_names: true}';
    expect(groupsOf(configOf(entry, { expr: 'rate(http_requests_total[5m])' }))).toEqual(['a', '#1']);
  });

  it('cannot be read by rules', () => {
    const config = configOf('- {interval: 1m, by: [job], outputs: [total]}', { expr: 'sum(x:1m_by_job_total)' });
    expect(() => groupsOf(config)).toThrow('"x:1m_by_job_total" is recorded by a stream aggregation');
  });
});

describe('alerting rules', () => {
  const RECORDING = { record: 'r', expr: 'count(ALERTS)' };
  const ALERTING = { alert: 'A', expr: 'x', annotations: { text: '{{ query $labels.text }}' } };

  function read(rules: readonly object[], enabled?: boolean): { ids: readonly string[]; warnings: readonly string[] } {
    const file = path.join(dir.path, 'alerting.yml');
    writeFileSync(file, JSON.stringify({ groups: [{ name: 'a', rules }] }));
    const config = configFromText(JSON.stringify({ rollup: { rule_files: [file], alerting: { enabled } } }));
    const warnings: string[] = [];
    const warn = ({ reason }: { readonly reason: string }, message: string): void =>
      void warnings.push(`${message}: ${reason}`);
    return { ids: readRules(config, { warn }).groups.map(({ id }) => id), warnings };
  }

  it('are passed over if they are disabled, and leave the id of their group as it is without them', () => {
    expect(read([ALERTING, RECORDING, ALERTING], false)).toEqual({ ids: read([RECORDING]).ids, warnings: [] });
  });

  it('run once they are enabled, with a warning for a query that cannot be planned', () => {
    const { ids, warnings } = read([ALERTING, RECORDING], true);
    expect(ids).not.toEqual(read([RECORDING], true).ids);
    expect(warnings).toEqual([expect.stringContaining('a query in a template will yield an error: alert "A"')]);
  });
});
