import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';
import { formatYaml } from '@tandem/runtime/config/format-yaml';
import { runTandem, tempDir } from '@tandem/testing';

const folder = tempDir('cli-output');
afterAll(() => folder.remove());

async function run(...args: readonly string[]): Promise<{ readonly code: number | null; readonly output: string }> {
  const { exit, output } = await runTandem(args, { cwd: folder.path });
  return { code: exit.code, output };
}

test('-o table is the default, and -o json is --json, also among configuration flags', async () => {
  const command = ['partition-of', '--stream.partitions', '7', 'prod'];
  const plain = await run(...command);
  const json = await run(...command, '--json');
  expect(json.output).toContain('"key": "anonymous/prod"');
  expect(await run(...command, '-o', 'table')).toEqual(plain);
  expect(await run(...command.toSpliced(3, 0, '-o=json'))).toEqual(json);
  expect(await run(...command, '--output=json', '--json')).toEqual(json);
});

test.each([
  [['partition-of', 'a: b'], 'key: "anonymous/a: b"'],
  [['check', 'rules', 'rules.yml'], 'file: rules.yml'],
  [['check', 'stream-aggregation', 'aggregation.yml'], 'file: aggregation.yml'],
])('-o yaml prints the data of --json for %j', async (args, line) => {
  await writeFile(join(folder.path, 'rules.yml'), 'groups: [{ name: a, rules: [{ record: "a:b", expr: sum(up) }] }]');
  await writeFile(join(folder.path, 'aggregation.yml'), '[{ interval: 1m, outputs: [sum_samples] }]');
  const json = await run(...args, '--json');
  const yaml = await run(...args, '-o', 'yaml');
  expect(yaml).toEqual({ code: 0, output: `${formatYaml(JSON.parse(json.output))}\n` });
  expect(yaml.output).toContain(line);
});

test.each([
  [['ha', 'list', '-o', 'xml'], "argument 'xml' is invalid. Expected table, json or yaml."],
  [['ha', 'list', '--json', '-o', 'yaml'], '--json contradicts -o yaml'],
  [['ha', 'list', '-o', 'table', '--json'], '--json contradicts -o table'],
  [['ha', 'list', '-ojson', '-oyaml'], 'It contradicts -o json.'],
  [['help', 'ha', 'lst'], 'unknown command "lst": expected list, show'],
  [['help', 'configuration', 'kafka'], 'unknown section or key "kafka"'],
])('%j exits with 2 and says why', async (args, message) => {
  expect(await run(...args)).toEqual({ code: 2, output: expect.stringContaining(message) });
});

test.each([[['alerts']], [['ha', 'pin']]])('tandem help %j prints the same as --help', async (names) => {
  const help = await run('help', ...names);
  expect(help).toEqual({ code: 0, output: expect.stringContaining(`Example: tandem ${names.join(' ')} `) });
  expect(await run(...names, '--help')).toEqual(help);
});
