import { expect, test } from '@jest/globals';

import { MemoryLog, MemoryLogStorage } from '../../fake/index.ts';
import type { LogLayout } from '../../src/repartition/layout.ts';
import { layoutRecord, readLayout } from '../../src/repartition/stored-layout.ts';
import { readLastRestore, restoreRecord } from '../../src/repartition/restores.ts';

const LAYOUT: LogLayout = { version: 0, partitions: 2, past: [], spread: [], fixedPartitions: {} };

test.each([undefined, LAYOUT])(
  'a restore leaves the layout %j as it is, and is known until that changes',
  async (layout) => {
    const storage = new MemoryLogStorage(() => 1000);
    storage.create({ name: 'layout', partitions: 1, policy: 'compact', maxRecordBytes: 1024 });
    const log = new MemoryLog(storage);
    const lastRestore = (): Promise<number | undefined> => readLastRestore(log, 'layout', new AbortController().signal);
    await log.append([restoreRecord('layout', layout)]);
    expect([await readLayout(log, 'layout'), await lastRestore()]).toEqual([layout, 1000]);
    await log.append([layoutRecord('layout', { ...LAYOUT, version: 1 })]);
    expect(await lastRestore()).toBeUndefined();
    await log.close();
  },
);
