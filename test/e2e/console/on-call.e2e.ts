import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import {
  launchTandem,
  runTandem,
  type TandemPeer,
  tempDir,
  until,
  Webhook,
  type WebhookDelivery,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { runAllSteps } from '../../harness/stage/cleanup.ts';
import { postJson } from './alerts-stage.ts';
import { browserProgram, type ConsoleBrowser, HOSTILE, openBrowser, PHONE } from './browser.ts';
import { SHARED_CONFIG, writeRequests } from './rules-fixture.ts';

const describeWithBrowser = await requires(browserProgram);

const PASSWORD = 'opensesame';
const HASH = '$2b$04$FHPYOGpTFM1wL0.v6erBiO1k4SWOZygvniY1vSdP08E2ByKYkfX3q';
const as = (user: string): Record<string, string> => ({ authorization: `Basic ${btoa(`${user}:${PASSWORD}`)}` });

const RUNBOOK = 'https://runbooks.example.org/busy';
const RULE = {
  alert: 'Busy',
  expr: 'sum by (job) (requests) > 10',
  labels: { severity: 'critical' },
  annotations: { summary: 'The API is too busy', runbook_url: RUNBOOK },
};
const ACKNOWLEDGEMENTS = '/api/v2/tandem/acknowledgements';

describeWithBrowser('somebody on call', () => {
  const folder = tempDir('console-on-call');
  const cleanups: (() => unknown)[] = [() => folder.remove()];
  let webhook: Webhook;
  let tandem: TandemPeer;
  let browser: ConsoleBrowser;

  const write = (name: string, content: object): Promise<void> =>
    writeFile(join(folder.path, name), JSON.stringify(content));

  beforeAll(async () => {
    webhook = await Webhook.start();
    cleanups.push(() => webhook.stop());
    const route = { receiver: 'pager', group_by: ['alertname'], group_wait: '0s', group_interval: '1s' };
    await write('alertmanager.yml', {
      route: { ...route, repeat_interval: '2s', routes: [{ receiver: 'chat', matchers: ['team="db"'] }] },
      receivers: ['pager', 'chat'].map((name) => ({ name, webhook_configs: [{ url: webhook.url }] })),
    });
    await write('rules.yml', { groups: [{ name: 'api', interval: '2s', rules: [RULE] }] });
    const users = ['ops', 'reader', 'sender'].map((user) => [user, HASH] as const);
    await write('web.yml', { basic_auth_users: Object.fromEntries(users) });
    const config = `${SHARED_CONFIG}
web: { config_file: web.yml, steering_users: [ops], sending_users: [sender], external_url: 'http://tandem.example/' }
rollup: { rule_files: [rules.yml] }
alerts: { config_file: alertmanager.yml }`;
    tandem = await launchTandem({ command: 'up', dir: folder.path, config, ...as('sender') });
    cleanups.push(() => tandem.stop());
    browser = await openBrowser(tandem.url, { username: 'ops', password: PASSWORD });
    cleanups.push(() => browser.close());
  });
  afterAll(() => runAllSteps(cleanups.toReversed()));

  const see = (text: string | RegExp): Promise<void> => browser.page.getByText(text).first().waitFor();
  const payloads = (): readonly WebhookDelivery[] => webhook.about('Busy');

  /**
   * Sends a value until something has happened. Only the samples before the first page reach back. After a slow restart,
   * dedup would sort a backdated low value in before the last high one, and the alert would end twice.
   */
  async function sendUntil(value: number, what: string, isMet: () => boolean | Promise<boolean>): Promise<void> {
    const agesMs = payloads().length === 0 ? [20_000, 0] : [0];
    const step = async (): Promise<boolean> => {
      await writeRequests(tandem.url, ['api'], undefined, { value, credentials: as('sender'), agesMs });
      return isMet();
    };
    await until(step, { what, intervalMs: 500 });
  }

  async function isQuiet(sinceMs: number): Promise<boolean> {
    const url = `${tandem.url}/api/v2/tandem/notifications?outcome=skipped&since=${sinceMs / 1000}`;
    return (await (await fetch(url, { headers: as('reader') })).text()).includes('"reason":"acknowledged"');
  }

  async function oncall(...args: readonly string[]): Promise<string> {
    const basic_auth = { username: 'ops', password: PASSWORD };
    await write('cli.yaml', { console: { alerts_url: tandem.url, alerts_client: { basic_auth } } });
    const { exit, output } = await runTandem(['oncall', ...args, '--config.file=cli.yaml'], { cwd: folder.path });
    return `${exit.code}: ${output}`;
  }

  test('follows a page’s link, takes the alert, and after a restart gets its end and finds it in the history', async () => {
    const { page } = browser;
    await sendUntil(21, 'the page', () => payloads().length > 0);
    const link = new URL(payloads()[0]?.alerts[0]?.generatorURL ?? '').hash;
    await page.setViewportSize(PHONE);
    await browser.open(link);
    const banner = page.getByRole('region', { name: 'State' });
    const acknowledge = banner.getByRole('button', { name: 'Acknowledge' });
    expect(await banner.innerText()).toMatch(/Firing, critical.*The API is too busy.*Runbook.*Silence/su);
    expect(await banner.getAttribute('class')).toContain('failing');
    expect(await banner.getByRole('link', { name: 'Runbook' }).getAttribute('href')).toBe(RUNBOOK);
    const graph = await page.locator('.graph').first().boundingBox();
    expect((graph?.y ?? Infinity) + (graph?.height ?? 0)).toBeLessThan(PHONE.height);
    await page
      .getByRole('region', { name: 'Who was notified, and why' })
      .getByText('pager/webhook/0')
      .first()
      .waitFor();
    expect(await browser.flaws('alert')).toEqual([]);

    await acknowledge.click();
    await page.getByLabel('Your name').fill('Ann');
    await page.getByLabel('Comment').fill('<b>scaling up</b>');
    await page.keyboard.press('Enter');
    await see('Ann (ops) has it: <b>scaling up</b>');
    await sendUntil(21, 'the end of the reminders', () => isQuiet(0));
    const told = payloads().length;

    const stoppedMs = Date.now();
    await tandem.process.restart();
    await sendUntil(21, 'a flush after the restart', () => isQuiet(stoppedMs));
    await browser.open('#/alerts');
    await see('acknowledged by Ann (ops)');
    await browser.open(link);
    await see('Ann (ops) has it');
    await sendUntil(1, 'the resolution', () => payloads().length > told);
    expect(payloads().slice(told)).toMatchObject([{ status: 'resolved' }]);
    await banner.getByText('Resolved').waitFor();

    await browser.open('#/history?filter=Busy');
    expect(await page.getByRole('table', { name: 'Episodes' }).innerText()).toMatch(
      /Busy.*after \d.*notified pager.*acknowledged by Ann \(ops\) \(<b>scaling up<\/b>\)/su,
    );
    expect(await browser.flaws('history')).toEqual([]);
    expect(await oncall('history', 'Busy')).toMatch(/^0: START.*notified pager; acknowledged by Ann \(ops\)/su);
    expect(await oncall('list')).toMatch(/^0: no alert is acknowledged/u);
  });

  test('opens a posted alert from its receiver’s link, where its texts stay text', async () => {
    const { page } = browser;
    const annotations = { summary: HOSTILE, runbook_url: ['javascript', 'alert(1)'].join(':') };
    const posted = [{ labels: { alertname: HOSTILE, severity: 'critical', team: 'db' }, annotations }];
    await postJson(`${tandem.url}/api/v2/alerts`, posted, as('sender'));
    await browser.open('#/');
    await page.locator('.tile.failing', { hasText: 'Firing alerts' }).waitFor();
    expect(await page.locator('.verdict.failing').innerText()).toContain('1 critical alert fires');
    expect(await browser.flaws('overview')).toEqual([]);
    await browser.open('#/alerts?receiver=chat');
    await see('Firing, critical');
    expect(await page.locator('a[href^=javascript]').count()).toBe(0);
    expect(await oncall('ack', 'team="db"', '--by=Bo', '--for=1h')).toMatch(/^0: ALERT.* Bo /su);
    await see('Bo has it');
    expect(await browser.flaws('posted')).toEqual([]);
    await page.getByRole('button', { name: 'Take back' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Take back' }).click();
    await page.getByRole('button', { name: 'Acknowledge' }).waitFor();
    expect(await oncall('unack', 'team="db"')).toMatch(/^1: .*no such alert is acknowledged/u);
    await browser.open('#/history/noisiest');
    expect(await page.getByRole('table', { name: 'Alert names' }).innerText()).toMatch(/Busy\s+1\s+1\s+1\s+1\s+0/u);
    expect(await browser.flaws('noisiest')).toEqual([]);
    expect(browser.problems).toEqual([]);
  });

  test.each([
    ['reader', 'GET', ACKNOWLEDGEMENTS, 200],
    ['reader', 'POST', ACKNOWLEDGEMENTS, 403],
    ['reader', 'DELETE', `${ACKNOWLEDGEMENTS}?filter=team%3Ddb`, 403],
    ['reader', 'POST', '/api/v1/console/actions/acknowledge', 403],
    ['reader', 'POST', '/api/v1/console/actions/unacknowledge', 403],
    ['reader', 'GET', '/api/v2/tandem/history/noisiest', 200],
    ['sender', 'POST', ACKNOWLEDGEMENTS, 403],
    ['sender', 'GET', ACKNOWLEDGEMENTS, 403],
    ['sender', 'GET', '/api/v2/tandem/history', 403],
    ['sender', 'GET', '/api/v1/console/views/episodes', 403],
    ['stranger', 'GET', '/api/v2/tandem/history', 401],
  ])('a %s who asks %s %s gets %i', async (user, method, path, status) => {
    expect((await fetch(tandem.url + path, { method, headers: as(user) })).status).toBe(status);
  });
});
