import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, describe, expect, test } from '@jest/globals';
import { tempDir } from '@tandem/testing';

import { checkConfig } from '../../../src/commands/check-config.ts';

const folder = tempDir('check-config');
afterAll(() => folder.remove());

function check(ruleFile: string, rules: string): Promise<number> {
  const file = join(folder.path, 'tandem.yaml');
  writeFileSync(file, `rollup: { rule_files: [${ruleFile}] }`);
  writeFileSync(join(folder.path, 'rules.yml'), rules);
  return checkConfig({ file, print: false }, { argv: [] });
}

function groupOf(expression: string): string {
  return `groups: [{ name: g, rules: [{ record: a, expr: '${expression}' }] }]`;
}

describe('tandem check config', () => {
  test('resolves rule files relative to the configuration', async () => {
    expect(await check('rules.yml', groupOf('sum(up)'))).toBe(0);
  });

  test.each([
    ['that are not there', 'other.yml', groupOf('sum(up)'), /rollup\.rule_files: there is no file .*other\.yml/u],
    ['that Prometheus refuses', 'rules.yml', groupOf('sum(up'), /rules\.yml:1:\d+: .*unexpected end of input/u],
    ['with a rule that cannot be computed', 'rules.yml', groupOf('up offset -1m'), /group "g", rule "a"/u],
  ])('rejects rule files %s, like startup does', async (_what, file, rules, says) => {
    await expect(check(file, rules)).rejects.toThrow(says);
  });
});

describe('alerting rules', () => {
  const ALERTMANAGERS = [{ static_configs: [{ targets: ['alertmanager:9093'] }] }];

  function checkAlerting(alerting: object, alerts: object = {}): Promise<number> {
    const file = join(folder.path, 'tandem.yaml');
    writeFileSync(file, JSON.stringify({ rollup: { rule_files: ['rules.yml'], alerting }, alerts }));
    writeFileSync(join(folder.path, 'rules.yml'), 'groups: [{ name: g, rules: [{ alert: Down, expr: up == 0 }] }]');
    writeFileSync(join(folder.path, 'routes.yml'), 'route: { receiver: team }\nreceivers: [{ name: team }]');
    return checkConfig({ file, print: false }, { argv: [] });
  }

  test.each([
    ['Tandem notifies', {}, { config_file: 'routes.yml' }],
    ['an Alertmanager is named', { alertmanagers: ALERTMANAGERS }, {}],
    ['the alerts service runs separately', { own_service: true }, {}],
    ['they are turned off', { enabled: false }, {}],
  ])('are accepted if %s', async (_when, alerting, alerts) => {
    expect(await checkAlerting(alerting, alerts)).toBe(0);
  });

  test.each([
    ['nothing says where their alerts go', {}, {}],
    ['they are only enabled', { enabled: true }, {}],
    ['their only destination is turned off', { own_service: false }, { config_file: 'routes.yml' }],
  ])('are refused with the missing line if %s', async (_when, alerting, alerts) => {
    await expect(checkAlerting(alerting, alerts)).rejects.toThrow(
      /rules\.yml: group "g": its alerting rules would page nobody.*alerts: \{ config_file: /su,
    );
  });
});
