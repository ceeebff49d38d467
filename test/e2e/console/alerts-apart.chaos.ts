import { createServer, type IncomingMessage } from 'node:http';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import {
  type AlertsPeer,
  freePort,
  launchAlerts,
  launchTandem,
  type TandemPeer,
  tempDir,
  until,
  Webhook,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { alertmanagerYaml, postAlerts } from './alerts-stage.ts';
import { browserProgram, type ConsoleBrowser, HOSTILE, openBrowser } from './browser.ts';

const describeWithBrowser = await requires(browserProgram);

describeWithBrowser('the alerts pages of tandem console', () => {
  const folder = tempDir('console-alerts-apart');
  const instances: AlertsPeer[] = [];
  let webhook: Webhook;
  let tandem: TandemPeer;
  let browser: ConsoleBrowser;

  beforeAll(async () => {
    webhook = await Webhook.start();
    tandem = await launchTandem({ command: 'console', dir: folder.path, config: '' });
    browser = await openBrowser(tandem.url);
  });
  afterAll(async () => {
    await browser.close();
    await Promise.all([tandem.stop(), ...instances.map(({ process }) => process.stop())]);
    await webhook.stop();
    await folder.remove();
  });

  const see = (text: string | RegExp): Promise<void> => browser.page.getByText(text).first().waitFor();
  const start = async (name: string): Promise<string> => {
    const flags = [`--web.route-prefix=/${name}`];
    const instance = await launchAlerts({ name, dir: folder.path, config: alertmanagerYaml(webhook.url), flags });
    instances.push(instance);
    return `${instance.url}/${name}`;
  };

  test('says that there is no alerts service, and finds one through the log when it starts', async () => {
    await browser.open('#/alerts');
    await see('No alerts service runs.');
    await postAlerts(await start('a'), [{ labels: { alertname: 'Down', instance: HOSTILE } }]);
    await browser.page.getByRole('heading', { name: 'Down' }).waitFor();
    await browser.page.getByRole('link', { name: 'Notified?' }).click();
    await see('sent 1 firing');
    await browser.page.getByRole('button', { name: 'Explain' }).click();
    await see('ops/webhook/0 was notified');
    expect(browser.problems).toEqual([]);
  });

  test('shows the alertmanager.yml of that service without its secrets', async () => {
    await browser.open('#/system/configuration');
    const yaml = await browser.page.getByRole('region', { name: 'alertmanager.yml' }).innerText();
    expect(yaml).toMatch(/name: ops.*url: <secret>/su);
    expect(yaml).not.toContain(webhook.url);
  });

  test('makes a silence at one instance, and ends it at another when the first has died', async () => {
    const { page } = browser;
    await browser.open('#/alerts');
    await page.getByRole('link', { name: 'Silence', exact: true }).click();
    await see('It matches 1 of 1 alert.');
    await page.getByLabel('Author').fill('on-call');
    await page.getByLabel('Comment').fill('Known');
    await page.keyboard.press('Enter');
    await see('silenced by');
    const other = await start('b');
    instances[0]?.process.signal('SIGKILL');
    await instances[0]?.process.exited;
    await postAlerts(other, [{ labels: { alertname: 'Other' } }]);
    await see('It matches 1 of 2 alerts.');
    await page.getByRole('button', { name: 'Expire' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Expire' }).click();
    await see(/expired ended/u);
    expect(await (await fetch(`${other}/api/v2/silences`)).json()).toMatchObject([{ status: { state: 'expired' } }]);
    expect(browser.problems).toEqual([]);
  });

  test('tandem alerts serves the same pages itself, under its route prefix and for the links of notifications', async () => {
    const { page } = browser;
    const base = `${instances[1]?.url ?? ''}/b`;
    await page.goto(`${base}#/alerts?receiver=ops`);
    await page.getByRole('heading', { name: 'Other' }).waitFor();
    const pages = page.getByRole('navigation', { name: 'Pages', exact: true }).getByRole('link');
    expect(await pages.allTextContents()).toEqual(['Alerts', 'Status']);
    await page.goto(`${base}/#/silences/new?filter=${encodeURIComponent('{alertname="Other"}')}`);
    await see('It matches 1 of 2 alerts.');
    await page.getByLabel('Author').fill('on-call');
    await page.getByLabel('Comment').fill('Made here');
    await page.keyboard.press('Enter');
    await see('silenced by');
    expect(await (await fetch(`${base}/api/v2/silences`)).text()).toContain('Made here');
    await page.goto(`${base}/#/notifications?filter=alertname%3DDown`);
    await see('ops/webhook/0 was notified');
    await page.goto(`${base}/#/status`);
    await see('url: <secret>');
    await page.getByRole('table', { name: 'Peers' }).waitFor();
    expect(await browser.flaws()).toEqual([]);
    expect(browser.problems.filter((problem) => !problem.startsWith(`request: ${base}`))).toEqual([]);
  });
});

test('console.alerts_url gets the configured credentials, and nothing of the user’s', async () => {
  const requests: IncomingMessage[] = [];
  let answer = { status: 200, text: '[]' };
  const server = createServer((request, response) => {
    requests.push(request);
    response.writeHead(answer.status, { location: '/elsewhere' }).end(answer.text);
  });
  const port = await freePort();
  server.listen(port, '127.0.0.1');
  const client = '{ authorization: { credentials: service-token } }';
  const config = `console: { alerts_url: 'http://127.0.0.1:${port}/am/', alerts_client: ${client} }`;
  const tandem = await launchTandem({ command: 'console', config });
  const view = async (): Promise<string> => {
    const headers = { authorization: 'Bearer user-token', cookie: 'session=user-token' };
    return (await fetch(`${tandem.url}/api/v1/console/views/alerts`, { headers })).text();
  };
  try {
    expect(JSON.parse(await view())).toMatchObject({ total: 0 });
    for (const [status, text, error] of [
      [401, '', 'it answered 401; check console.alerts_url'],
      [307, '', 'it answered 307'],
      [200, '<html>', 'it is not JSON'],
      [500, 'bad token service-token', 'answered 500 bad token <'],
    ] as const) {
      answer = { status, text };
      await until(async () => (await view()).includes(error), { what: error });
    }
    const seen = requests.map(({ url, headers }) => `${url} ${headers.authorization}`);
    expect(new Set(seen)).toEqual(new Set(['/am/api/v2/alerts/groups Bearer service-token']));
    expect(JSON.stringify(requests.map(({ headers }) => headers))).not.toContain('user-token');
  } finally {
    await tandem.stop();
    server.close();
  }
});
