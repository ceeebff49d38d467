import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { readFiles } from '@tandem/admin/read-files';
import { topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { encodeDedupedHeaders } from '@tandem/records';
import { encodeCompressed } from '@tandem/remote-write';
import { tempDir } from '@tandem/testing';

import { findSavings, type SavingsRequest } from '../src/savings/find-savings.ts';

const END_MS = 300_000;
let nowMs = 0;
const log = new MemoryLog(new MemoryLogStorage(() => nowMs));
const folder = tempDir('savings');

/** Two single agents have a pod in each partition. One of them scrapes every 5 s, and the other every 15. */
beforeAll(async () => {
  await log.createTopics(topicSettings({ prefix: '', partitions: 2 }));
  for (nowMs = 5000; nowMs <= END_MS; nowMs += 5000) {
    for (const partition of [0, 1]) {
      const series = (nowMs % 15_000 === 0 ? ['fast', 'slow'] : ['fast']).map((cluster) => ({
        labels: Object.entries({ __name__: 'queue', cluster, job: cluster, pod: `p${partition}` }).map(
          ([name, value]) => ({ name, value }),
        ),
        samples: [{ timestampMs: nowMs, value: 1 }],
      }));
      const span = { minTimestampMs: nowMs, maxTimestampMs: nowMs };
      const source = { receivedAtMs: nowMs, sourcePartition: partition, sourceOffset: 0 };
      const headers = encodeDedupedHeaders({ tenant: 't', protocol: '1.0', samples: series.length, span, ...source });
      await log.append([{ topic: 'deduped', partition, key: null, value: encodeCompressed(series), headers }]);
    }
  }
});
afterAll(() => folder.remove());

const REQUEST: SavingsRequest = {
  match: ['queue'],
  without: ['pod'],
  gauges: 'sum',
  files: [],
  limit: 10,
  fromMs: 0,
  toMs: END_MS,
  topics: { deduped: 'deduped', aggregates: 'aggregates' },
  targets: [],
  clusters: { general: 'cluster', ofTenants: [] },
  maxDecodedBytes: 1 << 20,
};

test.each([
  [undefined, { series: 4, aggregates: 2, samplesPerMinute: 32, aggregateSamplesPerMinute: 16 }],
  ['slow', { series: 2, aggregates: 1, samplesPerMinute: 8, aggregateSamplesPerMinute: 4 }],
])('the series of senders that are no pair are counted, for the cluster %s', async (cluster, expected) => {
  expect(await findSavings(log, { ...REQUEST, cluster }, () => false)).toMatchObject({
    savings: { entries: [{ ...expected, problems: [] }] },
  });
});

test('a folder stands for all files below it that are not hidden', () => {
  const names = ['a.yml', 'team/b.libsonnet', '.git/c.json'];
  for (const name of ['team', '.git']) mkdirSync(join(folder.path, name));
  for (const name of names) writeFileSync(join(folder.path, name), '');
  expect(readFiles([folder.path]).map(({ name }) => name)).toEqual(
    names.slice(0, 2).map((name) => join(folder.path, name)),
  );
});
