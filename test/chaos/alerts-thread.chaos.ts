import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';

import { expect, test } from '@jest/globals';
import { freePort, launchTandem, tempDir, untilPasses } from '@tandem/testing';

import { bodyOf, post } from '../harness/load/write-request.ts';
import { metric, readiness } from '../harness/stage/tandem-api.ts';

const CONFIG = 'stream: { partitions: 1 }\nalerts: { config_file: alertmanager.yml }';
/** Node loads this script before Tandem. On SIGUSR2, the thread of the alerts runs what `fault.cjs` holds by then. */
const FAULTS = `
const { BroadcastChannel, isMainThread } = require('node:worker_threads');
const channel = new BroadcastChannel('faults');
if (isMainThread) process.on('SIGUSR2', () => channel.postMessage('now'));
channel.onmessage = () => {
  if (process.argv[1].includes('alerts-worker')) require('./fault.cjs');
};
channel.unref();`;
const DEATHS = [
  { fault: 'throw new Error("a bug")', cause: 'a bug' },
  { fault: 'for (const lists = []; ; ) lists.push(new Array(50_000).fill(0));', cause: 'out of memory' },
];
const STALL =
  'require("node:fs").writeSync(2, "stalled\\n"); Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);';

interface Notification {
  readonly status: string;
  readonly groupLabels: { readonly alertname: string };
}

test('samples flow while the thread of the alerts dies or stalls, and its successor pages nothing twice', async () => {
  const dir = tempDir('alerts-thread');
  const write = (name: string, text: string): void => writeFileSync(join(dir.path, name), text);
  const pages: string[] = [];
  const port = await freePort();
  const receiver = createServer((request, response) => {
    void json(request).then((body) => {
      const { groupLabels, status } = body as Notification;
      pages.push(`${groupLabels.alertname} ${status}`);
      response.end();
    });
  }).listen(port, '127.0.0.1');
  await once(receiver, 'listening');
  const route = { receiver: 'team', group_by: ['alertname'], group_wait: '0s', group_interval: '1s' };
  const receivers = [{ name: 'team', webhook_configs: [{ url: `http://127.0.0.1:${port}/` }] }];
  write('alertmanager.yml', JSON.stringify({ route, receivers }));
  write('faults.cjs', FAULTS);
  const env = { NODE_OPTIONS: `--max-old-space-size=96 --require=${join(dir.path, 'faults.cjs')}` };
  const tandem = await launchTandem({ command: 'up', dir: dir.path, config: CONFIG, env });
  const untilPaged = async (alertname: string): Promise<void> => {
    const body = JSON.stringify([{ labels: { alertname } }]);
    const headers = { 'content-type': 'application/json' };
    expect((await fetch(`${tandem.url}/api/v2/alerts`, { method: 'POST', headers, body })).status).toBe(200);
    await untilPasses('the page to be recorded', async () => {
      const decisions = await fetch(`${tandem.url}/api/v2/tandem/notifications?outcome=sent`);
      expect(await decisions.text()).toContain(alertname);
    });
  };
  const expectSamplesAfter = async (fault: string, line: string): Promise<void> => {
    write('fault.cjs', fault);
    tandem.process.signal('SIGUSR2');
    await untilPasses(line, () => expect(tandem.process.output.text).toMatch(new RegExp(line, 'u')));
    const sample = bodyOf({ metric: 'seen', cluster: 'c', replica: 'a', timestampsMs: [Date.now()] });
    expect((await post(tandem.url, sample)).status).toBe(204);
    expect((await readiness(tandem.url)).status).toBe(200);
  };
  try {
    await untilPaged('Before');
    for (const [index, { fault, cause }] of DEATHS.entries()) {
      await expectSamplesAfter(fault, `cannot handle alerts: their thread has ended.*${cause}`);
      await untilPaged(`After${index}`);
    }
    expect(pages).toEqual(['Before firing', 'After0 firing', 'After1 firing']);
    expect(await metric(tandem.url, 'tandem_task_failures_total', { task: 'thread of alerts' })).toBe(2);
    expect(await metric(tandem.url, 'alertmanager_alerts', { state: 'active' })).toBe(3);
    await expectSamplesAfter(STALL, 'stalled');
    expect(await metric(tandem.url, 'alertmanager_alerts', { state: 'active' })).toBe(3);
    tandem.process.signal('SIGKILL');
  } finally {
    await tandem.stop();
    receiver.close();
    await dir.remove();
  }
});
