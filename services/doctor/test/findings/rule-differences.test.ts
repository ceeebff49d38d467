import { gzipSync } from 'node:zlib';

import { describe, expect, test } from '@jest/globals';
import type { Instance } from '@tandem/admin/status/instances';
import { instanceOf } from '@tandem/admin/test/reports';

import { ruleDifferenceFindings } from '../../src/findings/rule-differences.ts';

function rollup(name: string, file: string, ...hashes: readonly string[]): Instance {
  const fields = { id: name, url: `http://${name}`, rules: gzipSync(JSON.stringify([{ file }])) };
  return instanceOf({ tandem_rollup_rules_info: hashes.map((hash) => ({ labels: { hash } })) }, fields);
}

const ONE = rollup('one', '/etc/a.yml', '1');

test.each<[string, readonly Instance[], RegExp]>([
  [
    'a file at two paths',
    [ONE, rollup('two', '/srv/a.yml', '2')],
    /Only http:..one has .etc.a.yml. Only http:..two has .srv/u,
  ],
  ['a file with two contents', [ONE, rollup('two', '/etc/a.yml', '2')], /Compare those of http:..one and http:..two/u],
])('%s fails', (_, instances, remedy) => {
  expect(ruleDifferenceFindings(instances)).toMatchObject([
    { health: 'failing', remedy: expect.stringMatching(remedy) },
  ]);
});

test.each<[string, readonly Instance[]]>([
  ['the same rules', [ONE, rollup('two', '/etc/a.yml', '1')]],
  ['other rules in an instance that has died', [ONE, { ...rollup('two', '/etc/a.yml', '2'), isSilent: true }]],
  ['an earlier version, which has no hash', [ONE, rollup('two', '/etc/a.yml')]],
  ['a reload that has reached only some threads', [rollup('one', '/etc/a.yml', '1', '2')]],
])('%s is no finding', (_, instances) => {
  expect(ruleDifferenceFindings(instances)).toEqual([]);
});

test('files that differ are a warning while all instances run the same rules', () => {
  const reading = (hash: string): Instance =>
    instanceOf({ tandem_rollup_rule_files_info: [{ labels: { hash } }] }, { id: hash, url: `http://${hash}` });
  expect(ruleDifferenceFindings([reading('one'), reading('two')])).toMatchObject([
    { health: 'warning', remedy: expect.stringMatching(/http:..one and http:..two/u) },
  ]);
});

describe.each(['tandem_rollup_rules_info', 'tandem_rollup_rule_files_info'])('a new hash in %s', (metric) => {
  const since = (hash: string, seconds: number): Instance =>
    instanceOf({ [metric]: [{ labels: { hash }, quiet: seconds }] }, { id: hash, url: `http://${hash}` });

  test.each<[string, readonly Instance[], number]>([
    ['is no finding while the others may yet report it', [since('old', 600), since('new', 14)], 0],
    ['is a finding once they have had the time', [since('old', 600), since('new', 15)], 1],
    ['hides no difference between the others', [since('new', 0), since('old', 600), since('older', 900)], 1],
  ])('%s', (_, instances, findings) => {
    expect(ruleDifferenceFindings(instances)).toHaveLength(findings);
  });
});
