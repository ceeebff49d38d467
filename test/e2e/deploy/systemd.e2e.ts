import { readFileSync } from 'node:fs';
import { cp, mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';
import {
  acquireBinary,
  freePort,
  httpOk,
  launch,
  program,
  ROOT,
  runTandem,
  TANDEM,
  tempDir,
  until,
  withoutTestVariables,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { write } from '../../harness/load/write-request.ts';
import { childOf } from './child-of.ts';
import { outputOf } from './output-of.ts';

const STRACE = { binary: 'strace', debianPackage: 'strace' };
const describeWith = await requires(program({ binary: 'systemd-analyze', debianPackage: 'systemd' }), program(STRACE));
const FOLDER = join(ROOT, 'deploy/systemd');

function settingsOf(file: string): Record<string, string | undefined> {
  const lines = readFileSync(join(FOLDER, file), 'utf8').matchAll(/^(\w+)=(.*)$/gm);
  return Object.fromEntries([...lines].map(([, name = '', value]) => [name, value]));
}

/** Expands the groups in a `SystemCallFilter`. */
async function systemCalls(names: readonly string[]): Promise<readonly string[]> {
  const groups = names.filter((name) => name.startsWith('@'));
  if (groups.length === 0) return names;
  const listing = await outputOf(['systemd-analyze', 'syscall-filter', ...groups]);
  return [...names, ...(await systemCalls(listing.match(/(?<=^ +)[@\w-]+$/gm) ?? []))];
}

/** Lays out the files as the README does, under another root. */
async function install(root: string): Promise<void> {
  await cp(join(ROOT, 'deploy/compose/common/alertmanager.yml'), join(root, 'etc/tandem/alertmanager.yml'));
  const config = await readFile(join(FOLDER, 'tandem.yaml'), 'utf8');
  const moved = config.replace('/var/lib', join(root, 'var/lib')).replace(':8428', `:${await freePort()}`);
  await writeFile(join(root, 'etc/tandem/tandem.yaml'), moved);
  await mkdir(join(root, 'bin'));
  await symlink(join(ROOT, 'services/tandem/bin/tandem.js'), join(root, 'bin/tandem'));
}

describeWith('the systemd units', () => {
  const folder = tempDir('systemd');
  afterAll(() => folder.remove());

  test.each(['tandem.service', 'tandem@.service'])('%s is valid and has an exposure of at most 2', async (file) => {
    const path = join(FOLDER, file);
    expect(await outputOf(['systemd-analyze', 'verify', '--recursive-errors=no', path])).toBe('');
    await outputOf(['systemd-analyze', 'security', '--offline=true', '--threshold=20', path]);
  });

  test('differ only in what they start', () => {
    const up = settingsOf('tandem.service');
    const template = settingsOf('tandem@.service');
    const different = Object.keys({ ...up, ...template }).filter((name) => up[name] !== template[name]);
    expect(different).toEqual(['Description', 'EnvironmentFile', 'ExecStart', 'SyslogIdentifier']);
  });

  test('name the host to listen on, below what the operator sets', async () => {
    const [name = '', host] = settingsOf('tandem.service')['Environment']?.split('=') ?? [];
    expect(host).toBe('*');
    const cwd = join(folder.path, 'own-address');
    const address = `127.0.0.1:${await freePort()}`;
    await mkdir(cwd);
    await writeFile(join(cwd, 'tandem.yaml'), `web: { listen_address: '${address}' }`);
    const ingest = await launch({
      name: 'ingest',
      command: process.execPath,
      args: [TANDEM, 'ingest'],
      cwd,
      env: { ...withoutTestVariables(), [name]: host },
      ready: () => httpOk(`http://${address}/-/ready`),
    });
    await ingest.stop();
    expect(ingest.output.text).not.toContain('unknown environment variable');
  });

  test('start again if a token file is not there yet, as can happen at boot', async () => {
    const sasl = ['--stream.kafka.sasl.mechanism=oauthbearer', '--stream.kafka.sasl.token-file=late-token'];
    const kafka = ['--stream.driver=kafka', `--stream.kafka.brokers=127.0.0.1:${await freePort()}`];
    const { exit, output } = await runTandem(['ingest', ...kafka, ...sasl], { cwd: folder.path });
    expect(output).toContain('late-token');
    const { Restart: restart, RestartPreventExitStatus: final = '' } = settingsOf('tandem.service');
    expect(restart).toBe('always');
    expect(final.split(' ')).not.toContain(String(exit.code));
  });

  test('run as the user that systemd-sysusers creates', async () => {
    await mkdir(join(folder.path, 'etc'));
    const command = ['systemd-sysusers', '--dry-run', `--root=${folder.path}`, join(FOLDER, 'tandem.sysusers')];
    expect(await outputOf(command)).toContain(`Creating user '${settingsOf('tandem.service')['User']}'`);
  });

  test.each([
    ['tandem.service', 'up'],
    ['tandem@.service', 'alerts'],
    ['tandem@.service', 'console'],
  ])('%s starts, reloads and stops "%s" within its sandbox rules', async (file, instance) => {
    const unit = settingsOf(file);
    const words = (name: string) => unit[name]?.split(' ') ?? [];
    const root = join(folder.path, instance);
    await install(root);
    const address = `127.0.0.1:${await freePort()}`;
    const start = words('ExecStart').map((word) =>
      word.replace('%i', instance).replace('$ARGS', `--web.listen-address=${address}`),
    );
    const traced = await launch({
      name: file,
      command: await acquireBinary(STRACE),
      args: ['--follow-forks', `--output=${root}/trace`, 'setpriv', '--pdeathsig=KILL', '--no-new-privs', ...start],
      cwd: join(root, ...words('WorkingDirectory')),
      env: {
        ...withoutTestVariables(),
        ...settingsOf('tandem.env'),
        PATH: `${root}/bin:${dirname(process.execPath)}:/usr/bin`,
        // Node only writes this cache where it is allowed to.
        NODE_DISABLE_COMPILE_CACHE: '1',
      },
      ready: () => httpOk(`http://${address}/-/ready`),
    });
    try {
      const request = { metric: 'm', cluster: 'c', replica: 'a', timestampsMs: [Date.now()] };
      expect((await write(`http://${address}`, request)).status).toBe(instance === 'up' ? 204 : 404);
      const before = traced.output.text.length;
      await outputOf(words('ExecReload').map((word) => word.replace('$MAINPID', String(childOf(traced)))));
      await until(() => /reloaded|Completed loading/.test(traced.output.text.slice(before)), { what: 'the reload' });
      process.kill(childOf(traced), 'SIGTERM');
      expect((await traced.exited).code).toBe(0);
    } finally {
      await traced.kill();
    }

    const trace = await readFile(join(root, 'trace'), 'utf8');
    const seen = (pattern: RegExp) => {
      expect(pattern.test(trace)).toBe(true);
      return [...new Set(trace.match(pattern))];
    };
    const allowed = await systemCalls(words('SystemCallFilter'));
    const state = join(root, 'var/lib', ...words('StateDirectory'));
    expect(seen(/(?<=^\d+ +)\w+(?=\()/gm).filter((call) => !allowed.includes(call))).toEqual([]);
    expect(words('RestrictAddressFamilies')).toEqual(expect.arrayContaining(seen(/(?<=socket\()AF_\w+/g)));
    expect(seen(/(?<=")[^"\n]+(?=", O_(?:WRONLY|RDWR))/g).filter((path) => !path.startsWith(state))).toEqual([]);
    expect(unit['MemoryDenyWriteExecute']).toBe(/mprotect.*PROT_EXEC/.test(trace) ? 'no' : 'yes');
    expect(unit['ProcSubset']).toBe(trace.includes('"/proc/sys/') ? 'all' : 'pid');
  });
});
