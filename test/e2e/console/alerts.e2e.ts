import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { launchTandem, type TandemPeer, tempDir, until, Webhook } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { alertmanagerYaml, postAlerts, type PostedAlert, postJson, postSilence, tabTo } from './alerts-stage.ts';
import { browserProgram, type ConsoleBrowser, HOSTILE, openBrowser } from './browser.ts';

const describeWithBrowser = await requires(browserProgram);

const RUNBOOK = 'https://runbooks.example.org/disk';
const SCRIPT = ['javascript', 'alert(1)'].join(':');
const ALERTS: readonly PostedAlert[] = [
  ...[1, 2, 3, 4, 5, 6, 7].map((index) => ({
    labels: { alertname: 'DiskFull', severity: 'critical', team: 'db', instance: `db-${index}` },
    annotations: { summary: 'The disk is nearly full', runbook_url: RUNBOOK },
    generatorURL: 'http://prometheus.example.org/graph',
  })),
  { labels: { alertname: 'SlowQueries', severity: 'warning', team: 'db' } },
  { labels: { alertname: 'Latency', instance: 'api-2' } },
  { labels: { alertname: 'Backup', severity: 'info' } },
  { labels: { alertname: 'Latency', severity: 'warning', job: 'api' }, annotations: { summary: 'Checkout is slow' } },
  {
    labels: { alertname: HOSTILE, severity: HOSTILE, 'odd "name"': `${HOSTILE}\\\n` },
    annotations: { summary: HOSTILE, runbook_url: SCRIPT, data: 'data:text/html,x', [HOSTILE]: ` ${SCRIPT}//http:` },
    generatorURL: SCRIPT,
  },
];

describeWithBrowser('the alerts pages of tandem up', () => {
  const folder = tempDir('console-alerts');
  let webhook: Webhook;
  let tandem: TandemPeer;
  let browser: ConsoleBrowser;
  let backupSilence: string;

  beforeAll(async () => {
    webhook = await Webhook.start();
    writeFileSync(join(folder.path, 'alertmanager.yml'), alertmanagerYaml(webhook.url));
    tandem = await launchTandem({
      command: 'up',
      dir: folder.path,
      config: 'alerts: { config_file: alertmanager.yml }',
    });
    backupSilence = await postSilence(tandem.url, 'alertname', 'Backup');
    await postSilence(tandem.url, 'instance', 'api-2');
    await postAlerts(tandem.url, ALERTS);
    browser = await openBrowser(tandem.url);
    await until(
      async () => ((await get('tandem/notifications')) as { notifications: unknown[] }).notifications.length >= 5,
      {
        what: 'a decision for each group',
      },
    );
  });
  afterAll(async () => {
    await browser.close();
    await tandem.stop();
    await webhook.stop();
    await folder.remove();
  });

  const get = async (path: string): Promise<unknown> => (await fetch(`${tandem.url}/api/v2/${path}`)).json();
  const see = (text: string | RegExp): Promise<void> => browser.page.getByText(text).first().waitFor();
  const click = (name: string | RegExp): Promise<void> => browser.page.getByRole('button', { name }).first().click();
  const names = (): Promise<string[]> => browser.page.locator('article h2').allTextContents();
  const untilGroups = (...wanted: string[]): Promise<unknown> =>
    until(async () => (await names()).join() === wanted.join(), { what: `the groups ${wanted.join()}` });

  test('lists the worst group first, with shared labels once and only web links', async () => {
    const { page } = browser;
    await browser.open('#/alerts');
    expect(await names()).toEqual(['DiskFull', 'Latency', HOSTILE]);
    expect(await page.getByRole('button', { name: 'team=' }).count()).toBe(1);
    expect(await page.locator('article li').count()).toBe(5);
    await click('Show more (2 alerts left)');
    await page.locator('article li').nth(6).waitFor();
    const links = await page.evaluate<string[]>(`[...document.links].map((link) => link.getAttribute('href'))`);
    expect(new Set(links.filter((link) => !link.startsWith('#/')))).toEqual(
      new Set([RUNBOOK, ALERTS[0]?.generatorURL]),
    );
    await click('Inhibited 1');
    await see('inhibited by DiskFull');
    await click('Silenced 2');
    await see(`silenced by ${backupSilence.slice(0, 8)}`);
    expect(await browser.flaws()).toEqual([]);
  });

  test('keeps filters in the address', async () => {
    const { page } = browser;
    await browser.open('#/alerts');
    await click('odd "name"=');
    await untilGroups(HOSTILE);
    await browser.open(new URL(page.url()).hash);
    expect(await names()).toEqual([HOSTILE]);
    await click(/^Remove the filter/u);
    await page.keyboard.type('checkout\n');
    await untilGroups('Latency');
    await page.keyboard.type('job=~"("\n');
    await see('cannot read the matchers');
    await page.keyboard.press('Backspace');
    await untilGroups('Latency');
  });

  test.each([
    ['#/alerts?receiver=db+%28pager%29', ['DiskFull']],
    ['#/alerts?receiver=db.*&inhibited=true', ['DiskFull', 'SlowQueries']],
    [
      '#/alerts?filter=%7Bseverity%3D~%22info%7Cwarning%22%2C%20team%3D%22%22%7D&receiver=&silenced=true',
      ['Latency', 'Backup'],
    ],
  ])('opens the link %s', async (address, groups) => {
    await browser.open(address);
    expect(await names()).toEqual(groups);
  });

  test('makes a silence from a group by keyboard, with a preview, and ends it', async () => {
    const { page } = browser;
    await browser.open('#/alerts');
    await tabTo(page, 'Silence all');
    await page.keyboard.press('Enter');
    await see('It matches 7 of 12 alerts.');
    await tabTo(page, 'Matchers');
    await page.keyboard.press('Control+End');
    await page.keyboard.press('Backspace');
    await page.keyboard.type(', instance=~"db-[12]"}');
    await see('It matches 2 of 12 alerts.');
    await tabTo(page, 'Author');
    await page.keyboard.type('on-call');
    await tabTo(page, 'Comment');
    await page.keyboard.type('New disks\n');
    await see(/active ends in (?:2h|1h 59m)/u);
    const id = page.url().split('/').at(-1) ?? '';
    expect(await get('alerts?active=false&inhibited=false&filter=team="db"')).toHaveLength(2);
    await tabTo(page, 'Expire');
    await page.keyboard.press('Enter');
    await tabTo(page, 'Expire');
    await page.keyboard.press('Enter');
    await see(/expired ended/u);
    expect(await get(`silence/${id}`)).toMatchObject({ status: { state: 'expired' }, comment: 'New disks' });
  });

  test('silences a hostile alert, and keeps its values as text', async () => {
    const { page } = browser;
    await browser.open('#/alerts?filter=onerror');
    await page.getByRole('link', { name: 'Silence', exact: true }).click();
    await see('It matches 1 of 12 alerts.');
    await page.getByLabel('Author').fill(HOSTILE);
    await page.getByLabel('Comment').fill(`${HOSTILE} ${SCRIPT}`);
    await page.getByLabel('Duration').fill('soon');
    await click(/^Silence$/u);
    await see('cannot read the duration "soon"');
    expect(await browser.flaws()).toEqual([]);
    await click('1d');
    await click(/^Silence$/u);
    await see(/active ends in (?:1d|23h)/u);
    await see('silenced by');
  });

  test('lists pending silences and those that match nothing, and extends and edits one', async () => {
    const { page } = browser;
    await postSilence(tandem.url, 'job', 'api', { startsAt: new Date(Date.now() + 3_600_000).toISOString() });
    const id = await postSilence(tandem.url, 'job', 'retired', { annotations: { ticket: '7' } });
    await browser.open('#/silences');
    await see(/pending starts in/u);
    await see('matches nothing');
    expect(await browser.flaws()).toEqual([]);
    await click('Matching nothing 1');
    await page.getByText(/pending starts in/u).waitFor({ state: 'detached' });
    await click('Extend');
    await page.keyboard.press('Enter');
    await see(/active ends in (?:4h|3h 59m)/u);
    const extended = (await get(`silence/${id}`)) as { endsAt: string };
    await page.getByRole('link', { name: 'Edit' }).click();
    await page.getByLabel('Comment').fill('Gone for good');
    await click('Save');
    await page.getByRole('heading', { name: `Silence ${id.slice(0, 8)}` }).waitFor();
    const kept = { endsAt: extended.endsAt, annotations: { ticket: '7' }, status: { state: 'active' } };
    expect(await get(`silence/${id}`)).toMatchObject({ ...kept, comment: 'Gone for good' });
  });

  test('opens the links to silences that notifications hold', async () => {
    await browser.open('#/silences/new?filter=%7Binstance%3D%22db-1%22%2C%20alertname%3D%22DiskFull%22%7D');
    await see('It matches 1 of 12 alerts.');
    await browser.open('#/silences?filter=%7Balertname%3D%22Backup%22%7D');
    expect(await browser.page.locator('.silences > li').count()).toBe(1);
    await browser.open('#/silences/00000000-0000-0000-0000-000000000000');
    await see('This silence does not exist');
  });

  test('says why a receiver was or was not notified', async () => {
    const { page } = browser;
    await browser.open('#/alerts?filter=instance%3D%22db-3%22');
    await page.getByRole('link', { name: 'Notified?' }).click();
    await see(/db \(pager\)\/webhook\/0 was notified$/u);
    const ask = async (alert: string): Promise<void> => {
      await page.getByLabel('Alert', { exact: true }).fill(alert);
      await page.keyboard.press('Enter');
    };
    await page.getByLabel('Receiver').fill('db (pager)');
    await ask('team="db"');
    await page.locator('.decisions').getByText('suppressed', { exact: true }).waitFor();
    await page.getByLabel('Receiver').fill('');
    await ask('instance="api-2"');
    await see('ops/webhook/0 was not notified');
    await ask('Backup');
    await see('ops was not notified');
    const link = page.getByRole('status').getByRole('link');
    expect(await link.getAttribute('href')).toBe(`#/silences/${backupSilence}`);
    await page.getByLabel('Local time').fill('2020-03-01T03:12');
    await ask('Latency');
    await see(/it began at .*, after the given time/u);
    await browser.open('#/notifications?filter=severity!%3D%22%22');
    expect(await page.locator('.decisions .badge').allTextContents()).toEqual(
      expect.arrayContaining(['sent', 'suppressed']),
    );
    expect(await browser.flaws()).toEqual([]);
  });

  test('ran no script of a user, and contacted no other host, on any of these pages', () => {
    expect(browser.problems).toEqual([]);
  });

  const draft = { id: null, filter: 'a="b"', startsAtMs: null, duration: '1h', createdBy: 'x', comment: 'y' };
  test.each([
    ['actions/expireSilence', { id: '../alerts' }, 'expected the ID of a silence'],
    ['actions/saveSilence', { ...draft, filter: '{}' }, 'it needs a matcher'],
    ['actions/saveSilence', { ...draft, filter: 'a=~".*"' }, 'invalid silence'],
    ['actions/saveSilence', { ...draft, duration: '99999y' }, 'cannot read the duration'],
    ['views/alerts', { limit: '100000' }, 'from 1 to 500'],
    ['views/notifications', { outcome: 'lost' }, 'bad outcome'],
    ['views/whyTold', { filter: 'a="b"', at: 'noon' }, 'expected RFC 3339'],
  ])('refuses %s with %j', async (path, body, error) => {
    const response = await postJson(`${tandem.url}/api/v1/console/${path}`, body);
    expect([response.status, await response.text()]).toEqual([400, expect.stringContaining(error)]);
  });

  test('leads from one of Tandem’s own alerts to its entry in the runbook', async () => {
    const { page } = browser;
    const annotations = { runbook: 'docs/runbook.md#tandemnostandby' };
    await postAlerts(tandem.url, [{ labels: { alertname: 'TandemNoStandby' }, annotations }]);
    const [alert] = (await get('alerts?filter=alertname="TandemNoStandby"')) as { fingerprint: string }[];
    await browser.open(`#/alerts/${alert?.fingerprint ?? ''}`);
    const link = page.getByRole('region', { name: 'State' }).getByRole('link', { name: 'Runbook' });
    const [runbook] = await Promise.all([page.context().waitForEvent('page'), link.click()]);
    expect(await runbook.locator('h3:target').innerText()).toBe('TandemNoStandby');
    await runbook.close();
  });
});
