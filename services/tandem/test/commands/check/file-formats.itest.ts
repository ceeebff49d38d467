import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { runTandem, tempDir } from '@tandem/testing';

const GROUPS = 'groups: [{ name: g, rules: [{ record: "x:sum", expr: sum(x) }] }]\n';
const target = (tls: string): string =>
  `forward: { targets: [{ name: t, url: "https://127.0.0.1/", tls_config: { ${tls} } }] }`;

const FILES = {
  'latin1.yml': Buffer.from('# team\nteam: Müller\n', 'latin1'),
  'utf16.yml': Buffer.from(`\uFEFF${GROUPS}`, 'utf16le'),
  'marked.yml': `\uFEFF${GROUPS}`.replaceAll('\n', '\r\n'),
  'resource.yml': `apiVersion: monitoring.coreos.com/v1\nkind: PrometheusRule\nmetadata: { name: a }\nspec:\n  ${GROUPS}---\n`,
  'two.yml': `${GROUPS}---\n${GROUPS}`,
  'twice.yml': 'global: { external_labels: { cluster: a } }\nglobal: {}\n',
  'web.yml': 'basic_auth_users: { alice: horse }',
  'deep.yml': `receivers: [{ name: r }]\nroute: ${'{ receiver: r, routes: ['.repeat(1000)}${'] }'.repeat(1000)}`,
  'hook.yml':
    'route: { receiver: r }\nreceivers: [{ name: r, webhook_configs: [{ url: "https://127.0.0.1/", http_config: { tls_config: { ca_file: mount } } }] }]',
  'ca-directory.yaml': target('ca_file: mount'),
  'ca-text.yaml': target('ca_file: web.yml'),
  'mount/..2026/a.yml': GROUPS,
};

const folder = tempDir('saved-files');
beforeAll(() => {
  for (const directory of ['mount/..2026', 'empty']) mkdirSync(join(folder.path, directory), { recursive: true });
  for (const [name, content] of Object.entries(FILES)) writeFileSync(join(folder.path, name), content);
  symlinkSync('..2026', join(folder.path, 'mount/..data'));
  symlinkSync('..data/a.yml', join(folder.path, 'mount/a.yml'));
});
afterAll(() => folder.remove());

test.each([
  ['check alerts latin1.yml', 1, 'latin1.yml:2: the file is not in UTF-8'],
  ['check rules latin1.yml', 1, 'latin1.yml:2: the file is not in UTF-8'],
  ['check config latin1.yml', 2, 'latin1.yml:2: the file is not in UTF-8'],
  ['check config --rollup.stream-aggregation-files=latin1.yml', 2, 'latin1.yml:2: the file is not in UTF-8'],
  ['check rules utf16.yml', 1, 'utf16.yml:1: the file is not in UTF-8'],
  ['check rules marked.yml resource.yml mount', 0, '3 rules on the stream'],
  ['check rules two.yml', 0, 'WARNING: two.yml:2:1: the file has multiple YAML documents'],
  ['check config --rollup.rule-files=mount/*,mount,resource.yml,two.yml', 0, 'two.yml:2:1: the file has multiple'],
  ['check config --rollup.rule-files=empty', 0, /rollup.rule_files: no file matches .*empty/u],
  ['check config --web.config-file=web.yml', 2, 'basic_auth_users'],
  ['check config --alerts.config-file=hook.yml', 2, 'mount is a directory'],
  ['check config ca-directory.yaml', 2, /ca_file: .*mount is a directory/u],
  ['check config ca-text.yaml', 2, 'web.yml has no certificate'],
  ['check alerts deep.yml', 1, 'nested too deeply: the limit is 500 levels'],
  ['prometheus-config --base=twice.yml', 1, '2:1: key "global" already set'],
])('tandem %s exits with %i and says %s', async (line, code, says) => {
  const { exit, output } = await runTandem(line.split(' '), { cwd: folder.path });
  expect(output).toMatch(says);
  expect(exit.code).toBe(code);
});
