import { existsSync } from 'node:fs';
import path from 'node:path';

import { afterAll, beforeAll, expect, it } from '@jest/globals';
import {
  acquireBinary,
  alertmanager35,
  type AlertsPeer,
  launchAlertmanager,
  launchAlerts,
  runTandem,
  runToEnd,
  tempDir,
  until,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { alertnames, quickConfig, untilFlushed } from './alerts-stage.ts';
import { WebhookSink } from './webhook-sink.ts';

const describeWithAlertmanager = await requires(alertmanager35);

const FOREVER = '2036-01-01T00:00:00Z';

describeWithAlertmanager('migrating from Alertmanager 0.35', () => {
  const folder = tempDir('moving-over');
  let sink: WebhookSink;
  let peer: AlertsPeer | undefined;

  beforeAll(async () => {
    sink = await WebhookSink.start();
  });
  afterAll(async () => {
    await peer?.process.stop();
    await sink.stop();
    await folder.remove();
  });

  it('imports the snapshots once, keeps silences and repeats no notification', async () => {
    const upstream = await launchAlertmanager({ version: '0.35', config: quickConfig(sink.url), dir: folder.path });
    await post(upstream.url, '/api/v2/alerts', alerts('Told', 'AlsoTold'));
    await post(upstream.url, '/api/v2/silences', {
      matchers: [{ name: 'alertname', value: 'Silenced', isRegex: false }],
      startsAt: new Date().toISOString(),
      endsAt: FOREVER,
      createdBy: 'me',
      comment: 'maintenance',
    });
    await until(() => sink.count('Told') === 1 && sink.count('AlsoTold') === 1, { what: 'both' });
    await untilFlushed([upstream], 2);
    await upstream.stop();

    peer = await launchAlerts({ config: quickConfig(sink.url), dir: folder.path });
    const { url } = peer;
    await post(url, '/api/v2/alerts', alerts('Told', 'AlsoTold', 'Silenced', 'New'));
    // Wait until the notified groups have been skipped and the silenced group suppressed.
    const left = async (): Promise<boolean> => {
      const seen = await Promise.all([ended(url, 'skipped'), ended(url, 'suppressed')]);
      return ['Told', 'AlsoTold'].every((name) => seen[0].includes(name)) && seen[1].includes('Silenced');
    };
    await until(left, { what: 'all groups to be looked at' });
    await until(() => sink.count('New') === 1, { what: 'the new one' });
    expect(['Told', 'AlsoTold', 'Silenced', 'New'].map((name) => sink.count(name))).toEqual([1, 1, 0, 1]);
    await expect(alertnames(peer)).resolves.toEqual(['AlsoTold', 'New', 'Silenced', 'Told']);
    expect(existsSync(path.join(folder.path, 'data', 'tandem-imported.json'))).toBe(true);
    const metrics = async (): Promise<string> => (await fetch(`${url}/metrics`)).text();
    expect(await metrics()).toContain('tandem_alerts_imported_records_total{file="nflog",outcome="taken"} 2');
    // The notification is counted after the response, which can be later than the sink sees it.
    const counted = async (): Promise<boolean> =>
      (await metrics()).includes('alertmanager_notifications_total{integration="webhook"} 1\n');
    await until(counted, { what: 'the new one to be counted' });
  });

  it('goes back to Alertmanager with the silences and notifications that came since', async () => {
    await post(peer?.url ?? '', '/api/v2/silences', {
      matchers: [{ name: 'alertname', value: 'Late.*', isRegex: true }],
      startsAt: new Date().toISOString(),
      endsAt: FOREVER,
      createdBy: 'me',
      comment: 'made in Tandem',
    });
    await peer?.process.stop();
    const upstream = await launchAlertmanager({ version: '0.35', config: quickConfig(sink.url), dir: folder.path });
    try {
      const names = ['Told', 'New', 'Silenced', 'Later', 'Newest'];
      await post(upstream.url, '/api/v2/alerts', alerts(...names));
      await until(() => sink.count('Newest') === 1, { what: 'the newest one' });
      await untilFlushed([upstream], 1);
      expect(names.map((name) => sink.count(name))).toEqual([1, 1, 0, 0, 1]);
    } finally {
      await upstream.stop();
    }
  });

  test('needs no change of flags', async () => {
    const command = await acquireBinary({ binary: 'alertmanager-0.35' });
    const flagsIn = (help: string): string[] => help.replaceAll('[no-]', '').match(/(?<=^ +)--[\w.-]+\w/gmu) ?? [];
    const theirs = flagsIn((await runToEnd({ name: 'alertmanager', command, args: ['--help'] })).output);
    const ours = flagsIn((await runTandem(['alerts', '--help-long'])).output);
    expect(theirs).toContain('--web.cors.origin');
    expect(theirs.filter((flag) => !ours.includes(flag) && !flag.startsWith('--help'))).toEqual([]);
  });
});

function alerts(...names: readonly string[]): readonly object[] {
  return names.map((alertname) => ({ labels: { alertname }, startsAt: new Date().toISOString(), endsAt: FOREVER }));
}

async function post(url: string, to: string, body: object): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(`${url}${to}`, { method: 'POST', headers, body: JSON.stringify(body) });
  expect(response.status).toBe(200);
}

/** Fetches the decisions with the given outcome. */
async function ended(url: string, outcome: string): Promise<string> {
  return (await fetch(`${url}/api/v2/tandem/notifications?outcome=${outcome}`)).text();
}
