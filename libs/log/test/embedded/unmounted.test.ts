import { mkdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import { tempDir } from '@tandem/testing';

import { openEmbeddedLog } from '../../src/embedded/index.ts';
import type { Log } from '../../src/log.ts';

const topic = 'samples';
const append = (log: Log, text: string): Promise<unknown> =>
  log.append([{ topic, partition: 0, key: null, value: Buffer.from(text) }]);

async function readAll(log: Log, until: number): Promise<string[]> {
  const texts: string[] = [];
  for await (const { records } of log.read({ topic, partition: 0, from: 0, until }))
    texts.push(...records.map(({ value }) => Buffer.from(value ?? []).toString()));
  return texts;
}

test.each(['is gone', 'is empty'])('while its folder %s the log waits, and afterwards it is whole', async (state) => {
  const directory = tempDir('log-unmounted');
  const path = join(directory.path, 'log');
  const away = join(directory.path, 'away');
  const log = await openEmbeddedLog({ path });
  try {
    await log.createTopics([{ name: topic, partitions: 1, maxRecordBytes: 1000, policy: 'delete', retentionMs: 1e9 }]);
    await append(log, 'before');
    renameSync(path, away);
    if (state === 'is empty') mkdirSync(path);

    const reading = readAll(log, 1);
    const refusal = { reason: 'unavailable', message: expect.stringContaining('is its volume mounted?') };
    await expect(append(log, 'meanwhile')).rejects.toMatchObject(refusal);
    await expect(log.ping()).rejects.toMatchObject(refusal);
    rmSync(path, { recursive: true, force: true });
    renameSync(away, path);

    expect(await reading).toEqual(['before']);
    await append(log, 'after');
    expect(await readAll(log, 2)).toEqual(['before', 'after']);
    expect(log.damage()).toEqual([]);
  } finally {
    await log.close();
    await directory.remove();
  }
});
