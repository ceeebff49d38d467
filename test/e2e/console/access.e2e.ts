import { writeFile } from 'node:fs/promises';
import { createServer, request, type Server } from 'node:http';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { freePort, httpOk, launchTandem, type TandemPeer, tempDir, until, untilPasses } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { bodyOf, post } from '../../harness/load/write-request.ts';
import { runAllSteps } from '../../harness/stage/cleanup.ts';
import { browserProgram, type ConsoleBrowser, openBrowser } from './browser.ts';

const describeWith = await requires(browserProgram);

const PASSWORD = 'opensesame';
const HASH = '$2b$04$FHPYOGpTFM1wL0.v6erBiO1k4SWOZygvniY1vSdP08E2ByKYkfX3q';
const PREFIX = '/ops/tandem';
const PAIR = '#/pairs/anonymous/prod';
const PAIR_VIEW = '/api/v1/console/views/pair?tenant=anonymous&cluster=prod';
const PIN = { tenant: 'anonymous', cluster: 'prod', command: 'pin', replica: 'a', why: 'not allowed' };

const basic = (user: string): string => `Basic ${btoa(`${user}:${PASSWORD}`)}`;

/**
 * A reverse proxy that strips the prefix and replaces the host. It drops Sec-Fetch-Site, which browsers send over plain
 * HTTP only to the loopback, so that Tandem has to judge by the origin.
 */
function proxyTo(target: string): Server {
  return createServer((incoming, outgoing) => {
    const { url = '', method } = incoming;
    if (!url.startsWith(`${PREFIX}/`)) return void outgoing.writeHead(404).end();
    const headers = { ...incoming.headers, host: new URL(target).host };
    delete headers['sec-fetch-site'];
    const upstream = request(target + url.slice(PREFIX.length), { method, headers }, (answer) => {
      answer.pipe(outgoing.writeHead(answer.statusCode ?? 502, answer.headers));
    });
    upstream.on('error', () => outgoing.destroy());
    outgoing.on('close', () => upstream.destroy());
    incoming.pipe(upstream);
  });
}

describeWith('the console with roles, behind a proxy with a path prefix', () => {
  const folder = tempDir('console-access');
  const cleanups: (() => unknown)[] = [() => folder.remove()];
  let tandem: TandemPeer;
  let browser: ConsoleBrowser;
  let url: string;

  beforeAll(async () => {
    const port = await freePort();
    url = `http://127.0.0.1:${port}${PREFIX}`;
    const users = Object.fromEntries(['steerer', 'reader', 'sender'].map((user) => [user, HASH]));
    await writeFile(join(folder.path, 'web.yml'), JSON.stringify({ basic_auth_users: users }));
    const config = `
web: { config_file: web.yml, steering_users: [steerer], sending_users: [sender], external_url: '${url}/' }
stream: { partitions: 1 }
dedup: { failover_timeout: 10m }`;
    tandem = await launchTandem({ command: 'up', dir: folder.path, config, authorization: basic('sender') });
    cleanups.push(() => tandem.stop());
    const proxy = proxyTo(tandem.url).listen(port, '127.0.0.1');
    cleanups.push(() => proxy.close().closeAllConnections());
    for (const replica of ['a', 'b']) {
      const body = bodyOf({ metric: 'up', cluster: 'prod', replica, timestampsMs: [Date.now()] });
      await post(tandem.url, body, { authorization: basic('sender') });
    }
    await until(() => httpOk(url + PAIR_VIEW, { authorization: basic('reader') }), { what: 'the pair' });
    browser = await openBrowser(url, { username: 'reader', password: PASSWORD });
    cleanups.push(() => browser.close());
  });
  afterAll(() => runAllSteps(cleanups.toReversed()));

  async function isPinned(): Promise<boolean> {
    const headers = { authorization: basic('reader') };
    const response = await fetch(url + PAIR_VIEW, { headers });
    expect(response.status).toBe(200);
    return (await response.text()).includes('"isPinned":true');
  }

  test('a reader sees the pair with disabled buttons, and cannot steer without them either', async () => {
    const { page } = browser;
    await browser.open(PAIR);
    await page.getByText('reader (read only)').waitFor();
    for (const name of ['Fail over', 'Pin', 'Release', 'Retire']) {
      expect(await page.getByRole('button', { name, exact: true }).isDisabled()).toBe(true);
    }
    const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(PIN) };
    const answer = `fetch('api/v1/console/actions/steerPair', ${JSON.stringify(init)}).then((each) => each.text())`;
    expect(await page.evaluate<string>(answer)).toContain('may only read');
    expect(await isPinned()).toBe(false);
    expect(browser.problems).toEqual([]);
  });

  test('a steerer pins a replica, and the log names the user', async () => {
    const { page } = browser;
    await page.setExtraHTTPHeaders({ authorization: basic('steerer') });
    await browser.open(PAIR);
    await page.getByRole('button', { name: 'Pin', exact: true }).click();
    await page.getByRole('dialog').getByLabel('Reason').fill('upgrade');
    await page.keyboard.press('Enter');
    await untilPasses('the pin', async () => {
      expect(await isPinned()).toBe(true);
      expect(tandem.process.output.text).toMatch(/console action.*user=steerer.*status=200.*upgrade/u);
    });
    expect(browser.problems).toEqual([]);
  });
});
