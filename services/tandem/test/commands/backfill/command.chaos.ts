import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { compress, encode } from '@tandem/remote-write';
import {
  acquireKafka,
  freePort,
  kafka,
  launch,
  launchTandem,
  runTandem,
  ScriptedServer,
  tempDir,
  uniquePrefix,
  until,
  withoutTestVariables,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

const TANDEM = fileURLToPath(new URL('../../../bin/tandem.js', import.meta.url));
const RULES = { groups: [{ name: 'all', interval: '1s', rules: [{ record: 'total', expr: 'sum_over_time(a[1d])' }] }] };
const describeWithKafka = await requires(kafka);

const folder = tempDir('tandem-backfill');
const store = new ScriptedServer();

/** The store has a sample of 1000 at the end of every range. */
const answerWithSample: ScriptedServer['answer'] = ({ body }) => {
  const time = new URLSearchParams(body.toString()).get('time');
  const result = time === null ? [] : [{ metric: { __name__: 'a', cluster: 'eu' }, values: [[Number(time), '1000']] }];
  return { status: 200, body: JSON.stringify({ status: 'success', data: { resultType: 'matrix', result } }) };
};

async function file(name: string, content: object): Promise<string> {
  await writeFile(join(folder.path, name), JSON.stringify(content));
  return join(folder.path, name);
}

async function run(exitCode: number, ...args: readonly string[]): Promise<string> {
  const { exit, output } = await runTandem(args, { cwd: folder.path });
  expect({ code: exit.code, output }).toEqual({ code: exitCode, output });
  return output;
}

async function configOf(driver: 'embedded' | 'kafka'): Promise<object> {
  const prefix = uniquePrefix('backfill');
  const brokers = driver === 'kafka' ? (await acquireKafka()).brokers : undefined;
  return {
    storage: { path: join(folder.path, prefix) },
    stream: { driver, partitions: 2, kafka: { brokers, topic_prefix: prefix } },
    dedup: { watermark_delay: '10s' },
    rollup: { rule_files: [await file('rules.yml', RULES)] },
  };
}

/** Sends a sample of 0, and returns the recorded sums. */
async function totalsOf(url: string): Promise<readonly number[]> {
  const labels = Object.entries({ __name__: 'a', cluster: 'eu', __replica__: 'x' }).map(([name, value]) => ({
    name,
    value,
  }));
  const body = compress(encode('v1', [{ labels, samples: [{ timestampMs: Date.now(), value: 0 }] }]));
  const headers = { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' };
  await (await fetch(`${url}/api/v1/write`, { method: 'POST', headers, body })).text();
  const text = await (await fetch(`${url}/federate?match[]=total`)).text();
  return [...text.matchAll(/^total\S* (\S+)/gmu)].map(([, value]) => Number(value));
}

beforeAll(() => store.start());
afterAll(async () => {
  await store.stop();
  await folder.remove();
});

describe('on the embedded log', () => {
  besideTandem('embedded');
});
describeWithKafka('on Kafka', () => {
  besideTandem('kafka');
});

function besideTandem(driver: 'embedded' | 'kafka'): void {
  test('a running Tandem uses a backfill that was resumed after Ctrl-C', async () => {
    const config = await configOf(driver);
    const flag = `--config.file=${await file(`${driver}.yaml`, config)}`;
    await run(0, 'topics', 'create', flag);
    const tandem = await launchTandem({ command: 'up', config: JSON.stringify(config) });
    const totals = (): Promise<readonly number[]> => totalsOf(tandem.url);
    try {
      await until(async () => (await totals()).length > 0, { what: 'the first evaluation', intervalMs: 250 });
      const args = ['backfill', flag, `--url=${store.url}`, `--from=${Math.floor(Date.now() / 1000) - 6 * 3600}`];
      store.received.length = 0;
      store.answer = (request) =>
        store.received.length > 5 ? new Promise(() => undefined) : answerWithSample(request);
      const first = await launch({
        name: 'backfill',
        command: process.execPath,
        args: [TANDEM, ...args],
        env: withoutTestVariables(),
      });
      await until(() => store.received.length > 5, { what: 'the fourth span' });
      first.signal('SIGINT');
      expect((await first.exited).code).toBe(1);
      expect(first.output.text).toContain('interrupted: run the same command again');

      store.answer = answerWithSample;
      const output = await run(0, ...args, '--json');
      const result = JSON.parse(/^\{$.*^\}$/msu.exec(output)?.[0] ?? '') as { samples: number };
      expect(result).toMatchObject({ finished: true, spans_kept: 3, reads: [{ kind: 'raw', window: '1d' }] });
      const isFilled = async (): Promise<boolean> => (await totals()).join() === String((3 + result.samples) * 1000);
      await until(isFilled, { what: 'the filled window', intervalMs: 250 });
    } finally {
      await tandem.stop();
    }
  });
}

test('an added alert waits until rollup has filled its window from the store that is set', async () => {
  const ruleFile = await file('added.yml', RULES);
  const http = await file('store.yml', { authorization: { credentials: 'token' } });
  const backfill = { url: store.url, http_config_file: http };
  const rollup = { rule_files: [ruleFile], backfill, alerting: { own_service: true } };
  const config = { ...(await configOf('embedded')), rollup, web: { enable_lifecycle: true } };
  await run(0, 'topics', 'create', `--config.file=${await file('added.yaml', config)}`);
  const tandem = await launchTandem({ command: 'up', config: JSON.stringify(config) });
  const rules = async (): Promise<string> => (await fetch(`${tandem.url}/api/v1/rules`)).text();
  try {
    await until(async () => (await totalsOf(tandem.url)).length > 0, {
      what: 'the first evaluation',
      intervalMs: 250,
    });
    store.received.length = 0;
    let answer = (): void => undefined;
    const allowed = new Promise<void>((resolve) => (answer = resolve));
    store.answer = (request) => allowed.then(() => answerWithSample(request));
    const added = { name: 'added', rules: [{ alert: 'Gone', expr: 'absent_over_time(b[3h])' }] };
    await file('added.yml', { groups: [...RULES.groups, added] });
    expect((await fetch(`${tandem.url}/-/reload`, { method: 'POST' })).status).toBe(200);
    await until(() => store.received.length > 0, { what: 'a query' });
    expect(store.received[0]?.headers.authorization).toBe('Bearer token');
    await until(async () => (await rules()).includes('pendingUntil'), { what: 'the wait', intervalMs: 250 });
    answer();
    await until(async () => !(await rules()).includes('pendingUntil'), { what: 'its end', intervalMs: 250 });
  } finally {
    await tandem.stop();
  }
});

describe('flags', () => {
  let flag: string;
  const backfill = (exitCode: number, ...args: readonly string[]) => run(exitCode, 'backfill', flag, ...args);

  beforeAll(async () => {
    flag = `--config.file=${await file('flags.yaml', await configOf('embedded'))}`;
    await run(0, 'topics', 'create', flag);
  });

  test('a dry run asks with the tenant and the credentials, and reads no span', async () => {
    store.answer = answerWithSample;
    store.received.length = 0;
    const http = await file('http.yml', { authorization: { credentials: 'sesame-1' } });
    const output = await backfill(
      0,
      `--url=${store.url}/prom/`,
      '--dry-run',
      '--tenant=red',
      `--http.config.file=${http}`,
    );
    expect(output).toMatch(/^raw +1d +\{__name__="a"\}$/mu);
    expect(store.received).toMatchObject([
      { url: '/prom/api/v1/query_range', headers: { 'x-scope-orgid': 'red', authorization: 'Bearer sesame-1' } },
    ]);
  });

  test('a store that does not reach back far enough is an error that names the time', async () => {
    store.received.length = 0;
    const empty = { status: 200, body: '{"status":"success","data":{"resultType":"matrix","result":[]}}' };
    store.answer = (request) => (store.received.length <= 4 ? empty : answerWithSample(request));
    const output = await backfill(1, `--url=${store.url}`, '--from=4h');
    expect(output).toMatch(/^warning: the store has no samples for \{__name__="a"\} in 1h30m: \S+ to \S+$/mu);
    expect(output).toContain('3 half hours could not be filled');
  });

  test('secrets do not print, even if the store repeats them', async () => {
    store.answer = ({ url, headers }) => ({ status: 401, body: `${url} ${headers.authorization} sesame-2` });
    const output = await backfill(1, `--url=${store.url.replace('//', '//me:sesame-2@')}?key=sesame-3`);
    expect(output).toContain(
      '401 (check --http.config.file and --tenant): /api/v1/query_range?key=<secret> Basic <secret>',
    );
    expect(output).not.toContain('sesame');
  });

  test('bad input gets a clear error', async () => {
    const url = `--url=${store.url}`;
    expect(await backfill(2, '--url=victoria:8428')).toContain('--url: expected an http or https URL');
    expect(await backfill(1, `--url=http://127.0.0.1:${await freePort()}`)).toMatch(/cannot query http.*ECONNREFUSED/u);
    const http = await file('bad.yml', { basic_oauth: {} });
    expect(await backfill(2, url, `--http.config.file=${http}`)).toMatch(/^--http.config.file: .*basic_oauth/u);
    expect(await run(2, 'backfill', url)).toContain('there are no long windows to fill: rollup.rule_files is empty');
  });
});
