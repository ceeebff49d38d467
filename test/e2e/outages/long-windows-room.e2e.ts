import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';
import { storeFirstLayout, topicSettings } from '@tandem/log';
import { openEmbeddedLog } from '@tandem/log/embedded';
import { PartIndex, PartStore } from '@tandem/rollup/parts';
import { SPAN_MS, spanAt } from '@tandem/rules/parts';
import { launchTandem, type TandemPeer, tempDir, until } from '@tandem/testing';

import { write } from '../../harness/load/write-request.ts';
import { MIB } from '../../harness/measure/process-usage.ts';

const folder = tempDir('windows-room');
const topics = { deduped: 'tandem.deduped', windows: 'tandem.windows' };
let tandem: TandemPeer | undefined;

afterAll(async () => {
  await tandem?.stop();
  await folder.remove();
});

/** Leaves the parts of a window of recorded series, a MiB for each half hour. No rule reads them. */
async function storeWindows(halfHours: number): Promise<void> {
  const log = await openEmbeddedLog({ path: join(folder.path, 'data/log') });
  const settings = topicSettings({ prefix: 'tandem.', partitions: 1 });
  await storeFirstLayout(log, settings, { prefix: 'tandem.' });
  await log.createTopics(settings);
  const store = new PartStore({
    log,
    topics,
    index: new PartIndex(log, 'tandem.window-index'),
    spread: [],
    author: { stage: 'history', layout: 0, partition: 0, writer: 'rollup' },
    commit: (records) => log.append(records).then(() => undefined),
    signal: new AbortController().signal,
    unreadable: () => undefined,
  });
  for (let age = halfHours + 2; age > 2; age--) {
    const series = { tenant: 'anonymous', name: randomBytes(8), high: 0, low: 0, samples: 1, data: randomBytes(MIB) };
    await store.write(spanAt(0, Date.now() - age * SPAN_MS), [series], 30 * 86_400_000);
  }
  await log.close();
}

test('a log that long windows have filled takes samples again, and says what the windows have lost', async () => {
  // Samples are refused above 8 MiB.
  await storeWindows(10);
  const rules = 'groups: [{ name: g, rules: [{ record: "up:count", expr: "count_over_time(up[30d])" }] }]';
  await writeFile(join(folder.path, 'rules.yml'), rules);
  const config = 'storage: { max_size: 16MiB }\nstream: { partitions: 1 }\nrollup: { rule_files: [rules.yml] }';
  tandem = await launchTandem({ command: 'up', dir: folder.path, config, untilReady: false });
  const { url, process } = tandem;
  const request = { metric: 'up', cluster: 'c', replica: 'a', noise: 10 };
  await until(async () => (await write(url, { ...request, timestampsMs: [Date.now()] })).status === 204, {
    what: 'room for samples',
  });
  await process.waitForLine(/problem found.*long windows of rules do not fit the log/u);
  const log = await openEmbeddedLog({ path: join(folder.path, 'data/log'), access: 'read' });
  const kept = log.usage().topics.find(({ topic }) => topic === topics.windows)?.bytes ?? 0;
  await log.close();
  expect(Math.round(kept / MIB)).toBe(5);
});
