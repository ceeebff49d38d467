import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { launchTandem, runTandem, type TandemPeer, tempDir, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';
import { parse } from 'yaml';

import { browserProgram, type ConsoleBrowser, HOSTILE, openBrowser } from './browser.ts';
import { launchWithRules, SHARED_CONFIG, view, writeRequests } from './rules-fixture.ts';

const describeWithBrowser = await requires(browserProgram);

const JOBS = ['api', 'shop', HOSTILE];
/** The bcrypt hash of `secret`. */
const HASH = '$2b$04$rbDXW8rBJVnjCdC22ji0p.Km0lBJFi/IPClEwq4ttnX1qQdg.eXCy';
const SECURED = `
web: { config_file: web.yml, steering_users: [alice], sending_users: [] }
ingest: { credentials: [{ username: alice, tenant: team2 }] }`;

describeWithBrowser('the Rules page', () => {
  const dir = tempDir('console-rules');
  let tandem: TandemPeer;
  let browser: ConsoleBrowser;

  const federate = async (match: string, tenant = 'anonymous'): Promise<string> => {
    const query = new URLSearchParams({ 'match[]': match }).toString();
    return (await fetch(`${tandem.url}/federate?${query}`, { headers: { 'x-scope-orgid': tenant } })).text();
  };
  const cellsOf = (rule: string): Promise<string[]> =>
    browser.page
      .locator('tbody tr', { has: browser.page.getByText(rule, { exact: true }) })
      .locator('td')
      .allInnerTexts();

  beforeAll(async () => {
    tandem = await launchWithRules(dir.path);
    browser = await openBrowser(tandem.url);
    const isRecorded = async (): Promise<boolean> => {
      await writeRequests(tandem.url, JOBS);
      await writeRequests(tandem.url, ['other'], 'team2');
      return (await federate('requests:sum')).includes(' 126 ') && (await federate('requests:sum', 'team2')) !== '';
    };
    await until(isRecorded, { what: 'recorded series', intervalMs: 500 });
  });
  afterAll(async () => {
    await browser.close();
    await tandem.stop();
    await dir.remove();
  });

  test('shows each rule with its health, delay and series, the failing one first', async () => {
    const { page } = browser;
    await browser.open('#/rules');
    await until(async () => (await cellsOf('job:requests:sum'))[6] === '4', { what: 'the series of both tenants' });
    expect((await cellsOf('job:requests:sum')).slice(1)).toEqual([
      'ok',
      expect.stringMatching(/^http\s+every 2s$/u),
      expect.stringContaining('ago'),
      expect.stringMatching(/^\d\ds$/u),
      '8',
      '4',
    ]);
    const rows = await page.locator('tbody tr').allInnerTexts();
    expect(rows[0]).toMatch(/requests:clash.*same labelset.*failing/su);
    expect(rows[1]).toMatch(/requests:next.*negative offset.*skipped/su);
    expect((await cellsOf('job:errors:rate5m')).join()).toMatch(/No series matches.*empty/su);
    expect((await cellsOf('odd:requests'))[2]).toContain(HOSTILE);
    expect(await page.locator('.notice.warning').innerText()).toContain('passes over 1 alerting rule');
    const loaded = await page.evaluate<string>(
      'performance.getEntriesByType("resource").map((one) => one.name).join()',
    );
    expect(loaded).not.toContain('editor.js');
    expect(await browser.flaws()).toEqual([]);
  });

  test('filters from the address, and leads from a rule to its series by keyboard', async () => {
    const { page } = browser;
    await browser.open('#/rules?state=ok');
    expect(await page.locator('tbody tr').count()).toBe(3);
    await page.keyboard.press('/');
    await page.keyboard.type('by (job)');
    await until(async () => (await page.locator('tbody tr').count()) === 1, { what: 'one rule' });
    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: '3 series' }).waitFor();
    const rows = await page.locator('tbody tr').allInnerTexts();
    expect(rows.filter((row) => /\s42\s/u.test(row))).toHaveLength(3);
    expect(rows.join()).toContain(HOSTILE);
    expect(await browser.flaws()).toEqual([]);
  });

  test('gives a scrape configuration for the series of a tenant, and the error of a bad selector', async () => {
    const { page } = browser;
    const match = `{__name__="job:requests:sum",job!="it's"}`;
    await browser.open(`#/rules/federate?${new URLSearchParams({ match, tenant: 'team2' }).toString()}`);
    await page.getByRole('heading', { name: '1 series' }).waitFor();
    expect(await page.getByRole('status').innerText()).toContain(`${(await federate(match, 'team2')).length} B`);
    expect(parse(await page.locator('.snippet pre').innerText())).toEqual({
      scrape_configs: [
        {
          job_name: 'tandem',
          honor_labels: true,
          metrics_path: '/federate',
          params: { 'match[]': [match] },
          http_headers: { 'X-Scope-OrgID': { values: ['team2'] } },
          static_configs: [{ targets: [new URL(tandem.url).host] }],
        },
      ],
    });
    await page.getByLabel('match[]').fill('{job=');
    await page.keyboard.press('Enter');
    expect(await page.getByRole('alert').innerText()).toBe((await federate('{job=')).trim());
  });

  test('says whether pasted rules run, where they are refused and what they cost', async () => {
    const { page } = browser;
    await browser.open('#/rules/try');
    await page.locator('.cm-content').focus();
    await page.keyboard.insertText(
      [
        '- record: job:requests:rate30d',
        '  expr: sum by (job) (rate(requests[30d]))',
        '- record: job:requests:ahead',
        '  expr: 1 + sum(requests offset -1m)',
        '- record: job:requests:sum',
        '  expr: sum by (job) (requests)',
        `- alert: ${JSON.stringify(HOSTILE)}`,
        '  expr: up == 0',
      ].join('\n'),
    );
    await page.keyboard.press('Control+Enter');
    await page.getByRole('heading', { name: '3 of 4 rules would run' }).waitFor();
    const mebibytes: unknown = expect.stringContaining('MiB');
    expect((await cellsOf('job:requests:rate30d')).slice(1)).toEqual(['runs', '2', mebibytes, mebibytes]);
    expect(await page.locator('mark').innerText()).toContain('requests offset -1m');
    expect((await cellsOf('job:requests:sum'))[0]).toMatch(/Warning: .*rules\.yml/u);
    expect(await browser.flaws()).toEqual([]);
  });

  test('completes a metric of the stream in a rule, and shows what the rule gives and what it misses', async () => {
    const { page } = browser;
    await browser.open('#/rules/try');
    await page.locator('.cm-content').focus();
    // On a slow computer the editor has not parsed the text by the time of the next key.
    const devTools = await page.context().newCDPSession(page);
    await devTools.send('Emulation.setCPUThrottlingRate', { rate: 10 });
    await page.keyboard.insertText(
      'groups:\n- name: g\n  interval: 2s\n  rules:\n  - { record: typo, expr: reqests }\n  - alert: Many\n    for: 2s\n    expr: reques',
    );
    await page.keyboard.type('t');
    await devTools.send('Emulation.setCPUThrottlingRate', { rate: 1 });
    await page.getByRole('option', { name: 'requests', exact: true }).click();
    await page.keyboard.insertText(' / 3 > 5');
    expect(await page.locator('.cm-line').last().innerText()).toBe('    expr: requests / 3 > 5');
    await page.keyboard.press('Control+Enter');
    const card = page.getByRole('region', { name: 'Many' });
    expect(await card.innerText()).toMatch(/fired 6 times.*comparison > 5.*instance="one", job="api"\}\s+7\s+7\s+7/su);
    expect(await card.locator('svg rect.failing').count()).toBe(6);
    expect((await cellsOf('typo')).join()).toMatch(/no series matches \{__name__="reqests"\}.*misses series/su);
    expect(await browser.flaws()).toEqual([]);
  });

  test('lists the rules in the shape of Prometheus’ API', async () => {
    const rule: unknown = expect.objectContaining({
      type: 'recording',
      name: 'requests:sum',
      labels: { team: 'web' },
      health: 'ok',
    });
    expect(await (await fetch(`${tandem.url}/api/v1/rules`)).json()).toMatchObject({
      status: 'success',
      data: { groups: [{ name: 'http', interval: 2, rules: expect.arrayContaining([rule]) }, { name: HOSTILE }] },
    });
  });

  test('tandem console knows the same without the rule files, and keeps users to their tenants', async () => {
    writeFileSync(join(dir.path, 'web.yml'), JSON.stringify({ basic_auth_users: { alice: HASH, bob: HASH } }));
    const [alice, bob] = ['alice', 'bob'].map((user) => ({ authorization: `Basic ${btoa(`${user}:secret`)}` }));
    const apart = await launchTandem({ command: 'console', dir: dir.path, config: SHARED_CONFIG + SECURED, ...alice });
    try {
      expect(await view(apart.url, 'rules', { filter: 'odd' }, bob)).toMatchObject({
        counts: { failing: 1, skipped: 1, empty: 1, ok: 3 },
        rules: [{ name: 'odd:requests', seriesIn: 2, seriesOut: 1 }],
      });
      const unseen = await view(apart.url, 'ruleTrial', { text: 'requests' }, bob);
      expect(unseen).toMatchObject({
        plannedWith: 5,
        warnings: [expect.anything(), expect.stringContaining('Nothing was evaluated')],
      });
      expect(JSON.stringify(unseen)).not.toContain('shop');
      expect(await view(apart.url, 'seriesNames', { tenant: 'anonymous' }, alice)).toMatchObject({ status: 403 });
      const match = 'job:requests:sum';
      expect(await view(apart.url, 'federation', { match }, alice)).toMatchObject({
        tenant: 'team2',
        series: 1,
        bytes: (await federate(match, 'team2')).length,
        needsCredentials: true,
        target: tandem.url,
      });
      expect(await view(apart.url, 'federation', { match, tenant: 'anonymous' }, alice)).toMatchObject({ status: 403 });
      expect(await view(apart.url, 'federation', { match }, bob)).toMatchObject({ status: 403 });
    } finally {
      await apart.stop();
    }
  });

  test('does not let the form override the tenant that a gateway has set', async () => {
    const gateway = { 'x-scope-orgid': 'team2' };
    const match = 'job:requests:sum';
    expect(await view(tandem.url, 'federation', { match }, gateway)).toMatchObject({ tenant: 'team2', series: 1 });
    expect(await view(tandem.url, 'federation', { match, tenant: 'anonymous' }, gateway)).toMatchObject({
      status: 403,
    });
  });

  test('says why an alert does not fire, and leads from one that does to its evaluations', async () => {
    const { page } = browser;
    await browser.open('#/rules/why?alert=NoRequests');
    expect(await page.getByRole('status').innerText()).toContain('rollup.alerting.enabled is false');
    const rollup = 'rollup: { rule_files: [rules.yml], unsupported: skip, alerting: { own_service: true } }';
    writeFileSync(join(dir.path, 'up.yaml'), SHARED_CONFIG + rollup);
    await tandem.process.restart();
    const isFiring = async (): Promise<boolean> => {
      // The group would wait for a tenant that has fallen silent.
      for (const tenant of ['anonymous', 'team2']) await writeRequests(tandem.url, ['api'], tenant);
      await writeRequests(tandem.url, [HOSTILE], 'team3', { value: 0 });
      return JSON.stringify(await view(tandem.url, 'rules', { state: 'firing' })).includes('NoRequests');
    };
    await until(isFiring, { what: 'the alert', intervalMs: 500 });
    await browser.open('#/rules?state=firing');
    await page.getByRole('list', { name: 'Alerts' }).getByRole('link', { name: 'Why?' }).first().click();
    await page.getByRole('heading', { name: 'Who sent the samples' }).waitFor();
    expect(await page.getByRole('status').innerText()).toMatch(/It fired at .* with the value 0\./u);
    expect(await page.getByRole('table', { name: 'Evaluations' }).innerText()).toMatch(/firing\s+0/u);
    expect(await page.getByRole('table', { name: 'Series' }).locator('tbody tr').count()).toBe(1);
    expect(await browser.flaws()).toEqual([]);
    const { output } = await runTandem(
      ['rules', 'why', 'NoRequests', 'tandem_tenant=team3', 'instance=two', '--config.file=up.yaml'],
      { cwd: dir.path },
    );
    expect(output).toMatch(
      /^NoRequests\{instance="two".* of the tenant team3: .*It fired.*Evaluations.*Values.*Samples/su,
    );
  });

  test('says how to begin when there are no rules', async () => {
    writeFileSync(join(dir.path, 'up.yaml'), SHARED_CONFIG);
    await tandem.process.restart();
    await browser.open('#/rules');
    await browser.page.getByRole('heading', { name: 'No rules yet' }).waitFor();
    expect(await browser.flaws()).toEqual([]);
    await browser.open('#/rules/federate?match=nothing');
    await browser.page.getByRole('heading', { name: '0 series' }).waitFor();
  });

  test('has run no script of a label, and asked no other host', () => {
    expect(browser.problems).toEqual([]);
  });
});
