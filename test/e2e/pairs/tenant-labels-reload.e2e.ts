import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { compress, encode } from '@tandem/remote-write';
import { launchTandem, type TandemPeer, tempDir, until } from '@tandem/testing';

import { post } from '../../harness/load/write-request.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';
import { metric } from '../../harness/stage/tandem-api.ts';

const TENANT = 'new-team';
const SENT_MS = Date.now();

function bodyOf(name: string, own: Readonly<Record<string, string>>): Uint8Array {
  const labels = Object.entries({ __name__: name, zone: 'prod', ...own });
  const samples = [{ timestampMs: SENT_MS, value: 1 }];
  return compress(encode('v1', [{ labels: labels.map(([label, value]) => ({ name: label, value })), samples }]));
}

describe('a tenant with its own HA labels', () => {
  const folder = tempDir('tenant-labels-reload');
  let target: Recorder;
  let tandem: TandemPeer;
  let config: string;

  const sendAs = async (name: string, own: Readonly<Record<string, string>>): Promise<void> => {
    expect(await post(tandem.url, bodyOf(name, own), { 'x-scope-orgid': TENANT })).toMatchObject({ status: 204 });
  };
  const send = (name: string, replica: string): Promise<void> => sendAs(name, { prom: replica });
  const arrived = (): readonly unknown[] =>
    [...target.samples('').keys()].toSorted().map((key) => JSON.parse(key) as unknown);

  beforeAll(async () => {
    target = await new Recorder().start();
    config = `
web: { enable_lifecycle: true }
${forwardTo({ recorder: target })}
`;
    tandem = await launchTandem({ command: 'up', dir: folder.path, config });
  });
  afterAll(async () => {
    await tandem.stop();
    await target.stop();
    await folder.remove();
  });

  test('is deduplicated from the first request after a reload', async () => {
    await send('before', 'a');
    await send('before', 'b');
    await until(() => arrived().length === 2, { what: 'both copies' });
    const own = `{ tenant: ${TENANT}, cluster_label: zone, replica_label: prom }`;
    writeFileSync(path.join(folder.path, 'up.yaml'), `${config}dedup: { overrides: [${own}] }\n`);
    const reloaded = await fetch(`${tandem.url}/-/reload`, { method: 'POST' });
    expect([reloaded.status, await reloaded.text()]).toEqual([200, expect.stringContaining('dedup.overrides')]);
    await send('behind', 'a');
    await send('behind', 'b');
    const dropped = (): Promise<number> => metric(tandem.url, 'tandem_dedup_deduped_samples_total', { user: TENANT });
    await until(async () => (await dropped()) === 1, { what: 'the standby’s copy to be dropped' });
    await until(() => arrived().length > 2, { what: 'the elected replica’s copy' });
    expect(arrived()).toEqual([
      { __name__: 'before', prom: 'a', zone: 'prod' },
      { __name__: 'before', prom: 'b', zone: 'prod' },
      { __name__: 'behind', zone: 'prod' },
    ]);
  });

  test('has its new replica label removed from the first request after a restart', async () => {
    await tandem.stop();
    const own = `{ tenant: ${TENANT}, cluster_label: zone, replica_label: server }`;
    const restarted = `${config}dedup: { overrides: [${own}] }\n`;
    tandem = await launchTandem({ command: 'up', dir: folder.path, config: restarted });
    await sendAs('restarted', { server: 'a' });
    await until(() => arrived().length > 3, { what: 'the sample' });
    expect(arrived().at(-1)).toEqual({ __name__: 'restarted', zone: 'prod' });
  });

  test('has one copy stored without any of its several replica labels', async () => {
    const own = `{ tenant: ${TENANT}, cluster_label: zone, replica_label: server, extra_replica_labels: [site] }`;
    writeFileSync(path.join(folder.path, 'up.yaml'), `${config}dedup: { overrides: [${own}] }\n`);
    expect((await fetch(`${tandem.url}/-/reload`, { method: 'POST' })).status).toBe(200);
    for (const site of ['x', 'y']) await sendAs('several', { zone: 'both', server: 'a', site });
    await sendAs('then', { zone: 'both', server: 'a', site: 'x' });
    await until(() => JSON.stringify(arrived()).includes('"then"'), { what: 'the last sample' });
    await until(() => arrived().length > 5, { what: 'the sample before it' });
    expect(arrived().slice(4)).toEqual(['several', 'then'].map((name) => ({ __name__: name, zone: 'both' })));
  });
});
