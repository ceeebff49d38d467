import { describe, expect, it } from '@jest/globals';
import { type Log, type OutgoingRecord, readToBarrier } from '@tandem/log';

import { commitAll } from '../../src/step/commit.ts';
import { rewriteTopic } from '../../src/step/compacted.ts';
import type { MigrationStep } from '../../src/step/step.ts';
import { oldLog } from '../support/old-log.ts';

const topic = 'tandem.silences';
const textOf = (bytes: Uint8Array | null): string => Buffer.from(bytes ?? []).toString();

function record(key: string, value: string | null): OutgoingRecord {
  return { topic, partition: 1, key: Buffer.from(key), value: value === null ? null : Buffer.from(value) };
}

async function valuesOf(log: Log): Promise<string[]> {
  const values: string[] = [];
  const source = { topic, partition: 1, signal: new AbortController().signal };
  await readToBarrier(log, source, 0, ({ value }) => values.push(value === null ? 'tombstone' : textOf(value)));
  return values;
}

const renew: MigrationStep = {
  name: 'silences',
  async run(context) {
    await rewriteTopic(context, 'silences', ({ value }) =>
      textOf(value).startsWith('old') ? { value: Buffer.from(textOf(value).replace('old', 'new')) } : undefined,
    );
  },
};

describe('a migration', () => {
  it('hides what it has replaced from readers, but neither a damaged record nor a later change', async () => {
    const old = await oldLog();
    await old.log.append([record('a', 'old 1'), record('b', 'damaged'), record('a', 'old 2')]);
    await old.log.append([record('c', 'old 3'), record('c', null)]);
    const log = await old.migrate(renew);
    await log.append([record('a', 'new 4')]);
    expect(await valuesOf(log)).toEqual(['damaged', 'tombstone', 'new 2', 'new 4']);
  });

  it('appends nothing when it runs again', async () => {
    const old = await oldLog();
    await old.log.append([record('a', 'old 1')]);
    await old.migrate(renew);
    await old.migrate(renew);
    expect(await valuesOf(old.log)).toEqual(['old 1', 'new 1']);
  });

  it('commits a position with its progress, and leaves the other partitions alone', async () => {
    const old = await oldLog();
    await old.log.append([record('a', '1'), record('b', '2')]);
    await commitAll(old, 'group', [{ topic, partition: 1, position: 1, progress: 'half' }]);
    expect(await old.log.committedProgress('group', topic, 1)).toEqual({ position: 1, progress: 'half' });
    expect(await old.log.committed('group', topic, 0)).toBeUndefined();
  });
});
