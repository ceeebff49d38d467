import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { OPERATIONS } from '@tandem/tandem';
import { freePort, ROOT, runTandem, tempDir, type TempDir } from '@tandem/testing';

import { unpack } from './fixtures.ts';
import { NEWEST_COMMIT, type OldCommit } from './old-build.ts';

const WHEN = '2024-01-01T12:00:20Z';

/** Maps each command that has the wanted role to the arguments of the first example in its help. */
function commandsThat(wanted: 'read' | 'steer'): Readonly<Record<string, string>> {
  const entries = OPERATIONS.filter(({ role }) => role === wanted).map(({ group, name, examples: [example] }) => {
    const command = group === undefined ? name : `${group.name} ${name}`;
    return [command, example.replace(`tandem ${command}`, '').trim()] as const;
  });
  return Object.fromEntries(entries);
}

/** The commands that open the log only to look at it, with their arguments. */
const LOOKING: Readonly<Record<string, string>> = {
  ...commandsThat('read'),
  top: '',
  doctor: '--timeout=2m',
  'ha list': '',
  'ha show': 'prod',
  'ha history': 'prod',
  'ha ledger': 'prod',
  'ha audit': 'prod',
  'ha whatif': 'prod --failover-timeout=20s',
  'ha explain': `up{cluster="prod"} ${WHEN}`,
  cardinality: '',
  savings: 'rules.yml',
  'nflog search': '',
  'nflog why': `alertname="Notified" ${WHEN}`,
  'oncall ack': 'Down',
  'oncall unack': 'Down',
  'oncall list': '',
  'oncall history': '',
  'oncall noisiest': '',
  'rejects list': '',
  'rejects show': '0-0',
  'rules backtest': 'rules.yml',
  'rules why': 'Down',
  'log verify': '',
  'log backup': 'backup',
  'log restore': 'data --storage.path=restored',
  replay: `--target=store --from=${WHEN} --dry-run`,
  backfill: '--url=STORE --dry-run',
};
/** It runs until it is interrupted, and opens the log as `nflog search` does. */
const ENDLESS = /^nflog tail$/u;
const WRITING = /^(?:up|ingest|dedup|rollup|forward|console|alerts|demo|migrate|topics .*|log repair|rejects retry)$/u;
const WITHOUT_LOG =
  /^(?:check .*|compare|rules test|template render|partition-of|prometheus-config|hash-password|sink|completion|help configuration)$/u;

let folder: TempDir;
let store: string;

beforeEach(async () => {
  folder = tempDir('looking');
  mkdirSync(join(folder.path, 'tmp'));
  // Nothing listens there. The commands open the log before they find that out.
  store = `http://127.0.0.1:${await freePort()}`;
  const config = `
web: { listen_address: "127.0.0.1:0" }
stream: { partitions: 2 }
rollup: { rule_files: [rules.yml], alerting: { enabled: true, own_service: true } }
forward: { targets: [{ name: store, url: "${store}" }] }`;
  writeFileSync(join(folder.path, 'tandem.yaml'), config);
  writeFileSync(join(folder.path, 'rules.yml'), 'groups: [{ name: g, rules: [{ alert: Down, expr: up == 0 }] }]');
});
afterEach(() => folder.remove());

async function run(line: string): Promise<{ readonly code: number | null; readonly output: string }> {
  const args = line.replace('STORE', store).trim().split(' ');
  const { exit, output } = await runTandem(args, { cwd: folder.path, env: { TMPDIR: join(folder.path, 'tmp') } });
  return { code: exit.code, output };
}

async function unpackMigrated(commit: OldCommit): Promise<void> {
  unpack(commit, 'embedded', folder.path);
  expect(await run('migrate')).toMatchObject({ code: 0 });
}

/** The times show a file that was made and removed again, or written with the same bytes. */
function checksum(): string {
  const data = join(folder.path, 'data');
  const hash = createHash('sha256');
  for (const name of ['.', ...readdirSync(data, { recursive: true, encoding: 'utf8' }).sort()]) {
    const stats = statSync(join(data, name));
    hash.update(`${name} ${stats.mtimeMs}`).update(stats.isFile() ? readFileSync(join(data, name)) : '');
  }
  return hash.digest('hex');
}

async function expectToOnlyLook(commands: readonly string[]): Promise<void> {
  const before = checksum();
  for (const command of commands) {
    const { code, output } = await run(`${command} ${LOOKING[command] ?? ''}`);
    expect({ command, code, output, checksum: checksum() }).toEqual({
      command,
      code: code === 1 ? 1 : 0,
      output: expect.not.stringMatching(/cannot (?:open|write to|read) the log/u),
      checksum: before,
    });
  }
  expect(readdirSync(join(folder.path, 'tmp'))).toEqual([]);
}

test('every command has a role, or is listed here as one that looks, writes or has no log', () => {
  const reference = readFileSync(join(ROOT, 'docs/reference/cli.md'), 'utf8');
  const commands = [...reference.matchAll(/^\| `tandem ([^`]+)`/gmu)].map(([, command = '']) => command);
  const looking = commands
    .filter((command) => !(command in commandsThat('steer')))
    .filter((command) => ![ENDLESS, WRITING, WITHOUT_LOG].some((kind) => kind.test(command)));
  expect(looking.sort()).toEqual(Object.keys(LOOKING).sort());
});

test('no command that looks changes the folder', async () => {
  await unpackMigrated('b42d96ef');
  await expectToOnlyLook(Object.keys(LOOKING));
  expect(await run('ha list --storage.path=restored')).toEqual({ code: 0, output: expect.stringContaining('prod') });
});

test.each(['b42d96ef', NEWEST_COMMIT] as const)(
  'commands back up a folder of %s, and otherwise name the migration and change nothing',
  async (commit) => {
    unpack(commit, 'embedded', folder.path);
    await expectToOnlyLook(['log backup']);
    const before = checksum();
    for (const command of ['doctor', 'ha list', 'nflog search']) {
      const refusal = { command, code: 1, output: expect.stringContaining('tandem migrate') };
      expect({ command, ...(await run(command)) }).toEqual(refusal);
    }
    expect(checksum()).toBe(before);
    for (const command of ['ha release prod', 'topics create', 'dedup'])
      expect(await run(command)).toEqual({ code: 1, output: expect.stringContaining('tandem migrate') });
  },
);

test('looking neither notes damage in a folder, nor replaces what it lacks', async () => {
  await unpackMigrated('5a7df2f6');
  for (const name of ['data.mdb', 'head']) rmSync(join(folder.path, 'data', 'log', name));
  await expectToOnlyLook(['doctor', 'ha list', 'log verify', 'log backup']);
});
