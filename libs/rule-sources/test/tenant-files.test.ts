import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';
import { parseConfig, section } from '@tandem/runtime/config';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { tempDir } from '@tandem/testing';

import { type RuleSetKeys, ruleSetKeys } from '../src/config/set-keys.ts';
import { hasRuleSets, isReloadedSetKey, mayBringLongWindows } from '../src/sets/sources.ts';
import { TENANT_FILES } from '../src/sets/tenant-files.ts';

const folder = tempDir('tenant-files');
afterAll(() => folder.remove());

function keysOf(rollup: object): RuleSetKeys {
  const parsed = parseConfig(section(ruleSetKeys), { text: JSON.stringify(rollup), file: 'test', argv: [], env: {} });
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems));
  return parsed.config;
}

/** Opens the source for one file, and returns what polls it. */
function follow(file: string): () => unknown {
  const keys = keysOf({ tenants: [{ tenant: 'a', rule_files: [file] }] });
  const list = TENANT_FILES.open(keys, { signal: new AbortController().signal, logger: NO_LOGGER });
  return () => list(keys);
}

test('a file is offered once two polls agree, so that a half-written one is not', () => {
  const file = join(folder.path, 'rules.yml');
  const poll = follow(file);
  writeFileSync(file, 'groups:');
  expect(poll()).toMatchObject([{ state: 'pending' }]);
  writeFileSync(file, 'groups: []');
  expect(poll()).toMatchObject([{ state: 'pending' }]);
  expect(poll()).toMatchObject([{ state: 'listed', offers: [{ tenant: 'a', text: 'groups: []' }] }]);
});

test('the rules of a pattern end with its last file', () => {
  const file = join(folder.path, 'last.yaml');
  const poll = follow(join(folder.path, '*.yaml'));
  writeFileSync(file, 'groups: []');
  poll();
  rmSync(file);
  poll();
  expect(poll()).toMatchObject([{ state: 'listed', offers: [] }]);
});

test('a pattern that has never had files fails, so that its rules go on', () => {
  const poll = follow(join(folder.path, 'unmounted/*.yml'));
  poll();
  expect(poll()).toMatchObject([{ state: 'failed', problem: expect.stringContaining('there is no file') }]);
});

test.each([
  [{}, false, false],
  [{ tenants: [{ tenant: 'a' }] }, false, false],
  [{ tenants: [{ tenant: 'a', rule_files: ['a.yml'] }] }, true, false],
  [{ kubernetes: { rule_selector: {} } }, true, true],
])('%j needs the topic of rule sets: %s, and those of long windows: %s', (rollup, ...expected) => {
  const keys = keysOf(rollup);
  expect([hasRuleSets(keys), mayBringLongWindows(keys)]).toEqual(expected);
});

test.each([
  ['rollup.tenants', true],
  ['rollup.tenants[0].rule_files', true],
  ['rollup.tenant_limits.max_rules', true],
  ['rollup.kubernetes.rule_selector', false],
  ['ingest.tenants', false],
])('a reload applies %s: %s', (path, expected) => {
  expect(isReloadedSetKey(path)).toBe(expected);
});
