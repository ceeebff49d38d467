import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { compress, encode } from '@tandem/remote-write';
import { launchTandem, runTandem, ScriptedServer, type TandemPeer, until } from '@tandem/testing';

import { alertmanagerYaml, postAlerts, type PostedAlert, postSilence } from '../../e2e/console/alerts-stage.ts';
import { launchWithRules } from '../../e2e/console/rules-fixture.ts';
import { postOrThrow } from '../../harness/load/write-request.ts';
import { dedupStatus } from '../../harness/stage/tandem-api.ts';

/** An element, by its CSS selector or by a part of its text. */
export type Element = string | { readonly text: string };

/** What to click, and an element that exists only once the answer is there. */
export type Click = readonly [name: string, target: Element, answer: Element];

/** A page of the console in a large installation. */
export interface LargePage {
  readonly title: string;
  readonly address: string;
  /** An element that exists once the page has all its data. */
  readonly loaded: Element;
  readonly clicks: readonly Click[];
  /** Starts and fills a Tandem in the folder. What else it starts, it ends in a step that it adds to `ends`. */
  readonly launch: (dir: string, ends: (() => unknown)[]) => Promise<TandemPeer>;
}

const CLUSTERS = 1000;
const SEND_EVERY_MS = 5000;

export const LARGE_PAGES: readonly LargePage[] = [
  {
    title: 'HA pairs: 1,000 clusters that send',
    address: '#/pairs',
    loaded: { text: '2,000 replicas' },
    clicks: [
      ['next page', 'a[href$="page=2"]', 'a[href$="/c0050"]'],
      ['a cluster', 'a[href$="/c0050"]', '.timeline'],
      ['a dialog', '.heading button:enabled', 'dialog[open]'],
      ['cancel', 'dialog[open] button', 'main:not(:has(dialog[open]))'],
      ['a range', 'a[href$="range=24h"]', 'table[aria-label="Samples in 24h"]'],
      ['the list', 'main a[href="#/pairs"]', 'a[href$="/c0049"]'],
      ['a verdict', 'a[href$="verdict=pinned"]', 'tbody tr:only-child'],
      ['the overview', 'nav a', '.stream'],
    ],
    launch: launchWithPairs,
  },
  {
    title: 'Rules: 2,000 rules',
    address: '#/rules',
    loaded: 'a[href$="page=2"]',
    clicks: [
      ['next page', 'a[href$="page=2"]', 'a[href$="g5%3Ar0"]'],
      ['a state', 'button.rule-state.warning', 'tbody tr:only-child'],
      ['a rule', 'tbody a', '.snippet'],
      ['the form', 'a[href="#/rules/try"]', 'form .editor'],
      ['the list', '.tabs a[href="#/rules"]', 'a[href$="g0%3Ar0"]'],
    ],
    launch: (dir) => launchWithRules(dir, Array.from({ length: 200 }, groupAt)),
  },
  {
    title: 'Alerts: 10,000 alerts',
    address: '#/alerts',
    loaded: { text: '481 groups left' },
    clicks: [
      ['more groups', { text: '481 groups left' }, { text: '461 groups left' }],
      ['more alerts', { text: '4,945 alerts left' }, { text: '4,900 alerts left' }],
      ['a state', { text: 'Silenced' }, { text: '5,000 alerts' }],
      ['a label', { text: 'job=job-0' }, { text: '715 alerts' }],
      ['a new silence', { text: 'Silence all' }, { text: 'It matches 715 of' }],
      ['silences', { text: 'Silences' }, { text: '75 silences left' }],
      ['notifications', { text: 'Notifications' }, { text: 'Nothing of this kind' }],
      ['alerts', { text: 'Alerts' }, { text: '481 groups left' }],
    ],
    launch: launchWithAlerts,
  },
  {
    title: 'System: 1,000 rejects, 32 partitions',
    address: '#/system',
    loaded: '.open-rejects a',
    clicks: [
      ['rejects', '.open-rejects a', '.reject-id'],
      ['more', 'button.more', 'tbody tr:nth-child(100)'],
      ['a reject', '.reject-id', 'table[aria-label="Series"]'],
      ['a dialog', '.heading button:enabled', 'dialog[open]'],
      ['cancel', 'dialog[open] button', 'main:not(:has(dialog[open]))'],
      ['configuration', 'a[href="#/system/configuration"]', '.snippet'],
      ['health', '.tabs a[href="#/system"]', 'main:has(.lag-row):not(:has([aria-busy=true]))'],
    ],
    launch: launchWithRejects,
  },
];

/** Sends one sample for each cluster. */
async function send({ url }: TandemPeer, replica: string): Promise<void> {
  const series = Array.from({ length: CLUSTERS }, (_, index) => {
    const labels = { __name__: 'load', __replica__: replica, cluster: `c${String(index).padStart(4, '0')}` };
    const samples = [{ timestampMs: Date.now(), value: 1 }];
    return { labels: Object.entries(labels).map(([name, value]) => ({ name, value })), samples };
  });
  await postOrThrow(`${url}/api/v1/write`, compress(encode('v1', series)));
}

async function launchWithPairs(dir: string, ends: (() => unknown)[]): Promise<TandemPeer> {
  const tandem = await launchTandem({ command: 'up', dir, config: 'dedup: { max_clusters: 0 }' });
  const sendBoth = (): Promise<void> => send(tandem, 'a').then(() => send(tandem, 'b'));
  let sending = sendBoth();
  const timer = setInterval(() => void (sending = sending.then(sendBoth)), SEND_EVERY_MS);
  ends.push(() => {
    clearInterval(timer);
    return sending;
  });
  await until(async () => (await dedupStatus(tandem.url)).clusters.length === CLUSTERS, { what: 'all clusters' });
  await runTandem(['ha', 'pin', 'c0000', 'a', '--config.file=up.yaml'], { cwd: dir });
  return tandem;
}

function groupAt(_: unknown, group: number): object {
  const rules = Array.from({ length: 10 }, (__, rule) => ({
    record: `g${group}:r${rule}`,
    expr: `sum by (job) (rate(requests{service="s${group}",code="${rule}"}[5m]))`,
  }));
  return { name: `g${group}`, rules };
}

async function launchWithAlerts(dir: string): Promise<TandemPeer> {
  // No group is due during the run, so the webhook is never called.
  writeFileSync(join(dir, 'alertmanager.yml'), alertmanagerYaml('http://127.0.0.1:1/', '1h'));
  const tandem = await launchTandem({ command: 'up', dir, config: 'alerts: { config_file: alertmanager.yml }' });
  const alerts = Array.from({ length: 10_000 }, alertAt);
  while (alerts.length > 0) await postAlerts(tandem.url, alerts.splice(0, 1000));
  for (let index = 0; index < 100; index++) await postSilence(tandem.url, 'instance', `node-${index}:9100`);
  return tandem;
}

/** Half of the alerts are in one group, and the others in 500. */
function alertAt(_: unknown, index: number): PostedAlert {
  const isCritical = index % 2 === 0;
  return {
    labels: {
      alertname: isCritical ? 'Down' : `Slow${index % 1000}`,
      severity: isCritical ? 'critical' : 'warning',
      instance: `node-${index}:9100`,
      job: `job-${index % 7}`,
      region: 'north',
    },
    annotations: { summary: `node-${index} has not answered in time for five minutes` },
    generatorURL: `http://prometheus.example.org/graph?g0.expr=up%7Binstance%3D%22node-${index}%22%7D`,
  };
}

async function launchWithRejects(dir: string, ends: (() => unknown)[]): Promise<TandemPeer> {
  const target = await new ScriptedServer().start();
  ends.push(() => target.stop());
  target.answer = () => ({ status: 400, body: 'out of bounds' });
  const config = `
stream: { partitions: 32 }
dedup: { max_clusters: 0 }
forward: { targets: [{ name: store, url: "${target.url}" }] }`;
  const tandem = await launchTandem({ command: 'up', dir, config });
  await send(tandem, 'a');
  const rejects = async (): Promise<string> => (await fetch(`${tandem.url}/api/v1/console/views/rejects`)).text();
  await until(async () => (await rejects()).includes(`"total":${CLUSTERS}`), { what: 'all rejects' });
  return tandem;
}
