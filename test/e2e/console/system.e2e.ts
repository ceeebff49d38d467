import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { launchTandem, type ReceivedRequest, runTandem, ScriptedServer, type TandemPeer, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { write } from '../../harness/load/write-request.ts';
import { browserProgram, type ConsoleBrowser, HOSTILE, openBrowser } from './browser.ts';

const describeWithBrowser = await requires(browserProgram);

/** Every secret contains this word. */
const SECRET = 'hunter2';

function configOf({ url }: ScriptedServer): string {
  return `
web: { enable_lifecycle: true, external_url: "http://127.0.0.1/?key=${SECRET}-external" }
stream:
  partitions: 4
  kafka: { sasl: { mechanism: plain, username: tandem, password: ${SECRET}-sasl } }
lease:
  driver: embedded
  redis: { url: "redis://:${SECRET}-url@127.0.0.1:1", password: ${SECRET}-redis, sentinel_password: ${SECRET}-sentinel }
forward:
  targets:
    - name: store
      url: "${url.replace('//', `//user:${SECRET}-userinfo@`)}/${SECRET}-in-the-path-of-it/write?key=${SECRET}%2Fquery&${SECRET}-bare"
      headers: { X-Key: ${SECRET}-header }
      http_headers: { X-Other: { secrets: [${SECRET}-list] } }
    - name: bearer
      url: ${url}/bearer
      bearer_token: ${SECRET}-bearer
    - name: oauth
      url: ${url}/oauth
      oauth2:
        client_id: tandem
        client_secret: ${SECRET}-client
        token_url: "${url}/token?key=${SECRET}-token-url"
        endpoint_params: { assertion: ${SECRET}-parameter }
`;
}

describeWithBrowser('the System page', () => {
  let target: ScriptedServer;
  let tandem: TandemPeer;
  let browser: ConsoleBrowser;
  let status = 400;
  const accepted: ReceivedRequest[] = [];
  const view = async (name: string): Promise<string> =>
    (await fetch(`${tandem.url}/api/v1/console/views/${name}`)).text();
  const retry = async (body: object): Promise<readonly [number, unknown]> => {
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
    const response = await fetch(`${tandem.url}/api/v1/console/actions/retry`, request);
    return [response.status, await response.json()];
  };
  const openIds = async (query = ''): Promise<readonly string[]> =>
    (JSON.parse(await view(`rejects?${query}`)) as { rejects: { id: string }[] }).rejects.map(({ id }) => id);
  const pressOn = async (role: 'button' | 'link', name: string | RegExp): Promise<void> => {
    const wanted = browser.page.getByRole(role, { name }).first();
    await wanted.waitFor();
    while ((await wanted.and(browser.page.locator(':focus')).count()) === 0) await browser.page.keyboard.press('Tab');
    await browser.page.keyboard.press('Enter');
  };
  const confirm = async (): Promise<void> => {
    await browser.page.getByRole('dialog').waitFor();
    for (const key of ['Tab', 'Enter']) await browser.page.keyboard.press(key);
  };

  beforeAll(async () => {
    target = await new ScriptedServer().start();
    target.answer = (request) => {
      const { url, headers } = request;
      if (url.startsWith('/token')) return { status: 200, body: `{"access_token":"${SECRET}-access"}` };
      if (status === 204) accepted.push(request);
      const basic = Buffer.from(headers.authorization?.split('Basic ')[1] ?? '', 'base64').toString();
      const echo = [url, basic, headers.authorization, headers['x-key'], headers['x-other']].join(' ');
      return { status, body: `out of bounds <img src=x onerror=alert(1)> ${echo}` };
    };
    tandem = await launchTandem({ command: 'up', config: configOf(target) });
    browser = await openBrowser(tandem.url);
    await write(tandem.url, { metric: 'refused_metric', cluster: HOSTILE, replica: 'a', timestampsMs: [Date.now()] });
    await until(async () => (await openIds()).length === 3, { what: 'a reject of each target' });
  });
  afterAll(async () => {
    await browser.close();
    await tandem.stop();
    await target.stop();
  });

  test('shows targets, lag, instances, stores and versions, also under the address of Alertmanager', async () => {
    const { page } = browser;
    await browser.open('#/status');
    const hasText = /Refused .* ago: .*out of bounds <img.*stopped.*1 open/su;
    await page
      .getByRole('row', { name: /^store/u })
      .filter({ hasText })
      .waitFor();
    expect(await page.getByRole('list', { name: 'Lag of dedup' }).getByRole('listitem').count()).toBe(4);
    const instances = await page.getByRole('table', { name: 'Instances' }).innerText();
    expect(instances).toMatch(/ingest, dedup, forward, console\s+http:\S+\s+ready\s+\d+\.\d+\.\d+\s+[\da-f]{12}/u);
    expect(await page.getByRole('region', { name: 'Embedded log' }).innerText()).toMatch(
      /Partitions\s+4.* free.*Size.*Replay reaches back to.*Bridges an outage of/su,
    );
    expect(await page.getByRole('region', { name: 'Versions' }).innerText()).toContain(process.version);
    expect(await browser.flaws()).toEqual([]);
  });

  test('shows the lines to paste of a finding as text that can be copied, and its times in the page’s zone', async () => {
    const { page } = browser;
    const paste = `dedup:\n  replica_label: ${HOSTILE}\n`;
    const finding = { health: 'failing', problem: 'Wrong since 2026-03-01T12:00:00.000Z.', remedy: 'Paste it.', paste };
    // No real finding repeats text that is this hostile.
    await page.route(/console\/events/u, (route) => {
      const index = new URL(route.request().url()).searchParams.getAll('view').indexOf('targets');
      const event = { view: index, nowMs: Date.now(), result: { targets: [], findings: [finding] } };
      return route.fulfill({ contentType: 'text/event-stream', body: `data: ${JSON.stringify(event)}\n\n` });
    });
    await page.goto('about:blank');
    await page.goto(`${tandem.url}/#/system`);
    const block = page.getByRole('group', { name: 'Lines to paste' });
    expect(await block.locator('pre').textContent()).toBe(paste);
    expect(await page.getByText('Wrong since').innerText()).toMatch(/\b(?:9|21):00:00/u);
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
    await block.getByRole('button', { name: 'Copy' }).click();
    await block.getByRole('button', { name: 'Copied' }).waitFor();
    expect(await page.evaluate('navigator.clipboard.readText()')).toBe(paste);
    await page.unrouteAll();
  });

  test('shows no secret, although the target repeats all that it was sent', async () => {
    const names = ['targets', 'lag', 'instances', 'stores', 'configuration', 'rejects'];
    const ids = await openIds();
    const texts = await Promise.all(names.map(view));
    for (const id of ids) texts.push(await view(`reject?id=${id}`), JSON.stringify(await retry({ id })));
    expect(texts.filter((text) => text.includes('out of bounds'))).toHaveLength(8);
    expect(texts.filter((text) => text.includes(SECRET))).toEqual([]);
  });

  test('shows the configuration in force, and names the keys that wait for a restart', async () => {
    const file = join(tandem.dir, 'up.yaml');
    const flags = [`--config.file=${file}`, `--web.listen-address=${new URL(tandem.url).host}`];
    const { output } = await runTandem(['check', 'config', '--print', ...flags], { cwd: tandem.dir });
    await writeFile(file, `${await readFile(file, 'utf8')}\nlog: { level: warn, format: json }`);
    expect((await fetch(`${tandem.url}/-/reload`, { method: 'POST' })).status).toBe(200);
    await browser.open('#/system/configuration');
    const shown = await browser.page.locator('pre').textContent();
    const printed = output.replace(/^warning: lease\.redis: .*\n/mu, '');
    expect(shown?.trim()).toBe(printed.replace('level: info', 'level: warn').trim());
    expect(await browser.page.getByRole('status').innerText()).toMatch(/need a restart: log\.format$/u);
    expect(await browser.flaws()).toEqual([]);
  });

  test('refuses a retry that names nothing, or something unknown', async () => {
    const bodies = [{}, { id: 'x' }, { id: '0-999' }, { target: 'other' }];
    const statuses: number[] = [];
    for (const body of bodies) statuses.push((await retry(body))[0]);
    expect(statuses).toEqual([400, 400, 404, 404]);
    expect(await view('reject?id=0-999')).toContain('there is no reject 0-999');
  });

  test('leads by keyboard to a reject’s series, and keeps it open until a retry delivers it', async () => {
    const { page } = browser;
    await browser.open('#/system');
    await pressOn('link', '1 open');
    // The page that the link leaves has the same text in the row of each target.
    const has = page.getByRole('link', { name: /^\d+-\d+$/u });
    await page
      .getByRole('row', { name: /out of bounds/u })
      .filter({ has })
      .waitFor();
    expect(await browser.flaws()).toEqual([]);
    await pressOn('link', /^\d+-\d+$/u);
    expect(await page.getByRole('table', { name: 'Series' }).innerText()).toMatch(/refused_metric.*<script>/su);
    await pressOn('button', 'Retry');
    await confirm();
    await page.getByText('Delivered 0 of 1 reject').waitFor();
    expect(await browser.flaws()).toEqual([]);
    status = 204;
    await pressOn('button', 'Retry');
    await confirm();
    await page.getByText('Delivered 1 of 1 reject, with 1 sample.').waitFor();
    await page.getByRole('button', { name: 'Retry' }).waitFor({ state: 'detached' });
    expect(accepted.map(({ body }) => body.includes('refused_metric'))).toEqual([true]);
    expect([await openIds('target=store'), (await openIds('search=BEARER')).length > 0]).toEqual([[], true]);
  });

  test('retries all rejects of one target by button', async () => {
    await browser.open('#/system');
    await pressOn('button', 'Retry all');
    await confirm();
    await browser.page.getByText('Delivered 1 of 1 reject').waitFor();
    expect([accepted.at(-1)?.url, await openIds('target=bearer')]).toEqual(['/bearer', []]);
    expect(browser.problems).toEqual([]);
  });

  test('runs one retry at a time, ends it while the target is down, and shows the lag growing', async () => {
    status = 503;
    await write(tandem.url, { metric: 'waiting', cluster: 'team1', replica: 'a', timestampsMs: [Date.now()] });
    const outcomes = await Promise.all([retry({ target: 'oauth' }), retry({ target: 'oauth' })]);
    expect(outcomes.toSorted(([a], [b]) => a - b)).toEqual([
      [200, { delivered: 0, undelivered: 0, samples: 0, isFinished: false, notes: [] }],
      [409, { error: 'another retry is still running' }],
    ]);
    expect(await openIds()).toHaveLength(1);
    await browser.open('#/system');
    await browser.page
      .getByRole('list', { name: 'Lag of forward to store' })
      .getByText(/^!+ \d/u)
      .waitFor();
    expect(await browser.flaws()).toEqual([]);
  });
});
