import { afterEach, describe, expect, jest, test } from '@jest/globals';

import { addOperations } from '../../src/command/add-operations.ts';
import { TandemCommand } from '../../src/command/tandem-command.ts';
import type { Caller } from '../../src/console/handlers.ts';
import { serveOperations } from '../../src/console/serve-operations.ts';
import { type Answer, type Host, type Operation, operation } from '../../src/operation/operation.ts';
import { takes } from '../../src/operation/parameters.ts';

const NOW_MS = 1_800_000_000_000;
/** The operations here do not touch the log. */
const log = undefined as never;
const CALLER: Caller = {
  user: 'ann',
  maySteer: true,
  request: { headers: {}, remoteAddress: '10.0.0.1', signal: new AbortController().signal },
};

const ECHO = {
  group: { name: 'try', summary: 'try' },
  summary: 'echo',
  examples: ['tandem try read prod'],
  parameters: {
    cluster: takes.text('<cluster>', ''),
    sinceMs: takes.duration('--since <duration>', '', '1h'),
    atMs: takes.time('--at <time>', ''),
    limit: takes.count('--limit <count>', ''),
    tenant: takes.tenant('--tenant <tenant>', ''),
    by: takes.choice('--by <what>', '', ['replica', 'minute']),
    labels: takes.list('--label <name>', ''),
    isDry: takes.switch('--dry-run', ''),
  },
} as const;
const echo = ({ nowMs: _now, ...args }: { nowMs: number; cluster: string }): Promise<Answer> =>
  Promise.resolve({
    result: { ...args, json: undefined },
    text: 'for people',
    exitCode: Number(args.cluster === 'bad'),
  });
const OPERATIONS: readonly Operation[] = [
  operation({ ...ECHO, name: 'read', role: 'read', load: () => Promise.resolve(echo) }),
  operation({ ...ECHO, name: 'steer', role: 'steer', load: () => Promise.resolve(echo) }),
  operation({ ...ECHO, name: 'local', role: 'local', load: () => Promise.resolve(echo) }),
];
const { views, actions } = serveOperations(OPERATIONS, {
  log,
  config: () => ({}),
  now: () => NOW_MS,
  stopping: new AbortController().signal,
});

afterEach(() => {
  jest.restoreAllMocks();
  process.exitCode = undefined;
});

async function command(line: string): Promise<{ output: string; opened: readonly unknown[] }> {
  const print = jest.spyOn(console, 'log').mockReturnValue();
  const opened: unknown[] = [];
  const hostOf = (argv: readonly string[]): Host<unknown> => ({
    version: '',
    argv,
    config: () => ({}),
    configOrDefaults: () => ({}),
    withLog: (work, access) => {
      opened.push(access, ...argv);
      return work({ log, config: {}, by: 'ann' });
    },
  });
  const program = new TandemCommand('tandem');
  addOperations(program, OPERATIONS, () => Promise.resolve({ hostOf, isSwitch: () => false }));
  await program.parseAsync(line.split(' '), { from: 'user' });
  return { output: print.mock.calls.join('\n'), opened };
}

const view = async (query: string): Promise<unknown> => views['try-read']?.(new URLSearchParams(query), CALLER);
const action = async (body: unknown): Promise<unknown> => actions['try-steer']?.(body, CALLER);

describe('an operation', () => {
  test.each([
    ['prod', { cluster: 'prod' }, { sinceMs: 3_600_000, by: 'replica', labels: [], isDry: false }],
    [
      '--since 5m prod --at=1700000000 --limit=3 --by=minute --label=a --label=b --dry-run',
      { cluster: 'prod', since: '5m', at: 1_700_000_000, limit: 3, by: 'minute', label: ['a', 'b'], 'dry-run': true },
      { sinceMs: 300_000, atMs: 1_700_000_000_000, limit: 3, by: 'minute', labels: ['a', 'b'], isDry: true },
    ],
  ])('gives the same result as the command "%s", a view and an action', async (line, body, rest) => {
    const result = { cluster: 'prod', ...rest };
    const query = Object.entries(body).flatMap(([name, value]) => [value].flat().map((one) => `${name}=${one}`));
    expect(JSON.parse((await command(`try read ${line} --json`)).output)).toEqual(result);
    expect(await view(query.join('&'))).toEqual({ result, notes: [] });
    expect(await action(body)).toEqual({ result, notes: [] });
  });

  test.each([
    ['since', 'soon', 'since: expected a duration such as 30s or 24h, got "soon"'],
    ['at', 'noon', 'at: expected a duration before now such as 24h, RFC 3339 or Unix seconds, got "noon"'],
    ['limit', '0', 'limit: expected a positive integer, got "0"'],
    ['tenant', '..', 'tenant: expected letters'],
    ['by', 'day', 'by: expected minute or replica, got "day"'],
  ])('refuses an invalid %s in the same words everywhere', async (name, text, problem) => {
    await expect(command(`try read prod --${name}=${text}`)).rejects.toThrow(`--${problem}`);
    await expect(view(`cluster=prod&${name}=${text}`)).rejects.toThrow(problem);
    await expect(action({ cluster: 'prod', [name]: text })).rejects.toThrow(problem);
  });

  test('names a parameter that a request lacks or has misspelt', async () => {
    await expect(view('since=1h')).rejects.toThrow('the cluster is missing');
    await expect(view('cluster=prod&sinse=1h')).rejects.toThrow('unknown parameter "sinse": expected cluster, since,');
  });

  test('does not silently drop a value that is given twice', async () => {
    const warn = jest.spyOn(console, 'error').mockReturnValue();
    expect(JSON.parse((await command('try read prod --limit=1 --limit=2 --json')).output)).toMatchObject({ limit: 2 });
    expect(warn.mock.calls).toEqual([['warning: --limit is given more than once, and only the last one counts']]);
    await expect(view('cluster=a&cluster=b')).rejects.toThrow('cluster: expected one value, got several');
  });

  test('fails as a command and as a request alike', async () => {
    expect([(await command('try steer bad')).output, process.exitCode]).toEqual(['for people', 1]);
    await expect(action({ cluster: 'bad' })).rejects.toMatchObject({ status: 409, message: 'for people' });
  });

  test('gets the access and the route of its role, and leaves other flags to the configuration', async () => {
    expect((await command('try read --storage.path d prod')).opened).toEqual(['read', '--storage.path', 'd']);
    expect((await command('try steer prod')).opened).toEqual(['write']);
    expect((await command('try local prod')).opened).toEqual([]);
    expect([Object.keys(views), Object.keys(actions)]).toEqual([['try-read'], ['try-steer']]);
  });
});
