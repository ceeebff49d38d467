import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';

import { afterAll, describe, expect, test } from '@jest/globals';
import { freePort, launchTandem, runTandem, tempDir, until } from '@tandem/testing';

import { writeConfig } from '../../harness/stage/backend.ts';

const folder = tempDir('e2e-config');
afterAll(() => folder.remove());

const WRONG_KEYS = `
dedup:
  failover_timout: 3s
web:
  listen_adress: :9460
`;

const ROUTES = 'route: { receiver: a }\nreceivers: [{ name: a }]\n';

describe('an invalid configuration', () => {
  const commands = ['up', 'ingest', 'dedup', 'forward', 'topics create', 'check config'];

  test.each(commands)('tandem %s exits with 2, names the line and key, and suggests a correction', async (command) => {
    const file = await writeConfig(folder, WRONG_KEYS);
    const { exit, output } = await runTandem([...command.split(' '), `--config.file=${file}`], { cwd: folder.path });
    expect(exit.code).toBe(2);
    expect(output).toContain(`${file}:3:3: unknown key "failover_timout" in dedup: did you mean "failover_timeout"?`);
    expect(output).toContain(`${file}:5:3: unknown key "listen_adress" in web: did you mean "listen_address"?`);
  });

  test.each<[what: string, text: string, says: RegExp]>([
    [
      'a value of the wrong type',
      'dedup: { failover_timeout: soon }',
      /:1:\d+: .*expected auto or a duration such as .*"soon"/,
    ],
    ['settings that contradict each other', 'dedup: { failover_timeout: 1s }', /:1:\d+: dedup\.failover_timeout: /],
    ['Kafka without brokers', 'stream: { driver: kafka }', /stream\.kafka\.brokers: expected at least one broker/],
    ['a file that is not YAML', 'dedup: [', /:1:\d+: /],
  ])('%s is refused', async (_what, text, says) => {
    const { exit, output } = await runTandem(['check', 'config', await writeConfig(folder, text)]);
    expect(output).toMatch(says);
    expect(exit.code).toBe(2);
  });

  test('a variable is named when its value is wrong', async () => {
    const env = { TANDEM_DEDUP_FAILOVER_TIMEOUT: 'never' };
    const { exit, output } = await runTandem(['check', 'config'], { cwd: folder.path, env });
    expect(output).toMatch(/^TANDEM_DEDUP_FAILOVER_TIMEOUT: .*"never"/m);
    expect(exit.code).toBe(2);
  });

  test('a missing file is named', async () => {
    const { exit, output } = await runTandem(['up', '--config.file=none.yaml'], { cwd: folder.path });
    expect(output).toContain('none.yaml: cannot read the configuration');
    expect(exit.code).toBe(2);
  });

  test('an invalid web configuration stops the process with an error', async () => {
    await writeFile(join(folder.path, 'web.yml'), 'basic_auth_user: {}\n');
    const file = await writeConfig(folder, 'web: { config_file: web.yml, listen_address: "127.0.0.1:0" }');
    const { exit, output } = await runTandem(['dedup', `--config.file=${file}`], { cwd: folder.path });
    expect(output).toContain('basic_auth_user');
    expect(exit.code).toBeGreaterThan(0);
  });

  test.each([
    ['up', 'web: { config_file: two.yml }', 'one: 1\ntwo: 2\n'],
    ['check config', 'web: { config_file: two.yml }', 'one: 1\ntwo: 2\n'],
    ['up', 'alerts: { config_file: two.yml }', `one: 1\ntwo: 2\n${ROUTES}`],
    ['check config', 'alerts: { config_file: two.yml }', `one: 1\ntwo: 2\n${ROUTES}`],
  ])('tandem %s with %s gives each problem a line', async (command, config, text) => {
    await writeFile(join(folder.path, 'two.yml'), text);
    // Only a first start ends at an invalid alertmanager.yml.
    const file = await writeConfig(folder, `${config}\nstorage: { path: ${randomUUID()} }`);
    const { output } = await runTandem([...command.split(' '), `--config.file=${file}`], { cwd: folder.path });
    expect(output.match(/two\.yml:\d.*/gu)).toEqual([
      expect.stringMatching(/^two\.yml:1:1: field one not found[\w ]*$/u),
      expect.stringMatching(/^two\.yml:2:1: field two not found[\w ]*$/u),
    ]);
  });

  test('a line of the log keeps several problems apart', async () => {
    const file = await writeConfig(folder, 'one: 1\ntwo: 2\n');
    const { output } = await runTandem(['alerts', `--tandem.config-file=${file}`], { cwd: folder.path });
    expect(output).toContain(`unknown key \\"one\\"; ${file}:2:1: unknown key`);
  });

  test('a busy port is named, with the flag that changes it', async () => {
    await writeConfig(folder, '');
    const port = await freePort();
    const other = createServer().listen(port, '127.0.0.1');
    await once(other, 'listening');
    const { exit, output } = await runTandem(['ingest', `--web.listen-address=127.0.0.1:${port}`], {
      cwd: folder.path,
    });
    other.close();
    expect(output).toMatch(new RegExp(`127.0.0.1:${port}.* remedy="Stop the other process.*--web.listen-address`));
    expect(exit.code).toBe(1);
  });

  test('a data folder that cannot be written is named, with the flag that changes it', async () => {
    const file = await writeConfig(folder, '');
    const { exit, output } = await runTandem(['ingest', `--storage.path=${file}/data`], { cwd: folder.path });
    expect(output).toContain(`cannot write to "${file}/data/log"`);
    expect(output).toContain('choose another with --storage.path');
    expect(exit.code).toBe(1);
  });

  test('an unknown flag and an unknown command are refused', async () => {
    const flag = await runTandem(['up', '--dedup.failover-timout=3s'], { cwd: folder.path });
    expect(flag.output).toContain('--dedup.failover-timout: unknown flag');
    expect(flag.exit.code).toBe(2);
    const command = await runTandem(['upp'], { cwd: folder.path });
    expect(command.output).toMatch(/unknown command 'upp'/);
    expect(command.exit.code).toBe(2);
  });
});

describe('a Kafka that cannot be reached', () => {
  const configOfClosedPort = async (): Promise<string> =>
    `stream: { driver: kafka, kafka: { brokers: ['127.0.0.1:${await freePort()}'], request_timeout: 1s } }`;

  test('is one error of a command', async () => {
    const file = await writeConfig(folder, await configOfClosedPort());
    const { exit, output } = await runTandem(['topics', 'create', `--config.file=${file}`], { cwd: folder.path });
    expect(output.match(/ECONNREFUSED/gu)).toHaveLength(1);
    expect(exit.code).toBe(1);
  });

  test('is one warning of a service that starts', async () => {
    const tandem = await launchTandem({ command: 'ingest', config: await configOfClosedPort(), untilReady: false });
    try {
      await until(() => tandem.process.output.text.includes('waiting for the log'), { what: 'the wait for the log' });
      expect(tandem.process.output.text.match(/level=warn.*Kafka.*/gu)).toEqual([
        expect.stringContaining('ECONNREFUSED'),
      ]);
    } finally {
      await tandem.stop();
    }
  });
});

describe('a valid configuration', () => {
  test('passes tandem check config', async () => {
    const file = await writeConfig(folder, 'dedup: { failover_timeout: 25s }');
    const { exit, output } = await runTandem(['check', 'config', file]);
    expect(output).toBe(`${file}: ok\n`);
    expect(exit.code).toBe(0);
  });

  test('--print shows flags over variables over the file, and hides secrets', async () => {
    const file = await writeConfig(
      folder,
      `
dedup: { failover_timeout: 20s, update_timeout: 2s, update_timeout_jitter: 0s }
lease: { driver: redis, redis: { url: "redis://tandem:hunter2@redis:6379", password: hunter3 } }
`,
    );
    const { exit, output } = await runTandem(
      ['check', 'config', '--print', `--config.file=${file}`, '--dedup.update-timeout=4s'],
      { env: { TANDEM_DEDUP_UPDATE_TIMEOUT: '3s', TANDEM_DEDUP_FAILOVER_TIMEOUT: '21s' } },
    );
    expect(exit.code).toBe(0);
    expect(output).toMatch(/update_timeout: 4s$/m);
    expect(output).toMatch(/failover_timeout: 21s$/m);
    expect(output).toContain('<secret>');
    expect(output).not.toMatch(/hunter/);
  });
});
