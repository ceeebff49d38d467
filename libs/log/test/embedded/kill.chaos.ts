import { readdir } from 'node:fs/promises';

import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { type LaunchedProcess, Random, tempDir, type TempDir, testSeed, until } from '@tandem/testing';

import { type EmbeddedLog, openEmbeddedLog } from '../../src/embedded/index.ts';
import { CHURN, CHURN_KEYS } from './child/commands.ts';
import { launchChild } from './child/launch-child.ts';

const KILLS = 8;
const random = new Random(testSeed());

let directory: TempDir;
let log: EmbeddedLog;
const children = new Set<LaunchedProcess>();

async function child(...command: string[]): Promise<LaunchedProcess> {
  const launched = await launchChild(directory.path, ...command);
  children.add(launched);
  return launched;
}

async function valuesOf(topic: string, partition: number): Promise<string[]> {
  const values: string[] = [];
  const { end } = await log.bounds(topic, partition);
  for await (const batch of log.read({ topic, partition, from: 0, until: end })) {
    for (const { value } of batch.records)
      values.push(
        Buffer.from(value ?? [])
          .toString()
          .split(' ')[0] ?? '',
      );
  }
  return values;
}

beforeEach(async () => {
  directory = tempDir('log-kill');
  log = await openEmbeddedLog({ path: directory.path });
  const settings = { partitions: 2, policy: 'delete', maxRecordBytes: 100_000 } as const;
  await log.createTopics([CHURN, ...['input', 'output'].map((name) => ({ name, ...settings }))]);
});

afterEach(async () => {
  await Promise.all([...children].map((launched) => launched.kill()));
  children.clear();
  await log.close();
  await directory.remove();
});

/** Collects a child's acknowledged appends as `partition/offset` → value. */
function listen(launched: LaunchedProcess, acknowledged: Map<string, string>): void {
  launched.output.onLine((line) => {
    const [, partition, offset, value] = /^ack (\d+) (\d+) (\S+)$/.exec(line) ?? [];
    if (value !== undefined) acknowledged.set(`${partition}/${offset}`, value);
  });
}

async function lostOf(acknowledged: ReadonlyMap<string, string>): Promise<unknown[]> {
  const kept = [await valuesOf('input', 0), await valuesOf('input', 1)];
  return [...acknowledged].filter(([position, value]) => {
    const [partition, offset] = position.split('/').map(Number);
    return kept[partition ?? -1]?.[offset ?? -1] !== value;
  });
}

describe('a data directory shared by processes that are killed', () => {
  test('keeps every acknowledged record at its offset and stays writable', async () => {
    const acknowledged = new Map<string, string>();
    const survivor = await child('append', 'input');
    listen(survivor, acknowledged);
    for (let kill = 0; kill < KILLS; kill++) {
      const victim = await child('append', 'input');
      listen(victim, acknowledged);
      const enough = acknowledged.size + random.between(50, 250);
      await until(() => acknowledged.size > enough, { what: 'acknowledgements', intervalMs: 1 });
      await victim.kill();
      const before = acknowledged.size;
      await survivor.waitFor(() => acknowledged.size > before + 20, { what: 'the survivor to make progress' });
    }
    await survivor.kill();
    const positions = await log.append([{ topic: 'output', partition: 0, key: null, value: Buffer.from('last') }]);
    expect(positions).toMatchObject([{ offset: 0 }]);
    expect(await lostOf(acknowledged)).toEqual([]);
    expect(acknowledged.size).toBeGreaterThan(KILLS * 50);
    for (const partition of [0, 1]) {
      const values = await valuesOf('input', partition);
      expect(new Set(values).size).toBe(values.length);
      expect(await log.bounds('input', partition)).toEqual({ start: 0, end: values.length });
    }
    expect(await valuesOf(CHURN.name, 0)).toHaveLength(CHURN_KEYS);
    expect((await log.verify()).damage).toEqual([]);
    expect((await readdir(directory.path)).some((file) => file.endsWith('.packed'))).toBe(true);
  });

  test('copies every record exactly once, and a killed member’s partitions move before its session ends', async () => {
    let sent = 0;
    const send = async (): Promise<void> => {
      const one = (): { topic: string; partition: number; key: null; value: Buffer } => {
        const value = Buffer.from(String(sent));
        return { topic: 'input', partition: sent++ % 2, key: null, value };
      };
      await log.append(Array.from({ length: 40 }, one));
    };
    const isCopied = async (): Promise<boolean> => {
      const counts = await Promise.all([0, 1].map((partition) => log.committed('copy', 'input', partition)));
      return counts.every((count) => count === sent / 2);
    };
    const workers = [await child('copy', 'input', 'output'), await child('copy', 'input', 'output')];
    for (let kill = 0; kill < KILLS / 2; kill++) {
      await send();
      await workers[kill % 2]?.kill();
      await send();
      await until(isCopied, { what: 'the other member to take over' });
      workers[kill % 2] = await child('copy', 'input', 'output');
    }
    for (const partition of [0, 1]) {
      const expected = Array.from({ length: sent / 2 }, (_, i) => String(2 * i + partition));
      expect(await valuesOf('output', partition)).toEqual(expected);
    }
  });

  test('lets others write and clean while a process is suspended, which then goes on where they are', async () => {
    const acknowledged = new Map<string, string>();
    const [sleeper, other] = await Promise.all([child('append', 'input'), child('append', 'input')]);
    const goesOn = async (launched: LaunchedProcess): Promise<void> => {
      const own = new Map<string, string>();
      listen(launched, own);
      await launched.waitFor(() => own.size > 300, { what: 'progress' });
    };
    for (const launched of [sleeper, other]) listen(launched, acknowledged);
    for (let pause = 0; pause < 3; pause++) {
      process.kill(sleeper.pid, 'SIGSTOP');
      await goesOn(other);
      process.kill(sleeper.pid, 'SIGCONT');
      await goesOn(sleeper);
    }
    await Promise.all([sleeper.kill(), other.kill()]);
    expect(await lostOf(acknowledged)).toEqual([]);
    expect((await log.verify()).damage).toEqual([]);
  });
});
