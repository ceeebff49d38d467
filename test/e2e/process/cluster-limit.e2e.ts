import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { launchTandem, type TandemPeer, tempDir } from '@tandem/testing';

import { write } from '../../harness/load/write-request.ts';
import { PageSink } from '../../harness/servers/page-sink.ts';

const folder = tempDir('cluster-limit');
const pager = new PageSink();
let tandem: TandemPeer;

beforeAll(async () => {
  await pager.start();
  await writeFile(join(folder.path, 'routes.yml'), pager.routes);
  const config = 'stream: { partitions: 1 }\ndedup: { max_clusters: 1 }\nalerts: { config_file: routes.yml }';
  tandem = await launchTandem({ command: 'up', dir: folder.path, config });
});
afterAll(async () => {
  await tandem.stop();
  await Promise.all([pager.stop(), folder.remove()]);
});

test('one request of a cluster over the limit pages without any rule, and links to the runbook', async () => {
  for (const cluster of ['admitted', 'dropped'])
    await write(tandem.url, { metric: 'up', cluster, replica: 'a', timestampsMs: [Date.now()] });
  await pager.untilTold({ alertname: 'TandemTooManyClusters', tenant: 'anonymous' });
  expect(pager.alerts).toHaveLength(1);
  const { port, pathname, hash } = new URL(pager.alerts[0]?.annotations['runbook'] ?? '');
  expect([port, hash]).toEqual([new URL(tandem.url).port, '#tandemtoomanyclusters']);
  expect(await (await fetch(tandem.url + pathname)).text()).toContain(' id="tandemtoomanyclusters"');
});
