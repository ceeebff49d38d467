import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { httpOk, launchTandem, runTandem, type TandemPeer, tempDir, until } from '@tandem/testing';

import { write } from '../../harness/load/write-request.ts';
import { PageSink } from '../../harness/servers/page-sink.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';

const RULES = 'groups: [{ name: g, rules: [{ record: "all:up", expr: "sum(up)" }] }]';
const BAD_RULES = RULES.replace(')', '');
const TEMPLATE = '{{ define "title" }}Help{{ end }}';

const folder = tempDir('bad-files');
const pager = new PageSink();
const store = new Recorder();
let tandem: TandemPeer;

const put = (name: string, text: string): Promise<void> => writeFile(join(folder.path, name), text);
const get = (path: string): Promise<string> =>
  fetch(tandem.url + path)
    .then((answer) => answer.text())
    .catch(() => '');

async function untilSamplesFlow(cluster: string): Promise<void> {
  await write(tandem.url, { metric: 'up', cluster, replica: 'a', timestampsMs: [Date.now()] });
  await until(() => store.samples(cluster).size > 0, { what: 'a sample at the store' });
}

beforeAll(async () => {
  await Promise.all([pager.start(), store.start(), put('rules.yml', RULES), put('title.tmpl', TEMPLATE)]);
  await put('routes.yml', `${pager.routes}templates: ['*.tmpl']`);
  const config = `
stream: { partitions: 1 }
reload: { poll_interval: 1s }
rollup: { rule_files: [rules.yml] }
alerts: { config_file: routes.yml }
${forwardTo({ store })}
`;
  tandem = await launchTandem({ command: 'up', dir: folder.path, config });
});
afterAll(async () => {
  await tandem.stop();
  await Promise.all([pager.stop(), store.stop(), folder.remove()]);
});

test('a start with a mistake in each kind of file runs their last good versions, and pages until they are mended', async () => {
  const config = await readFile(join(folder.path, 'up.yaml'), 'utf8');
  const kinds = ['tandem', 'rules', 'alerts'];
  await tandem.process.stop();
  await Promise.all([put('up.yaml', `${config}lgo: {}`), put('rules.yml', BAD_RULES), put('title.tmpl', '{{ end }}')]);
  await tandem.process.start();
  await untilSamplesFlow('on-last-good');
  await until(async () => (await get('/api/v1/rules')).includes('sum(up)'), { what: 'the last good rules' });
  for (const files of kinds) await pager.untilTold({ alertname: 'TandemFileRefused', files });
  expect((await get('/metrics')).match(/^\w+_last_reload_successful 0$/gmu)).toHaveLength(2);
  const doctor = await runTandem(['doctor', '--config.file=up.yaml'], { cwd: folder.path });
  expect(doctor.output).toMatch(/FAILING +configuration.*lgo.* store store: /su);
  for (const command of ['ha', 'oncall']) {
    const { exit, output } = await runTandem([command, 'list', '--config.file=up.yaml'], { cwd: folder.path });
    expect(output).toMatch(/lgo.*last good version/su);
    expect(exit.code).toBe(0);
  }

  await Promise.all([put('up.yaml', config), put('rules.yml', RULES), put('title.tmpl', TEMPLATE)]);
  for (const files of kinds) await pager.untilTold({ alertname: 'TandemFileRefused', files }, 'resolved');
});

test('doctor names an instance that does not report any more, for as long as its alert fires', async () => {
  const labels = { alertname: 'TandemInstanceDown', instance: 'tandem-2:9460' };
  const doctorAfter = async (endsAt: Date): Promise<string> => {
    const body = JSON.stringify([{ labels, startsAt: new Date(Date.now() - 60_000), endsAt }]);
    const headers = { 'content-type': 'application/json' };
    expect((await fetch(`${tandem.url}/api/v2/alerts`, { method: 'POST', headers, body })).status).toBe(200);
    return (await runTandem(['doctor', '--config.file=up.yaml'], { cwd: folder.path })).output;
  };
  expect(await doctorAfter(new Date(Date.now() + 300_000))).toMatch(/warning +instances.*tandem-2:9460/su);
  expect(await doctorAfter(new Date(Date.now() - 1000))).not.toContain('tandem-2:9460');
});

test('without a good version only the rules stop, and they return once they are mended', async () => {
  await tandem.process.stop();
  await Promise.all([put('rules.yml', BAD_RULES), rm(join(folder.path, 'data/last-good'), { recursive: true })]);
  pager.alerts.length = 0;
  await tandem.process.start();
  await untilSamplesFlow('without-rules');
  await pager.untilTold({ alertname: 'TandemFileRefused', files: 'rules' });
  expect(await get('/metrics')).toContain('tandem_config_refused_at_start{files="rules",runs="nothing"} 1');

  await put('rules.yml', RULES);
  await until(async () => (await get('/api/v1/rules')).includes('sum(up)'), { what: 'the mended rules' });
});

test('a separate rollup without a good version pages, and is not ready until its rules are mended', async () => {
  await put('own-rules.yml', BAD_RULES);
  const config = 'stream: { partitions: 1 }\nreload: { poll_interval: 1s }\nrollup: { rule_files: [own-rules.yml] }';
  const rollup = await launchTandem({ command: 'rollup', dir: folder.path, config, untilReady: false });
  try {
    await until(async () => (await get('/api/v2/alerts')).includes('own-rules.yml'), { what: 'its alert' });
    expect(await httpOk(`${rollup.url}/-/ready`)).toBe(false);
    await put('own-rules.yml', RULES);
    await until(() => httpOk(`${rollup.url}/-/ready`), { what: 'the mended rules' });
  } finally {
    await rollup.stop();
  }
});

test('a first start with a mistake exits with it', async () => {
  await put('rules.yml', BAD_RULES);
  const flags = ['--config.file=up.yaml', '--storage.path=new', '--web.listen-address=127.0.0.1:0'];
  const { exit, output } = await runTandem(['up', ...flags], { cwd: folder.path });
  expect(output).toMatch(/rules\.yml:1:\d+: /u);
  expect(exit.code).toBe(2);
});
