import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { COMPATIBLE_VERSION } from '@tandem/alerts';
import { type AlertsPeer, launchAlerts, tempDir, until } from '@tandem/testing';

import { post } from './alerts-stage.ts';
import { WebhookSink } from './webhook-sink.ts';

const folder = tempDir('alerts-clients');
let sink: WebhookSink;
let refusing: WebhookSink;
let peer: AlertsPeer;

beforeAll(async () => {
  [sink, refusing] = await Promise.all([WebhookSink.start(), WebhookSink.start()]);
  const config = `
route:
  { receiver: sink, group_by: [alertname], group_wait: 0s, group_interval: 1s, repeat_interval: 100ms,
    routes: [{ receiver: broken, matchers: [alertname=Refused] }] }
receivers:
  - { name: sink, webhook_configs: [{ url: '${sink.url}' }] }
  - { name: broken, webhook_configs: [{ url: '${refusing.url}secret-token' }] }
`;
  peer = await launchAlerts({ config, dir: folder.path });
});
afterAll(async () => {
  await peer.process.stop();
  await Promise.all([sink.stop(), refusing.stop(), folder.remove()]);
});

test('a resolved notification is sent even if repeat_interval is much shorter than group_interval', async () => {
  await post(peer, { alertname: 'Short' });
  await until(() => sink.count('Short') > 0, { what: 'the notification' });
  await post(peer, { alertname: 'Short' }, { endsAt: new Date().toISOString() });
  expect(await until(() => sink.count('Short', 'resolved') > 0, { what: 'the end' })).toBe(true);
});

test('metrics and webhooks report the compatible Alertmanager version', async () => {
  await post(peer, { alertname: 'Version' });
  expect(await until(() => sink.userAgent, { what: 'a notification' })).toBe(`Alertmanager/${COMPATIBLE_VERSION}`);
  expect(await (await fetch(`${peer.url}/metrics`)).text()).toContain(
    `alertmanager_build_info{version="${COMPATIBLE_VERSION}"`,
  );
});

test('the startup message includes the process ID', () => {
  expect(peer.process.output.text).toContain(`pid=${peer.process.pid}`);
});

test('a repeatedly failing webhook is logged once, and so is its recovery', async () => {
  refusing.status = 400;
  await post(peer, { alertname: 'Refused' });
  await until(() => refusing.count('Refused') >= 3, { what: 'three attempts' });
  refusing.status = 200;
  await peer.process.waitForLine(/delivered again.*receiver=broken/u);
  const { text } = peer.process.output;
  expect(text.match(/notification failed.*/gu)).toEqual([
    expect.stringMatching(/receiver=broken integration="?webhook\[0\].*400/u),
  ]);
  expect(text).not.toContain('secret-token');
});

/** Its expressions are broken, so compiling any of them would give another error. */
function silenceWith(count: number): string {
  const matchers = Array.from({ length: count }, (_, i) => ({ name: `x${i}`, value: '(a+', isRegex: true }));
  return JSON.stringify({
    matchers,
    startsAt: new Date(),
    endsAt: new Date(Date.now() + 1e7),
    createdBy: 'a',
    comment: 'b',
  });
}

const LONG = 'x'.repeat(1_000_000);
const alertWith = (fields: object): string => JSON.stringify([{ labels: { a: 'b' }, ...fields }]);

test.each([
  ['a long label', 'alerts', alertWith({ labels: { a: LONG } }), /of all labels\.a"/u],
  ['a long name', 'alerts', alertWith({ annotations: { [LONG]: '' } }), /of all annotations\.x{100}"/u],
  ['a long URL', 'alerts', alertWith({ generatorURL: LONG }), /of all generatorURL/u],
  ['a long time', 'alerts', alertWith({ endsAt: LONG }), /endsAt is longer than/u],
  ['a long comment', 'silences', JSON.stringify({ comment: LONG }), /of all in comment/u],
  ['a post of many invalid alerts', 'alerts', `[${'{"labels":{}},'.repeat(999)}{"labels":{}}]`, /^.{1,5000}more char/u],
  ['a post of hundreds of long names', 'alerts', `[{${`"${LONG.slice(-17_000)}":1,`.repeat(300)}`, /JSON values/u],
  ['a silence of megabytes', 'silences', silenceWith(100_000), /maximum size.*most of all in matchers/u],
  ['a silence too large for a record', 'silences', silenceWith(30_000), /limit: 900000 bytes/u],
  ['a silence of thousands of expressions', 'silences', silenceWith(5000), /too large/u],
  ['a filter of many repetitions', `alerts?receiver=${'a{1000}'.repeat(100)}`, null, /too large/u],
  ['a post of a million alerts', 'alerts', `[${'{},'.repeat(1e6)}`, /JSON values/u],
])('%s is rejected before it is parsed or compiled', async (_, path, body, says) => {
  const init = { method: body === null ? 'GET' : 'POST', headers: { 'content-type': 'application/json' }, body };
  const response = await fetch(`${peer.url}/api/v2/${path}`, init);
  expect([response.status, await response.text()]).toEqual([400, expect.stringMatching(says)]);
});
