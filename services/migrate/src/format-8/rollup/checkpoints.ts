import { lastRecordBefore, type LogRecord, type OutgoingRecord } from '@tandem/log';
import { readHeader } from '@tandem/records';
import { type Checkpoint, encodeCheckpoint } from '@tandem/rollup/stored';
import { levelAt } from '@tandem/rules/lanes';
import { z } from 'zod';

import type { MigrationStep } from '../../step/step.ts';
import { jsonIn, lanesIn, waitsIn } from './old-headers.ts';
import { oldProgressRecord } from './old-records.ts';

const TIMES = z.array(z.tuple([z.string(), z.number()]));
const KEY_LENGTH = 6;

/** Repeats the last record of each partition of `rollups` in today's form. The snapshots that it lists stay valid. */
export const checkpointsStep: MigrationStep = {
  name: 'checkpoints of rules',
  async run({ log, topic: nameOf, report, signal }) {
    const topic = nameOf('rollups');
    const copies: OutgoingRecord[] = [];
    for (let partition = 0; partition < (await log.partitions(topic)); partition++) {
      const { start, end } = await log.bounds(topic, partition);
      const last = await lastRecordBefore(log, { topic, partition, signal }, end, start);
      const checkpoint = last && oldCheckpointIn(last);
      if (last === undefined || checkpoint === undefined) continue;
      copies.push({ topic, partition, key: null, ...encodeCheckpoint(checkpoint, last.timestampMs) });
    }
    signal.throwIfAborted();
    if (copies.length === 0) return;
    await log.append(copies);
    report(`rewrote ${copies.length} checkpoints`);
  },
};

function oldCheckpointIn(record: LogRecord): Checkpoint | undefined {
  const decoded = oldProgressRecord.decode(record);
  if (!decoded.ok) return undefined;
  const { headers } = record;
  const { positions } = lanesIn(headers);
  const slowest = Object.entries(decoded.value.groups);
  const added = new URLSearchParams(headers['added-groups']);
  const begun = headers['begun'];
  return {
    positions: new Map(slowest.map(([id, timeMs]) => [id, positions.get(id) ?? levelAt(timeMs)])),
    waits: waitsIn(headers),
    snapshotsMs: new Map(jsonIn(headers, 'alerts', TIMES)),
    addedMs: new Map(Array.from(added, ([name, time]) => [name, Number(time)])),
    begunMs: begun === undefined ? undefined : parseBeginnings(begun),
    silentTenants: parseSilentTenants(headers['silent-tenants'] ?? ''),
    wentBack: readHeader(headers, 'wentBack'),
  };
}

/** `0:aaaaaabbbbbb,60000:cccccc` has three keys. The time 0 stands for always. */
function parseBeginnings(text: string): ReadonlyMap<string, number> {
  const times = new Map<string, number>();
  for (const [time, keys = ''] of text.split(',').map((entry) => entry.split(':'))) {
    for (let at = 0; at + KEY_LENGTH <= keys.length; at += KEY_LENGTH)
      times.set(keys.slice(at, at + KEY_LENGTH), Number(time) || -Infinity);
  }
  return times;
}

/** Each entry is `name:first:last`. */
function parseSilentTenants(text: string): Checkpoint['silentTenants'] {
  return Array.from(text.matchAll(/([^:,]*):(-?\d+):(-?\d+)/gu), ([, name = '', first, last]) => ({
    tenant: decodeURIComponent(name),
    firstMs: Number(first),
    lastMs: Number(last),
  }));
}
