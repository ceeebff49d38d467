import { describe, expect, it } from '@jest/globals';

import { readRuleFile, type RuleFileOutcome } from '../../src/files/read-rule-file.ts';

const DEFAULTS = { intervalMs: 60_000, queryOffsetMs: 0 };

function readWith(groupKey: string): RuleFileOutcome {
  return readRuleFile(`groups:\n- name: a\n  ${groupKey}\n  rules: [{ record: x, expr: up }]`, 'f', DEFAULTS);
}

describe('keys of other rulers', () => {
  it.each([
    'partial_response_strategy: warn',
    'align_evaluation_time_on_interval: true',
    'source_tenants: []',
    'type: prometheus',
    'concurrency: 4',
    'eval_offset: 0s',
    'params: { nocache: ["1"] }',
  ])('%s is passed over with a warning', (key) => {
    const warnings = [{ line: 3, column: 3, message: expect.stringContaining(key.split(':')[0] ?? '') }];
    expect(JSON.stringify({ ...readWith(key), warnings: [] })).toBe(JSON.stringify(readWith('')));
    expect(readWith(key)).toMatchObject({ warnings });
  });

  it.each([
    ['source_tenants: [a, b]', 'source_tenants (Mimir) is not supported: it reads several tenants'],
    ['type: graphite', 'type (vmalert) is not supported'],
    ['eval_offset: 10m', 'eval_offset (vmalert) is not supported'],
    ['tenant: "1:2"', 'tenant (vmalert) is not supported'],
    ['headers: ["AccountID: 1"]', 'headers (vmalert) is not supported'],
    ['params: { nocache: ["1"], extra_label: [env=dev] }', 'no query that extra_label could change'],
    ['partial_response: warn', 'field partial_response not found in a group'],
  ])('%s is refused by name', (key, message) => {
    const problems = [{ line: 3, column: 3, message: expect.stringContaining(message) }];
    expect(readWith(key)).toEqual({ ok: false, problems });
  });

  it.each(['evaluation_delay', 'eval_delay'])('%s is the query offset', (key) => {
    expect(readWith(`${key}: 2m`)).toMatchObject({ groups: [{ queryOffsetMs: 120_000 }], warnings: [] });
  });

  it('get one warning for the whole file', () => {
    const group = (name: string): string =>
      `- { name: ${name}, partial_response_strategy: abort, rules: [{ alert: A, expr: up, debug: true }] }`;
    const names = 'namespace (Mimir), partial_response_strategy (Thanos), debug (vmalert)';
    expect(readRuleFile(`namespace: n\ngroups:\n${group('a')}\n${group('b')}`, 'f', DEFAULTS)).toMatchObject({
      warnings: [{ line: 1, message: `keys of other rulers are passed over, which changes no result: ${names}` }],
    });
  });
});
