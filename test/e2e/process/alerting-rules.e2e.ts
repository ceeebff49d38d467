import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { launchTandem, runTandem, tempDir, until } from '@tandem/testing';

import { write } from '../../harness/load/write-request.ts';
import { PageSink } from '../../harness/servers/page-sink.ts';

const RULES = 'groups: [{ name: g, interval: 1s, rules: [{ alert: Reporting, expr: up }] }]';
const ROLLUP = 'rollup: { rule_files: [rules.yml] }';
const NOBODY = 'its alerting rules would page nobody';

const folder = tempDir('alerting-rules');
const pager = new PageSink();

beforeAll(async () => {
  await pager.start();
  await writeFile(join(folder.path, 'rules.yml'), RULES);
  await writeFile(join(folder.path, 'routes.yml'), pager.routes);
});
afterAll(() => Promise.all([pager.stop(), folder.remove()]));

test('alerting rules without a destination do not start, and doctor names the missing line', async () => {
  await writeFile(join(folder.path, 'nowhere.yaml'), ROLLUP);
  const flags = ['--config.file=nowhere.yaml', '--storage.path=nowhere'];
  const up = await runTandem(['up', ...flags, '--web.listen-address=127.0.0.1:0'], { cwd: folder.path });
  expect(up).toMatchObject({ exit: { code: 2 }, output: expect.stringContaining(NOBODY) });
  const doctor = await runTandem(['doctor', ...flags], { cwd: folder.path });
  expect(doctor).toMatchObject({ exit: { code: 1 }, output: expect.stringContaining(NOBODY) });
});

test('a rule file and a receiver are enough for a page', async () => {
  const config = `${ROLLUP}\nalerts: { config_file: routes.yml }`;
  const tandem = await launchTandem({ command: 'up', dir: folder.path, config });
  const sendAndLook = async (): Promise<boolean> => {
    await write(tandem.url, { metric: 'up', cluster: 'prod', replica: 'a', timestampsMs: [Date.now()] });
    return (await (await fetch(`${tandem.url}/api/v2/alerts`)).text()).includes('Reporting');
  };
  await until(sendAndLook, { what: 'the alert', intervalMs: 500 });
  await pager.untilTold({ alertname: 'Reporting' });
  expect(pager.alerts[0]?.labels).toEqual({ alertname: 'Reporting', cluster: 'prod' });
  await tandem.stop();
});
