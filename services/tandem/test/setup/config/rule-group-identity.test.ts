import { writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';
import { readRules } from '@tandem/rule-sources';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { tempDir } from '@tandem/testing';

import { configFromText } from '../../../src/setup/config/load.ts';

const folder = tempDir('rule-groups');
afterAll(() => folder.remove());

test('rule group IDs do not depend on the working directory', () => {
  const file = join(folder.path, 'rules.yml');
  writeFileSync(file, 'groups: [{ name: jobs, rules: [{ record: up:sum, expr: sum(up) }] }]');
  const groupsOf = (ruleFile: string): readonly string[] =>
    readRules(configFromText(`rollup: { rule_files: ["${ruleFile}"] }`), NO_LOGGER).groups.map(({ id }) => id);
  expect(groupsOf(relative(process.cwd(), file))).toEqual(groupsOf(file));
  expect(groupsOf(file)).toHaveLength(1);
});
