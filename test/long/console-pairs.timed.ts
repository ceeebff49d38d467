import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { compress, encode } from '@tandem/remote-write';
import { launchTandem, runTandem, type TandemPeer, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { browserProgram, type ConsoleBrowser, openBrowser } from '../e2e/console/browser.ts';
import { postOrThrow } from '../harness/load/write-request.ts';
import { dedupStatus } from '../harness/stage/tandem-api.ts';
import { clickScript } from './click-script.ts';

const CLUSTERS = 1000;
const DEADLINE_MS = 200;
const SEND_EVERY_MS = 5000;

/** What to click, and an element that exists only once the answer is there. */
const CLICKS = [
  ['next page', 'a[href$="page=2"]', 'a[href$="/c0050"]'],
  ['a cluster', 'a[href$="/c0050"]', '.timeline'],
  ['a dialog', '.heading button:enabled', 'dialog[open]'],
  ['cancel', 'dialog[open] button', 'main:not(:has(dialog[open]))'],
  ['a range', 'a[href$="range=24h"]', 'table[aria-label="Samples in 24h"]'],
  ['the list', 'main a[href="#/pairs"]', 'a[href$="/c0049"]'],
  ['a verdict', 'a[href$="verdict=pinned"]', 'tbody tr:only-child'],
  ['the overview', 'nav a', '.stream'],
] as const;

function samplesOf(replica: string): Uint8Array {
  const series = Array.from({ length: CLUSTERS }, (_, index) => {
    const labels = { __name__: 'load', __replica__: replica, cluster: `c${String(index).padStart(4, '0')}` };
    const samples = [{ timestampMs: Date.now(), value: 1 }];
    return { labels: Object.entries(labels).map(([name, value]) => ({ name, value })), samples };
  });
  return compress(encode('v1', series));
}

const describeWith = await requires(browserProgram);

describeWith('the page of HA pairs with 1,000 clusters that send', () => {
  let tandem: TandemPeer;
  let browser: ConsoleBrowser;
  let timer: NodeJS.Timeout;
  let sending = Promise.resolve();

  beforeAll(async () => {
    tandem = await launchTandem({ command: 'up', config: 'dedup: { max_clusters: 0 }' });
    const send = async (): Promise<void> => {
      for (const replica of ['a', 'b']) await postOrThrow(`${tandem.url}/api/v1/write`, samplesOf(replica));
    };
    await send();
    timer = setInterval(() => void (sending = sending.then(send)), SEND_EVERY_MS);
    await until(async () => (await dedupStatus(tandem.url)).clusters.length === CLUSTERS, { what: 'all clusters' });
    await runTandem(['ha', 'pin', 'c0000', 'a', '--config.file=up.yaml'], { cwd: tandem.dir });
    browser = await openBrowser(tandem.url);
  });
  afterAll(async () => {
    clearInterval(timer);
    await sending;
    await browser.close();
    await tandem.stop();
  });

  test('answers each click within 200 ms', async () => {
    await browser.open('#/pairs');
    await browser.page.getByText('2,000 replicas').waitFor();
    const tookMs: Record<string, number> = {};
    for (const [name, target, answer] of CLICKS)
      tookMs[name] = await browser.page.evaluate(clickScript(target, answer));
    process.stdout.write(`Clicks in ms: ${JSON.stringify(tookMs)}\n`);
    expect(Object.entries(tookMs).filter(([, ms]) => ms > DEADLINE_MS)).toEqual([]);
  });
});
